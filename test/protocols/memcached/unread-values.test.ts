// A value that is replaced or deleted may be on the disk, and all writes would wait for it.

import { expect, it, vi } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import { execute, read } from "../../../src/protocols/memcached/commands/execution.ts";
import { Item } from "../../../src/protocols/memcached/commands/result.ts";
import { isHead } from "../../../src/state/keyspace/records.ts";
import { KeySpace } from "../../../src/state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../src/wire/index.ts";
import { CommandWorld } from "../redis/support/command-world.ts";

const { SET, ADD, REPLACE, APPEND, INCREMENT, DELETE, INVALIDATE } = MemcachedCommandAction;
const key = utf8("key");

/** Its result, and how many values of keys it has read. */
function run({ store, nowMs }: CommandWorld, fields: Partial<MemcachedCommand>): unknown[] {
  const command = MemcachedCommand.create({ key, ...fields });
  return store.transact((transaction) => {
    const value = vi.spyOn(transaction, "value");
    const keySpace = new KeySpace(transaction, transaction);
    const result = execute(keySpace, command, nowMs, 0);
    keySpace.flush();
    const count = value.mock.calls.filter(([record]) => isHead(record)).length;
    value.mockRestore();
    return [result instanceof Item ? "item" : result, count];
  });
}

const rows: readonly [string, Partial<MemcachedCommand>, string, number, string][] = [
  ["set", { action: SET }, "done", 0, "2"],
  ["add", { action: ADD }, "notStored", 0, "1"],
  ["replace", { action: REPLACE }, "done", 0, "2"],
  ["a cas that fails", { action: SET, comparesCas: true, cas: 99 }, "exists", 0, "1"],
  ["delete", { action: DELETE }, "done", 0, "notFound"],
  ["md with I", { action: INVALIDATE }, "done", 1, "1"],
  ["append", { action: APPEND }, "done", 1, "12"],
  ["incr", { action: INCREMENT, delta: 5n }, "item", 1, "6"],
];

it.each(rows)("%s reads the old value only to use it", (_, fields, result, valuesRead, left) => {
  for (const expirySeconds of [0, 100]) {
    const world = new CommandWorld();
    run(world, { action: SET, value: utf8("1"), expirySeconds });
    expect(run(world, { value: utf8("2"), ...fields })).toEqual([result, valuesRead]);
    const found = read(new KeySpace(world.store), MemcachedCommand.create({ key }), world.nowMs, 0);
    expect(found instanceof Item ? fromUtf8(found.value) : found).toBe(left);
  }
});
