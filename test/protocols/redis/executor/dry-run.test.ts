// A dry run of a command finds the records that it will need. It must get as far as the command
// does, although it only lists rows instead of reading them.

import { expect, it } from "vitest";
import { copyBytes, utf8 } from "../../../../src/base/index.ts";
import { redisTransaction } from "../../../../src/protocols/redis/operation.ts";
import { tryOnData } from "../../../../src/state/apply/data-operation.ts";
import type { DataTransaction } from "../../../../src/state/apply/operation.ts";
import {
  dataDryRunLimits,
  RecordingTransaction,
  tryOut,
} from "../../../../src/state/apply/dry-run/recording-transaction.ts";
import { MissingRecords } from "../../../../src/state/paging/index.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { CommandWorld } from "../support/command-world.ts";
import { Misses } from "../../../../src/state/apply/dry-run/misses.ts";

const members = 200;

it("dry-runs what a command stores from large collections", () => {
  const world = new CommandWorld();
  const names = Array.from({ length: members }, (_, at) => `member${at}`);
  world.run("ZADD", "zset", ...names.flatMap((name, at) => [at, name]));
  let writes = 0;
  world.store.transact((inner) => {
    const trial: DataTransaction = {
      value: (key) => inner.value(key),
      presence: (key) => inner.presence(key),
      isUnchangedSince: (...query) => inner.isUnchangedSince(...query),
      revisionOf: (key) => inner.revisionOf(key),
      count: (...range) => inner.count(...range),
      search: (query) => inner.search(query),
      keyAt: (...query) => inner.keyAt(...query),
      rows: (...query) => inner.rows(...query),
      keys: (...query) => inner.keys(...query),
      visit: (...query) => inner.visit(...query),
      put: () => ++writes > 0,
      delete: () => false,
    };
    const args = ["target", "1", "zset"].map(utf8);
    const command = { databaseIndex: 0, name: "zunionstore", args, ticket: undefined };
    tryOnData(redisTransaction, trial, RedisTransaction.create({ commands: [command] }));
  });
  // Each member has two records.
  expect(writes).toBeGreaterThanOrEqual(2 * members);
});

it("does not have gigabytes loaded for a script that will be refused", () => {
  const sizeBytes = 1024 * 1024;
  const onDisk = {
    value: () => undefined,
    count: () => 0,
    presence(key: Uint8Array) {
      throw new MissingRecords([copyBytes(key)], false, sizeBytes);
    },
  };
  const misses = new Misses(dataDryRunLimits);
  const trial = new RecordingTransaction(onDisk as never, misses);
  const args = ["for i = 1, 5000 do redis.call('get', i) end", "0"].map(utf8);
  const request = RedisTransaction.create({
    commands: [{ databaseIndex: 0, name: "eval_ro", args }],
  });
  tryOut(() => tryOnData(redisTransaction, trial, request));
  expect(misses.keys.length).toBe(dataDryRunLimits.missingBytesMax / sizeBytes + 1);
});
