// WATCH on a member: what counts as a change until EXEC.

import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { StateBudget } from "../../../../src/admission/index.ts";
import { utf8 } from "../../../../src/base/index.ts";
import { lookAt } from "../../../../src/protocols/redis/commands/execution/watched-keys.ts";
import { MissingKeys, WatchedKeys } from "../../../../src/protocols/redis/session/watched-keys.ts";
import type { ChangeFeed } from "../../../../src/protocols/redis/executor/contract.ts";
import { unknownChanges } from "../../../../src/protocols/redis/executor/change-feed.ts";
import { Proposer } from "../../../../src/protocols/redis/executor/proposer.ts";
import { Transactions } from "../../../../src/protocols/redis/executor/transactions.ts";
import { DatabaseSwaps } from "../../../../src/protocols/redis/session/database-swaps.ts";
import { type EmbeddedNode, startNode } from "../../../../src/server/start-node.ts";
import { KeySpace } from "../../../../src/state/keyspace/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld } from "../support/command-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let node: EmbeddedNode;
let client: Resp3Client;
let other: Resp3Client;

beforeAll(async () => {
  node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrl).port);
  [client, other] = await Promise.all([Resp3Client.connect(port), Resp3Client.connect(port)]);
});

afterAll(async () => {
  client.close();
  other.close();
  await node.close();
});

beforeEach(async () => {
  await other.send("FLUSHALL");
});

/** What EXEC answers when others have done `meanwhile` since WATCH. */
async function execAfter(watched: string, ...meanwhile: readonly string[]): Promise<Value> {
  await client.send(`WATCH ${watched}`);
  for (const command of meanwhile) {
    await other.send(command);
  }
  await client.send("MULTI");
  await client.send("SET done 1");
  return client.send("EXEC");
}

test("a key that was missing, made and deleted again has changed", async () => {
  expect(await execAfter("lock", "SET lock 1", "DEL lock")).toBe(null);
  expect(await execAfter("a lock", "RPUSH lock 1", "RENAME lock b")).toBe(null);
  expect(await execAfter("lock", "MULTI", "SET lock 1", "DEL lock", "EXEC")).toBe(null);
  expect(await execAfter("lock", "SET lock 1 PX 1", "SET lock 2")).toBe(null);
});

test("what does not make a missing key changes nothing", async () => {
  expect(await execAfter("lock", "DEL lock", "SET other 1", "FLUSHALL")).toEqual(["OK"]);
  expect(await execAfter("lock", "SELECT 1", "SET lock 1", "SELECT 0")).toEqual(["OK"]);
  await client.send("WATCH lock");
  await other.send("SET lock 1");
  await client.send("UNWATCH");
  expect(await execAfter("lock")).toEqual(["OK"]);
  await other.send("SET lock 1");
  expect(await execAfter("lock", "GET lock")).toEqual(["OK"]);
});

/** The next EXEC reaches the log only after `meanwhile`, as on a busy cluster. */
function delayExec(meanwhile: () => Promise<unknown>): void {
  const send = vi.spyOn(Proposer.prototype, "transaction");
  onTestFinished(() => send.mockRestore());
  send.mockImplementationOnce(async function (this: Proposer, ...request) {
    await meanwhile();
    return this.transaction(...request);
  });
}

/** More than the store has buckets for deleted keys. They were all written before. */
const otherKeys = Array.from({ length: 20_000 }, (_, at) => `other:${at}`);

test.each([
  [[], ["OK"]],
  [["SET lock 1", "DEL lock"], null],
  [["MULTI", "SET lock 1", "DEL lock", "EXEC"], null],
  [["MULTI", "RPUSH lock 1", "LPOP lock", "EXEC"], null],
  [["SET present 2"], null],
])("deletions that overtake EXEC are no change, and hide none: %j", async (lines, reply) => {
  await other.send(["MSET", "present", "1", ...otherKeys.flatMap((key) => [key, "1"])]);
  delayExec(async () => {
    await Promise.all(lines.map((line) => other.send(line)));
    await other.send(["DEL", ...otherKeys]);
  });
  expect(await execAfter("lock present")).toEqual(reply);
});

