// The leader sizes each removal chunk by the average record. Among millions of small ones it must
// not take hundreds of huge ones at once: every member would hold them in memory together.

import { describe, expect, it, vi } from "vitest";
import { maintainData } from "../../../src/state/apply/data-maintenance.ts";
import { release02Level, utf8 } from "../../../src/base/index.ts";
import { findEvictable, KeySpace, noMetadata } from "../../../src/state/keyspace/index.ts";
import { DataMaintenance } from "../../../src/wire/index.ts";
import { CommandWorld } from "../../protocols/redis/support/command-world.ts";

const count = 40;
const large = (at: number): Uint8Array => new Uint8Array(1024 * 1024).fill(at);

/** "#" is a large word, and "@" a short one. */
function add(world: CommandWorld, line: string): void {
  const [name = "", ...words] = line.split(" ");
  for (let at = 0; at < count; at++) {
    world.run(name, ...words.map((word) => (word === "#" ? large(at) : word === "@" ? at : word)));
  }
}

/** As Memcached's with flags, whose values are read when they are removed. */
function addItems({ store, nowMs }: CommandWorld, lifeMs: number): void {
  store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    for (let at = 0; at < count; at++) {
      const key = utf8(String(at));
      keySpace.database(0).setString(key, large(at), nowMs + lifeMs);
      keySpace.database(0).setMetadata(key, { ...noMetadata, flags: 1 });
    }
    keySpace.flush();
  });
}

function stepsToEmpty({ store, nowMs }: CommandWorld, level: number): number {
  const step = { term: 1, clockMs: nowMs + 1_000, expiredMax: 100, sweptMax: 500 };
  const parts = { data: store, features: { value: level } } as never;
  const sink = { fault: (error: unknown) => expect.unreachable(String(error)) } as never;
  let steps = 1;
  while (maintainData(parts, DataMaintenance.create(step), sink, step as never).isRemovalDue) {
    expect(++steps).toBeLessThan(count);
  }
  expect(store.count(Uint8Array.of(1), Uint8Array.of(0xff))).toBe(0);
  return steps;
}

describe.each<[string, string | number, string]>([
  ["members of a set", "SADD s #", "DEL s"],
  ["members of many sets", "SADD @ #", "FLUSHALL"],
  ["keys of an emptied database", "SET # 1", "FLUSHALL"],
  ["expired keys", "SET # 1 PX 5", "DBSIZE"],
  ["expired fields", "HSETEX h PX 5 FIELDS 1 # 1", "DBSIZE"],
  ["expired fields of hashes with long names", "HSETEX # PX 5 FIELDS 1 f 1", "DBSIZE"],
  ["expired items", 5, "DBSIZE"],
  ["items of an emptied database", 9_000, "FLUSHALL"],
])("40 MiB of %s", (_, adding, deleting) => {
  it.each([
    [1, 17],
    [3, release02Level],
  ])("are removed in %i steps at level %i", (steps, level) => {
    const world = new CommandWorld();
    if (typeof adding === "string") {
      add(world, adding);
    } else {
      addItems(world, adding);
    }
    // From the next level on a flush goes to the trash.
    world.featureLevel = release02Level;
    world.run(deleting);
    expect(stepsToEmpty(world, level)).toBe(steps);
  });
});

/** Wants all space, and takes keys to be tiny. */
const search = {
  wantedBytes: 1e9,
  liveBytes: count,
  keysMax: 200,
  places: [0.1, 0.6],
  lastRead: () => 0,
  frequency: () => 0,
};

it("evicts 16 MiB at a time", () => {
  const world = new CommandWorld();
  addItems(world, 9_000);
  expect(findEvictable(world.store, { ...search, policy: "allkeys-random" })).toHaveLength(16);
});

it.each(["allkeys-lru", "volatile-lru", "volatile-ttl"] as const)(
  "looks at few long keys to evict one: %s",
  (policy) => {
    const world = new CommandWorld();
    add(world, "SET # 1 EX 9");
    const meta = vi.spyOn(world.store, "revisionOf");
    expect(findEvictable(world.store, { ...search, policy })).toHaveLength(1);
    expect(meta.mock.calls.length).toBeLessThanOrEqual(2);
  },
);
