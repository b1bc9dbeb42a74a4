// Replies that are ready at the same time are sent in one write.

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { PipelinedSocket } from "../../../../src/net/listener/index.ts";
import { type EmbeddedNode, startNode } from "../../../../src/server/start-node.ts";
import { RawClient, talk } from "../support/front-end-world.ts";

let node: EmbeddedNode;

beforeAll(async () => {
  node = await startNode({ memory: true });
});

afterAll(() => node.close());

async function connect(): Promise<RawClient> {
  const client = new RawClient(Number(new URL(node.clientUrl).port));
  onTestFinished(() => void client.socket.destroy());
  await client.send("*1\r\n$4\r\nPING\r\n").line();
  return client;
}

/** The sizes of all writes to clients from now on. */
function watchWrites(): readonly number[] {
  const flush: PipelinedSocket["flush"] = Reflect.get(PipelinedSocket.prototype, "flush");
  const sizes: number[] = [];
  const spy = vi.spyOn(PipelinedSocket.prototype, "flush");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: PipelinedSocket, output) {
    sizes.push(output.sizeBytes);
    flush.call(this, output);
  });
  return sizes;
}

test("a client that caches gets the invalidation of its write together with the reply", async () => {
  const client = await connect();
  client.send("HELLO 3\r\nCLIENT TRACKING ON\r\nGET cached\r\n");
  while ((await client.line()) !== "_") {
    // The answers before that of GET.
  }
  const writes = watchWrites();
  const answer = "+OK;>2;$10;invalidate;*1;$6;cached;";
  await talk(client, [["SET cached 1", answer]]);
  expect(writes).toEqual([answer.replaceAll(";", "\r\n").length]);
});

test("messages that are published together take one write to each subscriber", async () => {
  const subscribers = [await connect(), await connect()];
  for (const subscriber of subscribers) {
    await talk(subscriber, [["SUBSCRIBE c", "*3;$9;subscribe;$1;c;:1;"]]);
  }
  const publisher = await connect();
  const texts = Array.from({ length: 100 }, (_, at) => String(100 + at));
  const writes = watchWrites();
  await talk(publisher, [[texts.map((text) => `PUBLISH c ${text}`).join(";"), ":2;".repeat(100)]]);
  const heard = texts.map((text) => `*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$3\r\n${text}\r\n`).join("");
  for (const subscriber of subscribers) {
    expect(await subscriber.reads(heard)).toBe(heard);
  }
  expect(writes).toEqual([heard.length, heard.length, 400]);
});
