// What a transaction publishes is in the same entry of the log as what it writes.

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { type EmbeddedNode, startNode } from "../../../../src/server/start-node.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let node: EmbeddedNode;

beforeAll(async () => {
  node = await startNode({ memory: true });
});

afterAll(() => node.close());

async function connect(onPush?: (items: readonly Value[]) => void): Promise<Resp3Client> {
  const client = await Resp3Client.connect(Number(new URL(node.clientUrl).port), onPush);
  onTestFinished(() => client.close());
  return client;
}

/** Returns the texts that it has heard. */
async function subscribe(channel: string): Promise<readonly Value[]> {
  const heard: Value[] = [];
  const client = await connect(([kind, , text]) => kind === "message" && heard.push(text as Value));
  client.ask(`SUBSCRIBE ${channel}`, () => undefined);
  const asking = await connect();
  await expect.poll(() => asking.send(`PUBSUB NUMSUB ${channel}`)).toEqual([channel, 1]);
  return heard;
}

async function transact(client: Resp3Client, ...lines: string[]): Promise<Value> {
  const replies = ["MULTI", ...lines, "EXEC"].map((line) => client.send(line));
  return (await Promise.all(replies)).at(-1) as Value;
}

async function entryCount(client: Resp3Client): Promise<number> {
  return Number(
    /master_repl_offset:(\d+)/.exec(String(await client.send("INFO replication")))?.[1],
  );
}

it("takes one entry for writes and many messages", async () => {
  const [heard, client] = [await subscribe("many"), await connect()];
  await client.send("SET first 1");
  const texts = Array.from({ length: 50 }, (_, at) => String(at));
  const before = await entryCount(client);
  const lines = texts.map((text) => `PUBLISH many ${text}`);
  expect(await transact(client, "SET a 1", ...lines)).toEqual(["OK", ...texts.map(() => 1)]);
  expect(await transact(client, "GET a", "PUBLISH none 1", "PUBLISH many last")).toEqual([
    "1",
    0,
    1,
  ]);
  // The clock has entries of its own.
  expect((await entryCount(client)) - before).toBeLessThan(10);
  await expect.poll(() => heard).toEqual([...texts, "last"]);
});

it("publishes nothing when a watched key has changed, and keeps the order with scripts", async () => {
  const [heard, client] = [await subscribe("ordered"), await connect()];
  await client.send("WATCH w");
  await client.send("INCR w");
  expect(await transact(client, "PUBLISH ordered never")).toBe(null);
  const script = "EVAL return(redis.call('PUBLISH','ordered','2')) 0";
  await transact(client, "PUBLISH ordered 1", script, "PUBLISH ordered 3");
  await expect.poll(() => heard).toEqual(["1", "2", "3"]);
});

it("takes one entry with WATCH too for messages behind a script, in their order", async () => {
  const [heard, client] = [await subscribe("behind"), await connect()];
  const texts = Array.from({ length: 50 }, (_, at) => String(at));
  const script = "EVAL redis.call('PUBLISH','behind','first') 0";
  await client.send("WATCH w");
  const before = await entryCount(client);
  const lines = texts.map((text) => `PUBLISH behind ${text}`);
  expect(await transact(client, script, ...lines, "INCR behind")).toEqual([
    null,
    ...texts.map(() => 1),
    1,
  ]);
  expect((await entryCount(client)) - before).toBeLessThan(10);
  await expect.poll(() => heard).toEqual(["first", ...texts]);
});
