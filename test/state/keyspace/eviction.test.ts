// Which keys are evicted.

import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import {
  evict,
  type EvictionPolicy,
  findEvictable,
  KeySpace,
  scriptDatabase,
  transientDatabase,
} from "../../../src/state/keyspace/index.ts";
import { randomOf, TypeWorld } from "./type-world.ts";
import { hashOf } from "../../../src/state/keyspace/records.ts";

const keyCount = 2_000;
const random = randomOf(7);

function worldOf(count: number, deadlineOf: (at: number) => number): TypeWorld {
  const world = new TypeWorld();
  for (let from = 0; from < count; from += 100) {
    world.change((database) => {
      for (let at = from; at < Math.min(count, from + 100); at++) {
        database.setString(utf8(`k${at}`), new Uint8Array(100), deadlineOf(at));
      }
    });
  }
  return world;
}

/** The numbers in the names of evicted keys. */
function evicted(
  world: TypeWorld,
  policy: EvictionPolicy,
  wantedBytes: number,
  lastRead: (hash: number) => number = () => 0,
): number[] {
  const { store } = world;
  const places = Array.from({ length: 100 }, random);
  const search = {
    policy,
    wantedBytes,
    liveBytes: store.liveBytes,
    keysMax: 200,
    places,
    lastRead,
    frequency: () => 0,
  };
  const heads = findEvictable(store, search);
  const value = store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    return evict(transaction, transaction, keySpace, heads, store.revision);
  });
  return value.map(({ key }) => Number(Buffer.from(key).toString().slice(1)));
}

test("the least recently written go, about as many as are wanted", () => {
  const world = worldOf(keyCount, () => 0);
  const before = world.store.liveBytes;
  const wantedBytes = before / 20;
  const keys = evicted(world, "allkeys-lru", wantedBytes);
  expect(before - world.store.liveBytes).toBeGreaterThan(wantedBytes * 0.9);
  expect(before - world.store.liveBytes).toBeLessThan(wantedBytes * 1.2);
  expect(Math.max(...keys)).toBeLessThan(keyCount * 0.4);
});

test("what was read since stays", () => {
  const world = worldOf(keyCount, () => 0);
  // Every other hash.
  const lastRead = (hash: number): number => (hash % 2 === 0 ? world.store.revision : 0);
  const wantedBytes = (20.5 * world.store.liveBytes) / keyCount;
  const without = new Set(evicted(world, "allkeys-lru", wantedBytes, lastRead));
  expect(without.size).toBeGreaterThan(10);
  expect([...without].filter((at) => lastRead(hashOf(utf8(`k${at}`))) > 0)).toEqual([]);
  const allRead = evicted(world, "allkeys-lru", wantedBytes, () => world.store.revision);
  expect(allRead.length).toBe(without.size);
});

test("volatile policies take keys with deadlines alone, volatile-ttl the first ones", () => {
  const world = worldOf(400, (at) => (at % 4 === 0 ? 1_000_000 - at : 0));
  const fiveKeysBytes = (4.5 * world.store.liveBytes) / 400;
  expect(evicted(world, "volatile-ttl", fiveKeysBytes)).toEqual([396, 392, 388, 384, 380]);
  for (const policy of ["volatile-lru", "volatile-random"] as const) {
    const keys = evicted(world, policy, fiveKeysBytes);
    expect(keys.length).toBeGreaterThan(3);
    expect(keys.every((at) => at % 4 === 0)).toBe(true);
  }
  const all = Array.from({ length: 10 }, () => evicted(world, "volatile-random", 1e9)).flat();
  expect(all).toHaveLength(100 - 5 - 10);
  expect(evicted(world, "volatile-lru", 1_000)).toEqual([]);
  expect(evicted(world, "allkeys-random", 1_000).length).toBeGreaterThan(3);
});

test("volatile-ttl passes over a draft that expires first", () => {
  const world = worldOf(2, (at) => 2_000_000 + at);
  world.store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    keySpace.database(transientDatabase).setString(utf8("draft"), utf8("value"), 1_000_000);
    keySpace.flush();
  });
  expect(evicted(world, "volatile-ttl", 1)).toEqual([0]);
});

test("neither a key that was changed meanwhile nor a script is evicted", () => {
  const world = worldOf(1, () => 0);
  const places = [0];
  const search = {
    wantedBytes: 1e9,
    liveBytes: 1,
    keysMax: 9,
    places,
    lastRead: () => 0,
    frequency: () => 0,
  };
  world.store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    keySpace.database(scriptDatabase).setString(utf8("sha"), utf8("return 1"));
    keySpace.flush();
  });
  const heads = findEvictable(world.store, { ...search, policy: "allkeys-lru" });
  expect(heads).toHaveLength(1);
  const chosenAt = world.store.revision;
  world.change((database) => database.setString(utf8("k0"), utf8("again")));
  const value = world.store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    return evict(transaction, transaction, keySpace, heads, chosenAt);
  });
  expect(value).toEqual([]);
  expect(world.read((database) => database.has(utf8("k0")))).toBe(true);
});

test("what is not the record of a key is passed over", () => {
  const { store } = worldOf(1, () => 0);
  const others = [new Uint8Array(0), Uint8Array.of(1, 0, 0)];
  const value = store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    return evict(transaction, transaction, keySpace, others, store.revision);
  });
  expect(value).toEqual([]);
});

test("what exists counts, and a deletion lowers it at once", () => {
  const world = worldOf(100, () => 0);
  const full = world.store.liveBytes;
  world.change((database) => database.setString(utf8("k1"), new Uint8Array(100)));
  // A revision may take a byte more.
  expect(Math.abs(world.store.liveBytes - full)).toBeLessThan(5);
  for (let at = 0; at < 100; at++) {
    world.change((database) => database.delete(utf8(`k${at}`)));
  }
  expect(world.store.liveBytes).toBe(0);
});
