// Entries trimmed from a large stream are hidden at once and removed in small chunks.

import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { type Database, StreamEntries, StreamGroups } from "../../../src/state/keyspace/index.ts";
import { TypeWorld } from "./type-world.ts";

const [key, copy, name] = ["stream", "copy", "group"].map(utf8) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
];
const entriesOf = (database: Database, of = key): StreamEntries =>
  StreamEntries.of(database.collection(of, "stream"));

/** A stream with the ids from 1 to 3000. */
function filled(): TypeWorld {
  const world = new TypeWorld();
  world.change((database) => {
    const entries = entriesOf(database);
    for (let id = 1n; id <= 3000n; id++) {
      entries.add({ id, fields: [key] });
    }
  });
  return world;
}

/** How many records a change writes. */
function written(world: TypeWorld, run: (database: Database) => void): number {
  return world.writtenBy(run).length;
}

it("trims many entries of a stream at the cost of some", () => {
  const world = filled();
  expect(written(world, (database) => entriesOf(database).trim(1000))).toBeLessThan(5);
  expect(written(world, (database) => entriesOf(database).trim(1500))).toBeLessThan(5);
  const check = (of: Uint8Array): void =>
    world.read((database) => {
      const entries = entriesOf(database, of);
      expect([entries.length, entries.firstId, entries.lastPresentId]).toEqual([500, 2501n, 3000n]);
      expect([entries.count(0n, 2500n), entries.count(0n, 2501n)]).toEqual([0, 1]);
      expect(entries.list(0n, 2502n, 10).map(({ id }) => id)).toEqual([2501n, 2502n]);
      expect(entries.list(0n, 2500n, 10)).toEqual([]);
      expect([entries.has(2500n), entries.fieldsOf(7n), entries.has(2501n)]).toEqual([
        false,
        undefined,
        true,
      ]);
    });
  check(key);
  world.change((database) => {
    expect(entriesOf(database).delete(5n)).toBe(false);
    database.copy(key, database, copy);
  });
  check(copy);
  // The clock is not set; an id, two keys, and for each its state and its entries.
  expect(world.countRecords()).toBe(1 + 2 + 2 * 501);
  check(key);
  check(copy);
  world.change((database) => entriesOf(database).trim(500));
  world.change((database) => entriesOf(database).add({ id: 3001n, fields: [] }));
  expect(world.read((database) => entriesOf(database).length)).toBe(1);
});

it("destroys a group with many pending entries at the cost of some", () => {
  const world = filled();
  const groupOf = (database: Database) =>
    new StreamGroups(database.collection(key, "stream"), entriesOf(database));
  world.change((database) => {
    const groups = groupOf(database);
    groups.create(name, { lastId: 0n, read: 0 });
    const group = groups.get(name);
    const consumer = group?.addConsumer(utf8("worker"), 1).number ?? 0;
    for (let id = 1n; id <= 1000n; id++) {
      group?.setPending({ id, consumer, deliveredMs: 1, deliveries: 1 }, undefined);
    }
  });
  expect(written(world, (database) => groupOf(database).get(name)?.destroy())).toBeLessThan(10);
  expect(world.read((database) => groupOf(database).size)).toBe(0);
  expect(world.countRecords()).toBe(1 + 1 + 3001);
  world.change((database) => groupOf(database).create(name, { lastId: 0n, read: 0 }));
  expect(world.read((database) => groupOf(database).get(name)?.pendingCount())).toBe(0);
});
