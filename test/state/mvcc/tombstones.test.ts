// Reads of ranges in which most keys are deleted and not yet compacted, as in a queue.

import { describe, expect, it, vi } from "vitest";
import { finish, fromUtf8, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { Revision } from "../../../src/base/index.ts";
import type { RangeQuery, RangeResult, ValueStore } from "../../../src/state/mvcc/contract.ts";
import type { StoreConfig } from "../../../src/state/mvcc/index.ts";
import { PairReader } from "../../../src/state/mvcc/history/key-value-codec.ts";
import { Page } from "../../../src/state/mvcc/tree/page.ts";
import { PrefixSums } from "../../../src/state/mvcc/tree/prefix-sums.ts";
import { chosenSeed } from "../../support/seed.ts";
import { ColdStore, plainQuery } from "./support/cold-store.ts";

const seed = chosenSeed();
const keyOf = (number: number): string => `queue/${String(number).padStart(6, "0")}`;
const start = utf8("queue/");
const end = utf8("queue0");
const range = { key: start, rangeEnd: end };

/** Of 20,000 keys only the ten from 10,000 on are left. */
function drainedQueue(config: Partial<StoreConfig> = {}): {
  cold: ColdStore;
  fullRevision: Revision;
} {
  const cold = new ColdStore(config);
  for (let number = 0; number < 20_000; number++) {
    cold.put(keyOf(number), "job");
  }
  const fullRevision = cold.store.revision;
  for (let number = 0; number < 20_000; number++) {
    if (number < 10_000 || number >= 10_010) {
      cold.delete(keyOf(number));
    }
  }
  return { cold, fullRevision };
}

function firstOfRange(store: ValueStore, query: Partial<RangeQuery> = {}): string | undefined {
  return keysOf(store.range({ ...plainQuery, ...range, limit: 1, ...query }))[0];
}

function keysOf({ kvs }: RangeResult): string[] {
  const pair = new PairReader();
  return kvs.map(({ field }) => {
    pair.read(field, 0);
    return fromUtf8(field.subarray(pair.keyStart, pair.keyEnd));
  });
}

const first = (keys: readonly (Uint8Array | undefined)[]): string =>
  fromUtf8(keys[0] ?? utf8("none"));

/** A name, the read, its result, and how often it may look at an entry. */
const reads: [string, (store: ValueStore) => unknown, unknown, number][] = [
  ["the first key", (store) => first(store.keys(start, end, 1, false)), keyOf(10_000), 1],
  ["the last key", (store) => first(store.keys(start, end, 1, true)), keyOf(10_009), 1],
  ["a count", (store) => store.count(utf8(keyOf(9_999)), utf8(keyOf(19_000))), 10, 0],
  ["a key by rank", (store) => first([store.keyAt(start, end, 5)]), keyOf(10_005), 0],
  ["the size of a range", (store) => store.rangeSizeBytes(range, 1, 0) > 0, true, 1],
  ["a range with a limit", (store) => firstOfRange(store), keyOf(10_000), 5],
  ["a sorted range", (store) => firstOfRange(store, { sortOrder: "descend" }), keyOf(10_009), 30],
];

describe("among deleted keys", () => {
  const { cold, fullRevision } = drainedQueue();

  it.each(reads)("%s is found without looking at them", (_name, read, expected, looksMax) => {
    // The first read of a page makes its bits.
    read(cold.store);
    const looks = vi.spyOn(Page.prototype, "imageAt");
    try {
      expect(read(cold.store)).toBe(expected);
      expect(looks.mock.calls.length).toBeLessThanOrEqual(looksMax);
    } finally {
      looks.mockRestore();
    }
  });

  it("a range at an earlier revision finds them", () => {
    expect(firstOfRange(cold.store, { revision: fullRevision })).toBe(keyOf(0));
    const query = { revision: fullRevision, sortOrder: "descend" } as const;
    expect(firstOfRange(cold.store, query)).toBe(keyOf(19_999));
  });

  it(`a queue is read as a sorted array is (seed ${seed})`, () => {
    const rng = new SeededRng(seed);
    const queue = new ColdStore({ pageSizeBytesMax: 2_500, groupPagesMax: 12 });
    let keys: string[] = [];
    for (let round = 0; round < 300; round++) {
      const from = rng.below(3_000);
      const isDeletion = rng.below(5) < 3;
      const changed = new Set<string>();
      for (let left = 1 + rng.below(isDeletion ? 300 : 100); left > 0; left--) {
        const key = keyOf(from + left);
        changed.add(key);
        if (isDeletion) {
          queue.delete(key);
        } else {
          queue.put(key, "job");
        }
      }
      keys = [...keys.filter((key) => !changed.has(key)), ...(isDeletion ? [] : changed)].sort();
      // Deleting keys that are not there makes no revision.
      if (rng.below(60) === 0 && queue.store.revision > queue.store.compactedRevision) {
        queue.compactFully(queue.store.revision);
      }
      for (let read = 0; read < 10; read++) {
        const [low, high] = [keyOf(rng.below(1_700)), keyOf(1_700 + rng.below(1_700))];
        const inside = keys.filter((key) => key >= low && key < high);
        const bounds = [utf8(low), utf8(high)] as const;
        const rank = rng.below(inside.length + 1);
        const query = { ...plainQuery, key: bounds[0], rangeEnd: bounds[1], limit: 70 };
        const { store } = queue;
        expect(
          queue.attempt(() => [
            store.keys(...bounds, 70, false).map(fromUtf8),
            keysOf(store.range(query)),
            store.keys(...bounds, 70, true).map(fromUtf8),
            store.count(...bounds),
            first([store.keyAt(...bounds, rank)]),
          ]),
        ).toEqual([
          inside.slice(0, 70),
          inside.slice(0, 70),
          inside.toReversed().slice(0, 70),
          inside.length,
          inside[rank] ?? "none",
        ]);
      }
    }
  });
});

it("pages that hold only deleted keys stay on disk", () => {
  const { cold } = drainedQueue({ redoSizeBytesMax: 0 });
  cold.checkpoint();
  cold.checkpoint();
  for (const [name, read] of reads) {
    cold.reopen();
    // Two at the borders, one or two with the keys that are left, one of history's index.
    const { page } = cold.loadsOf(() => read(cold.store));
    expect(page, name).toBeGreaterThan(0);
    expect(page, name).toBeLessThanOrEqual(5);
  }
});

it("a deletion loads no page that holds only deleted keys", () => {
  const { cold } = drainedQueue({ redoSizeBytesMax: 0 });
  cold.put(keyOf(19_000), "job");
  cold.checkpoint();
  cold.checkpoint();
  cold.reopen();
  const { value } = cold.attempt(() =>
    cold.store.transact((txn) => finish(txn.deleteRange(range, true))),
  );
  expect(value.deleted).toBe(11);
  expect(value.previous).toHaveLength(11);
  expect(cold.attempt(() => cold.store.count(start, end))).toBe(0);
  expect(cold.loads.page).toBeLessThan(10);
});

it("a deletion pauses where a few keys are left in many pages", () => {
  const cold = new ColdStore();
  for (let number = 0; number < 20_000; number++) {
    cold.put(keyOf(number), "job");
    if (number % 200 !== 0) {
      cold.delete(keyOf(number));
    }
  }
  const { value: pauses } = cold.store.transact((txn) => [...txn.deleteRange(range, false)].length);
  expect(cold.store.count(start, end)).toBe(0);
  // The hundred keys alone would make none.
  expect(pauses).toBeGreaterThan(20);
});

it(`prefix sums agree with a list of counts (seed ${seed})`, () => {
  const rng = new SeededRng(seed);
  for (let length = 1; length <= 130; length++) {
    const counts = Array.from({ length }, () => rng.below(3));
    const sums = new PrefixSums(counts);
    for (let step = 0; step < 20; step++) {
      const [index, count] = [rng.below(length), rng.below(3)];
      sums.add(index, count - (counts[index] as number));
      counts[index] = count;
      const owners = counts.flatMap((each, at) => new Array<number>(each).fill(at));
      const beyond = rng.below(length + 1);
      expect(sums.before(beyond)).toBe(owners.filter((at) => at < beyond).length);
      const rank = rng.below(owners.length + 1);
      expect(sums.indexAtRank(rank)).toBe(owners[rank] ?? length);
    }
  }
});