test("what a member applies to catch up for WATCH is no change", async () => {
  using watch = vi.spyOn(Transactions.prototype, "watch");
  watch.mockImplementationOnce(async function (this: Transactions, ...request) {
    await other.send("SET lock 1");
    await other.send("DEL lock");
    return this.watch(...request);
  });
  expect(await execAfter("lock")).toEqual(["OK"]);
});

test("SWAPDB changes a key, also for one that was written at the same revision", async () => {
  const lines = ["MULTI", "SELECT 1", "SET k one", "SELECT 0", "SET k zero", "EXEC"];
  await Promise.all(lines.map((line) => other.send(line)));
  expect(await execAfter("k", "SWAPDB 2 3")).toEqual(["OK"]);
  expect(await execAfter("missing", "SWAPDB 0 1")).toEqual(["OK"]);
  expect(await execAfter("k", "SWAPDB 0 1")).toBe(null);
});

test.each([
  ["both", "SWAPDB 0 1", "SWAPDB 1 0"],
  ["there", "SWAPDB 0 1", "SWAPDB 0 1"],
  ["there", "SWAPDB 1 0", "SWAPDB 0 2"],
  ["there", "SWAPDB 0 1", "FLUSHDB"],
  ["there", "SWAPDB 0 1", "FLUSHALL"],
])("the key %s has changed by %s, in spite of %s", async (key, swap, undo) => {
  const lines = ["SELECT 1", "MSET both 1 there 1", "SELECT 0", "SET both 0"];
  const fill = () => Promise.all(lines.map((line) => other.send(line)));
  await fill();
  expect(await execAfter(key, swap, undo)).toBe(null);
  // Also where that overtakes EXEC.
  await other.send("FLUSHALL");
  await fill();
  delayExec(() => other.send(undo));
  expect(await execAfter(key, swap)).toBe(null);
});

test("swaps of other databases, and those before WATCH, change nothing", async () => {
  await Promise.all(["SWAPDB 0 1", "SET k 1"].map((line) => other.send(line)));
  const swaps = ["SWAPDB 2 3", "SWAPDB 2 3", "SWAPDB 0 0", "SWAPDB 0 0"];
  expect(await execAfter("k missing", ...swaps)).toEqual(["OK"]);
  expect(await execAfter("missing", "FLUSHDB", "FLUSHDB", "SWAPDB 0 1")).toEqual(["OK"]);
});

test("a swap may undo one that a member has missed by installing a snapshot", () => {
  const swaps = new DatabaseSwaps();
  unknownChanges().events.forEach((event) => swaps.onEvent(event));
  swaps.onEvent({ eventClass: "-", event: "swapdb", key: Uint8Array.of(0, 1), databaseIndex: 0 });
  expect([0, 1, 2].map((index) => swaps.isSwapUndoneSince(index, 0))).toEqual([true, true, false]);
});

test("a missing key may have been there while a member was behind a snapshot", async () => {
  let tell: Parameters<ChangeFeed["subscribe"]>[0] | undefined;
  const missing = new MissingKeys({
    subscribe: (listener) => {
      tell = listener;
      return () => undefined;
    },
  });
  const watching = async (revision: number): Promise<WatchedKeys> => {
    const watched = new WatchedKeys(missing, new DatabaseSwaps(), new StateBudget(), "client");
    const key = utf8(`k${revision}`);
    await watched.add(0, [key], async () => [{ databaseIndex: 0, key, revision, spaceMark: 0 }]);
    return watched;
  };
  const [ofMissing, ofPresent] = [await watching(0), await watching(7)];
  expect(ofMissing.isBroken).toBe(false);
  tell?.(unknownChanges());
  expect([ofMissing.isBroken, ofPresent.isBroken]).toEqual([true, false]);
});

test("the database of a key counts", () => {
  const world = new CommandWorld();
  world.run("SET k 1");
  const seen = lookAt(new KeySpace(world.store), 0, utf8("k"));
  const repliesWith = (spaceMark: number): unknown =>
    apply(world, { watched: [{ ...seen, missingUntil: 0, spaceMark }] }).replies;
  expect(repliesWith(seen.spaceMark)).toEqual([]);
  expect(repliesWith(seen.spaceMark + 1)).toBe(undefined);
});
