import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { closeSocket } from "../../../src/net/listener/index.ts";

/** More than the buffers of both sides hold. */
const answer = Buffer.alloc(16 * 1024 * 1024, "x");

async function connected(): Promise<{ readonly served: Socket; readonly client: Socket }> {
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const accepted = once(server, "connection") as Promise<[Socket]>;
  const { port } = server.address() as AddressInfo;
  const client = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  const [served] = await accepted;
  return { served, client };
}

test("a slow client gets all that was written before the end", async () => {
  const { served, client } = await connected();
  served.write(answer);
  closeSocket(served);
  // Longer than a client may go on sending.
  await sleep(1_500);
  let bytes = 0;
  client.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
  });
  await once(client, "end");
  expect(bytes).toBe(answer.length);
  client.destroy();
});

test("a client that never ends is disconnected", async () => {
  const { served, client } = await connected();
  client.on("error", () => undefined).resume();
  served.write("bye");
  closeSocket(served);
  const closed = new Promise((resolve) => client.once("close", resolve));
  while (!client.destroyed) {
    client.write("more");
    await sleep(50);
  }
  await closed;
  expect(served.destroyed).toBe(true);
});
