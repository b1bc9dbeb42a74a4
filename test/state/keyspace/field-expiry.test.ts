import { expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import {
  moveClock,
  nextExpiryMs,
  removeExpired,
  KeySpace,
} from "../../../src/state/keyspace/index.ts";
import { TypeWorld } from "./type-world.ts";

const value = utf8("value");

/** What the sweep removes when the clock has come to `clockMs`. */
function sweepAt({ store }: TypeWorld, clockMs: number, limit = 1000): string[] {
  return store.transact((transaction) => {
    moveClock(transaction, transaction, clockMs);
    const keySpace = new KeySpace(transaction, transaction);
    return removeExpired(transaction, transaction, keySpace, limit, { bytesLeft: 1e9 }).map(
      ({ key, part }) => `${fromUtf8(key)}: ${part}`,
    );
  });
}

function set(world: TypeWorld, key: string, fields: Readonly<Record<string, number>>): void {
  world.change((database) => {
    const hash = database.hash(utf8(key));
    Object.entries(fields).forEach(([field, deadlineMs]) =>
      hash.set(utf8(field), value, deadlineMs),
    );
  });
}

it("removes fields when they are due, and keys with their last field", () => {
  const world = new TypeWorld();
  set(world, "a", { early: 1000, late: 3000, ever: 0 });
  set(world, "b", { one: 2000, two: 2000 });
  expect(nextExpiryMs(world.store)).toBe(1001);
  expect(sweepAt(world, 1000)).toEqual([]);
  expect(sweepAt(world, 1001)).toEqual(["a: fields"]);
  expect(nextExpiryMs(world.store)).toBe(2001);
  expect(sweepAt(world, 9000, 1)).toEqual(["b: fields"]);
  expect(sweepAt(world, 9000)).toEqual(["b: allFields", "a: fields"]);
  expect(nextExpiryMs(world.store)).toBe(undefined);
  expect(world.read((database) => [database.keyCount, database.hash(utf8("a")).size])).toEqual([
    1, 1,
  ]);
});

it("keeps one record of when a hash is due, whatever becomes of it", () => {
  const world = new TypeWorld();
  const [a, b, c] = [utf8("a"), utf8("b"), utf8("c")];
  for (let round = 0; round < 50; round++) {
    set(world, "a", { x: 0 });
    set(world, "a", { x: 5000 + round });
  }
  // The clock, the hash and its record.
  expect(world.countRecords()).toBe(2);
  world.change((database) => database.setDeadline(a, 90_000));
  world.change((database) => database.rename(a, b));
  world.change((database) => database.copy(b, database, c));
  expect(sweepAt(world, 4000)).toEqual([]);
  // A deadline that moved on: it looks, finds nothing, and comes back.
  expect(sweepAt(world, 5001)).toEqual([]);
  expect(nextExpiryMs(world.store)).toBe(5050);
  world.change((database) => database.setString(c, value));
  expect(sweepAt(world, 5050)).toEqual(["b: allFields"]);
  expect(world.read((database) => database.has(c))).toBe(true);
  world.change((database) => database.delete(c));
  expect(world.countRecords()).toBe(1);
});

it("forgets the fields of an emptied database", () => {
  const world = new TypeWorld();
  set(world, "a", { x: 1000 });
  world.store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    keySpace.clear([0]);
    keySpace.flush();
  });
  expect(sweepAt(world, 2000)).toEqual([]);
  expect(nextExpiryMs(world.store)).toBe(undefined);
});
