// Long reads are queued, so one that nobody waits for any more would hold up those behind it.

import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { DataReadService } from "../../../../src/node/reads/data-read-service.ts";
import { endOfInputMsMax } from "../../../../src/protocols/redis/connection/abandonment.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { RawClient } from "../support/front-end-world.ts";

const request = (line: string): string => {
  const words = line.split(" ");
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
};

const longRead = request("LRANGE list 0 -1");
const givenUp = "-ERR the read was cancelled: its client has closed the connection";

/** Sends a long read, whose steps go on when `meanwhile` is done. Returns what it comes to. */
async function read(
  send: (client: RawClient) => unknown,
  meanwhile: (client: RawClient, other: RawClient) => Promise<unknown>,
): Promise<{ readonly client: RawClient; readonly replies: unknown }> {
  const node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrls[0] as string).port);
  const [client, other] = [new RawClient(port), new RawClient(port)];
  const { readInChunks } = DataReadService.prototype;
  const spy = vi.spyOn(DataReadService.prototype, "readInChunks");
  onTestFinished(async () => {
    spy.mockRestore();
    [client, other].forEach(({ socket }) => socket.destroy());
    await node[Symbol.asyncDispose]();
  });
  expect(await client.send(request(`RPUSH list${" e".repeat(9_000)}`)).line()).toBe(":9000");
  spy.mockImplementationOnce(async function (this: DataReadService, ...args) {
    await setTimeout(2 * endOfInputMsMax);
    await other.send(request("PING")).line();
    await meanwhile(client, other);
    return readInChunks.apply(this, args);
  });
  send(client);
  await expect.poll(() => spy.mock.calls.length).toBe(1);
  return { client, replies: await spy.mock.results[0]?.value };
}

/** What comes later on another connection is read later. */
async function close(client: RawClient, other: RawClient): Promise<void> {
  await new Promise<void>((resolve) => client.socket.end(resolve));
  await other.send(request("PING")).line();
}

test("a long read ends when its client stops waiting", async () => {
  const { client } = await read((each) => each.send(longRead), close);
  expect(await client.line()).toBe(givenUp);
});

test("so do the long reads of a transaction", async () => {
  const transaction = request("MULTI") + longRead + longRead + request("EXEC");
  const { client } = await read((each) => each.send(transaction), close);
  const expected = `+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n${givenUp}\r\n${givenUp}\r\n`;
  expect(await client.reads(expected)).toBe(expected);
});

test("CLIENT KILL ends a long read", async () => {
  const { replies } = await read(
    (each) => each.send(longRead),
    (_, other) => other.send(request("CLIENT KILL TYPE normal")).line(),
  );
  expect((replies as Error[]).map(({ message }) => `-${message}`)).toEqual([givenUp]);
});

test("a client that closes its side right behind its request gets the reply", async () => {
  const { client } = await read(
    ({ socket }) => socket.end(longRead),
    async () => undefined,
  );
  expect(await client.line()).toBe("*9000");
});
