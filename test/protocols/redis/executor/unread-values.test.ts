// Strings with a deadline that are overwritten without reading them. Earlier versions read them,
// and every member must refuse the same commands as too much work.

import { expect, it, vi } from "vitest";
import { newestFeatureLevel, utf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";
import { recordsMaxAt } from "../../../../src/protocols/redis/commands/limits.ts";
import type { DataTransaction } from "../../../../src/state/apply/operation.ts";
import { KeySpace, TooMuchWork } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld } from "../support/command-world.ts";

const readRecordsMax = recordsMaxAt(newestFeatureLevel);

/** Of the record of a key (keyspace/records.ts). */
const headPrefix = 1;

/** Thrown to take a transaction back. */
class Enough extends Error {}

interface Work {
  /** As it counts for the bound. */
  readonly records: number;
  /** Of keys. */
  readonly valuesRead: number;
}

/** What a command takes, as an earlier version does it or this one. */
function workOf(world: CommandWorld, line: string, isEarlier: boolean): Work {
  const [name = "", ...args] = line.split(" ");
  const work = { records: 0, valuesRead: 0 };
  const run = (inner: DataTransaction): never => {
    const value = (key: Uint8Array): Uint8Array | undefined => {
      // Other records hold settings.
      work.valuesRead += key[0] === headPrefix ? 1 : 0;
      return inner.value(key);
    };
    const presence = (key: Uint8Array): ReturnType<DataTransaction["presence"]> => {
      const found = inner.presence(key);
      return isEarlier && typeof found === "number" ? value(key) : found;
    };
    const guard = new GuardedTransaction(
      {
        ...{ value, presence },
        isUnchangedSince: (...query) => inner.isUnchangedSince(...query),
        revisionOf: (key) => inner.revisionOf(key),
        count: (...range) => inner.count(...range),
        search: (query) => inner.search(query),
        keyAt: (...query) => inner.keyAt(...query),
        rows: (...query) => inner.rows(...query),
        keys: (...query) => inner.keys(...query),
        visit: (...query) => inner.visit(...query),
        put: (...write) => inner.put(...write),
        delete: (...query) => inner.delete(...query),
      },
      readRecordsMax,
    );
    const keySpace = new KeySpace(guard, guard);
    const execution = new Execution(keySpace, world.nowMs, 1, scriptRuntime);
    expect(execution.run(0, name.toLowerCase(), args.map(utf8))).not.toBeInstanceOf(Error);
    keySpace.flush();
    work.records = recordsOf(guard);
    throw new Enough();
  };
  expect(() => world.store.transact(run)).toThrow(Enough);
  return work;
}

/** How much has been done under a guard: it tells whether there is capacity for more. */
function recordsOf(guard: GuardedTransaction): number {
  let [low, high] = [0, readRecordsMax];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    try {
      guard.expect(middle, 0);
      low = middle;
    } catch (error) {
      expect(error).toBeInstanceOf(TooMuchWork);
      high = middle - 1;
    }
  }
  return readRecordsMax - low;
}

it.each([
  ["SET key new", 0],
  ["SET key new EX 5", 0],
  ["SET key new KEEPTTL", 0],
  ["DEL key", 0],
  ["EXISTS key", 0],
  ["PEXPIRETIME key", 0],
  ["RENAME other key", 1],
  ["GETSET key new", 1],
  ["INCR key", 1],
  ["APPEND key 1", 1],
  ["EXPIRE key 20", 1],
  ["PERSIST key", 1],
  ["COPY key copy", 1],
  ["GETDEL key", 1],
])("%s reads %d values", (line, valuesRead) => {
  const world = new CommandWorld();
  world.run("SET key 1 EX 10");
  world.run("SET other 1 EX 10");
  const work = workOf(world, line, false);
  expect(work.valuesRead).toBe(valuesRead);
  expect(work.records).toBe(workOf(world, line, true).records);
  expect(world.run("GET key")).toBe("1");
});

it("knows when they expire", () => {
  const world = new CommandWorld();
  world.run("SET key 1 PX 5000");
  world.pass(3_000);
  expect(world.run("SET key 2 KEEPTTL")).toBe("OK");
  expect(world.run("PTTL key")).toBe(2_000);
  expect(world.run("APPEND key 3")).toBe(2);
  world.pass(2_100);
  expect(world.run("SET key 4 XX")).toBe(null);
  expect(world.run("EXISTS key")).toBe(0);
});

it.each([
  ["EXISTS key lasting none", 2],
  ["TYPE key", "string"],
  ["TTL key", 100],
  ["TTL lasting", -1],
  ["SCAN 0 TYPE hash", ["0", []]],
  ["RANDOMKEY", expect.stringMatching(/^(key|lasting)$/)],
])("reads no value for %s outside of the log either", (line, reply) => {
  const world = new CommandWorld();
  world.run("SET key value EX 100");
  world.run("SET lasting value");
  const { store } = world;
  const value = vi.spyOn(store, "value");
  expect(world.run(line)).toEqual(reply);
  expect(value.mock.calls.filter(([key]) => key[0] === headPrefix)).toEqual([]);
});
