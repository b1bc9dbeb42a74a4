// Commands that would do more than one entry may: they are refused before most of it is done, and
// exactly when earlier versions refused them, since every member must come to the same.

import { expect, it } from "vitest";
import { release02Level, utf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";
import { recordsMaxAt } from "../../../../src/protocols/redis/commands/limits.ts";
import type { DataTransaction } from "../../../../src/state/apply/operation.ts";
import { KeySpace, TooMuchWork } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld } from "../support/command-world.ts";

const readRecordsMax = recordsMaxAt(release02Level);

/** Thrown to take a transaction back. */
class Enough extends Error {}

const spending = utf8("spending");

/** Counts what is read and written, and lets a test spend what a step may do. */
class Counting {
  records = 0;
  readonly transaction: DataTransaction;

  constructor(inner: DataTransaction) {
    const count = <T>(value: T, records = 1): T => {
      this.records += records;
      return value;
    };
    const list = (
      name: "rows" | "keys",
      ...[start, end, limit, isReverse]: Parameters<DataTransaction["keys" | "rows"]>
    ): readonly never[] => {
      if (start === spending) {
        return { length: limit } as never;
      }
      const found = inner[name](start, end, limit, isReverse) as readonly never[];
      return count(found, found.length);
    };
    this.transaction = {
      value: (key) => count(inner.value(key)),
      presence: (key) => count(inner.presence(key)),
      isUnchangedSince: (key, revision) => count(inner.isUnchangedSince(key, revision)),
      revisionOf: (key) => count(inner.revisionOf(key)),
      count: (start, end) => (start === spending ? 0 : count(inner.count(start, end))),
      keyAt: (start, end, rank) => count(inner.keyAt(start, end, rank)),
      rows: (...query) => list("rows", ...query),
      keys: (...query) => list("keys", ...query),
      search: (query) => {
        const result = inner.search(query);
        return count(result, result.rowCount);
      },
      put: (key, value) => count(inner.put(key, value)),
      delete: (key, isWatchable) => count(inner.delete(key, isWatchable)),
      visit: (start, end, limit, isReverse, wantsValues, visitor) =>
        inner.visit(start, end, limit, isReverse, wantsValues, (...row) => {
          count(visitor(...row));
        }),
    };
  }
}

/** What earlier versions know of a transaction. */
function earlier(guard: GuardedTransaction): DataTransaction {
  return {
    value: (key) => guard.value(key),
    presence: (key) => guard.presence(key),
    isUnchangedSince: (key, revision) => guard.isUnchangedSince(key, revision),
    revisionOf: (key) => guard.revisionOf(key),
    count: (start, end) => guard.count(start, end),
    keyAt: (start, end, rank) => guard.keyAt(start, end, rank),
    rows: (start, end, limit, isReverse) => guard.rows(start, end, limit, isReverse),
    keys: (...query) => guard.keys(...query),
    search: (query) => guard.search(query),
    visit: (...query) => guard.visit(...query),
    expendReads: (reads) => guard.expendReads(reads),
    put: (key, value) => guard.put(key, value),
    delete: (key, isWatchable) => guard.delete(key, isWatchable),
  };
}

/** Whether a command may be done with `left` records, and how many it has looked at or written. */
function tryWith(world: CommandWorld, line: string, left: number, isEarlier: boolean) {
  let result = { isDone: false, records: 0 };
  const run = (inner: DataTransaction): never => {
    const counting = new Counting(inner);
    const guard = new GuardedTransaction(counting.transaction, readRecordsMax);
    guard.keys(spending, spending, readRecordsMax - left - 1, false);
    const transaction = isEarlier ? earlier(guard) : guard;
    let isDone = true;
    try {
      const keySpace = new KeySpace(transaction, transaction);
      const [name = "", ...args] = line.split(" ");
      const execution = new Execution(keySpace, world.nowMs, 1, scriptRuntime);
      expect(execution.run(0, name.toLowerCase(), args.map(utf8))).not.toBeInstanceOf(Error);
      keySpace.flush();
    } catch (error) {
      expect(error).toBeInstanceOf(TooMuchWork);
      isDone = false;
    }
    result = { isDone, records: counting.records };
    throw new Enough();
  };
  expect(() => world.store.transact(run)).toThrow(Enough);
  return result;
}

function worldOf(size: number): CommandWorld {
  const world = new CommandWorld();
  const names = Array.from({ length: size }, (_, at) => `member${at}`);
  const half = names.slice(size / 2);
  world.run("ZADD", "zset", ...names.flatMap((name, at) => [at % 50, name]));
  world.run("ZADD", "other", ...half.flatMap((name, at) => [at, name]));
  world.run("SADD", "set", ...names);
  world.run("SADD", "few", "a", "b");
  world.run("RPUSH", "list", ...names);
  world.run("HSET", "hash", ...names.flatMap((name) => [name, "value"]));
  world.run("HSET", "shrunk", ...names.flatMap((name) => [name, "value"]));
  world.run("HDEL", "shrunk", ...names.slice(5));
  names.forEach((_, at) => world.run(`XADD stream ${at + 1}-0 a b`));
  world.run("XTRIM stream MAXLEN 10");
  return world;
}

const lines = [
  "COPY zset copy",
  "COPY list copy",
  "COPY hash copy",
  "COPY shrunk copy",
  "COPY stream copy",
  "ZUNIONSTORE target 3 zset other set",
  "ZUNIONSTORE target 2 other few",
  "ZINTERSTORE target 2 zset other",
  "ZRANGESTORE target zset 0 -2",
  "ZREMRANGEBYRANK zset 1 SIZE/2",
  "ZREMRANGEBYRANK zset 10 -10",
  "ZREMRANGEBYSCORE zset 0 20",
  "SUNIONSTORE target set few",
  "SDIFFSTORE target set few",
  "LTRIM list SIZE/2 -3",
  "LTRIM list 3 SIZE/2",
  "SORT list ALPHA STORE target",
  "SMEMBERS set",
];

/** Sizes around those at which collections become large. */
it.each([40, 64, 66, 128, 130, 300, 512])("refuses what it refused before, of %d", (size) => {
  const world = worldOf(size);
  for (const template of lines) {
    const line = template.replace("SIZE/2", String(size / 2));
    let [low, high] = [0, 20 * size + 100];
    while (low < high) {
      const middle = (low + high) >>> 1;
      [low, high] = tryWith(world, line, middle, true).isDone ? [low, middle] : [middle + 1, high];
    }
    for (const left of [Math.floor(low / 2), low - 2, low - 1, low, low + 1]) {
      expect(tryWith(world, line, left, false).isDone, `${line}, ${left}`).toBe(left >= low);
    }
  }
});

it("refuses before most of the work is done", () => {
  const world = worldOf(2_000);
  for (const line of lines.slice(0, 3)) {
    expect(tryWith(world, line, 5_000, false).records, line).toBeLessThan(100);
  }
  for (const line of ["ZUNIONSTORE target 2 zset other", "ZREMRANGEBYRANK zset 1 990"]) {
    expect(tryWith(world, line, 4_500, false).records, line).toBeLessThan(100);
  }
  for (const line of ["SUNIONSTORE target set few", "SMEMBERS set", "LTRIM list 900 -3"]) {
    expect(tryWith(world, line, 1_900, false).records, line).toBeLessThan(100);
  }
});
