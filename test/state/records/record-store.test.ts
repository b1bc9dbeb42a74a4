// What the record store reads and writes for its work, and what it does about damage.

import { expect, it } from "vitest";
import { CorruptionError, emptyBytes, fromUtf8, utf8 } from "../../../src/base/index.ts";
import { blockKey } from "../../../src/state/records/engine-keys.ts";
import { DigestCheck, RecordStore } from "../../../src/state/records/index.ts";
import { ColdRecords } from "./cold-records.ts";

const all = [emptyBytes, Uint8Array.of(0xff)] as const;
const keyOf = (at: number): Uint8Array => utf8(`key ${`${at}`.padStart(8, "0")}`);
const value = new Uint8Array(100).fill(7);

function filled(count: number, keyAt: (at: number) => number = (at) => at): ColdRecords {
  const cold = new ColdRecords({ memoryBudgetBytes: 1024 * 1024 });
  cold.store.transact((transaction) => {
    for (let at = 0; at < count; at++) {
      transaction.put(keyOf(keyAt(at)), value);
    }
  });
  cold.checkpoint();
  cold.reopen();
  return cold;
}

const blockCount = ({ engine }: ColdRecords): number => engine.scan(blockKey(0), undefined).length;

it("loads one page for a read, and two for a count or a rank, once it has the branches", () => {
  const cold = filled(30_000);
  const { store } = cold;
  cold.attempt(() => [1_000, 14_000, 29_000].map((at) => store.value(keyOf(at))));
  expect(cold.loadsOf(() => store.value(keyOf(14_500))).blocks).toBe(1);
  const count = () => expect(store.count(keyOf(1_100), keyOf(29_100))).toBe(28_000);
  expect(cold.loadsOf(count).blocks).toBe(2);
  const rank = () => expect(store.keyAt(keyOf(1_100), all[1], 13_100)).toEqual(keyOf(14_200));
  expect(cold.loadsOf(rank).blocks).toBe(1);
});

it.each([
  ["rising", (at: number) => at],
  ["falling", (at: number) => 10_000 - at],
  ["rising before another key", (at: number) => (at === 0 ? 99_999 : at)],
])("fills its pages with keys that come %s", (_, keyAt) => {
  const cold = filled(10_000, keyAt);
  expect(cold.store.liveBytes / blockCount(cold) / 4096).toBeGreaterThan(0.9);
});

it("writes nothing for records that come and go between two checkpoints", () => {
  const cold = filled(1);
  const large = new Uint8Array(5_000);
  const change = (at: number) =>
    cold.store.transact((transaction) => {
      transaction.put(keyOf(at + 100), large);
      transaction.delete(keyOf(at));
    });
  for (let at = 1; at < 3_000; at++) {
    cold.attempt(() => change(at));
  }
  expect(cold.store.checkpoint().sizeBytes).toBeLessThan(102 * large.length);
});

it("merges the pages that deletions have thinned", () => {
  const cold = filled(10_000);
  const before = blockCount(cold);
  cold.store.withSource(cold.source, () => {
    for (let at = 0; at < 10_000; at++) {
      cold.store.transact((transaction) => at % 20 !== 0 && transaction.delete(keyOf(at)));
    }
  });
  cold.checkpoint();
  expect(blockCount(cold)).toBeLessThan(before / 5);
});

it("is trimmed to its budget", () => {
  const { store, source } = filled(30_000);
  let mostBytes = 0;
  store.withSource(source, () => {
    for (let at = 0; at < 30_000; at += 10) {
      expect(store.revisionOf(keyOf(at))).toBe(2);
      store.trim();
      mostBytes = Math.max(mostBytes, store.memoryBytes);
    }
  });
  expect(mostBytes).toBeLessThan(1.05 * 1024 * 1024);
});

it("has a digest that depends on the records alone", () => {
  const digestOf = (...pairs: readonly (readonly [string, string])[]) => {
    const store = new RecordStore({ pageBytesMax: 64 << pairs.length });
    store.transact((each) => pairs.forEach(([key, text]) => each.put(utf8(key), utf8(text))));
    return store.digestAt(2);
  };
  const long = "x".repeat(100);
  const digest = digestOf(["a", "1"], ["b", long]);
  expect(digestOf(["b", "other"], ["b", long], ["a", "1"])).toBe(digest);
  expect(digestOf(["a", long], ["b", "1"])).not.toBe(digest);
  expect(new RecordStore().digestAt(2)).toBeUndefined();
});

it.each([
  ["lost", "is missing"],
  ["outdated", "is of checkpoint 1, not of 2"],
])("tells of a page that the engine has %s", (how, message) => {
  const cold = filled(1);
  const old = cold.engine.get(blockKey(2));
  cold.attempt(() => cold.store.transact((transaction) => transaction.put(keyOf(1), value)));
  cold.checkpoint();
  cold.engine.damage(blockKey(2), how === "lost" ? undefined : old);
  cold.reopen();
  const read = () => cold.attempt(() => cold.store.value(keyOf(1)));
  expect(read).toThrow(CorruptionError);
  expect(read).toThrow(message);
});

it("finds a value that differs from what was written", () => {
  const cold = filled(3);
  const page = cold.engine.get(blockKey(2)) as Uint8Array;
  cold.engine.damage(blockKey(2), page.with(page.indexOf(7), 8));
  const check = new DigestCheck(cold.store);
  cold.attempt(() => check.add(cold.store.rows(...all, 10, false)));
  expect(() => check.finish()).toThrow("do not match their digest");
});

it.each([
  [20_000, 100, 4_096],
  [60, 300_000, 7],
])("visits %i pinned values of %i bytes in steps, and loads each once", (count, bytes, stepMax) => {
  const cold = new ColdRecords({ memoryBudgetBytes: 32 * 1024 * 1024 });
  cold.store.transact((transaction) => {
    for (let at = 0; at < count; at++) {
      transaction.put(keyOf((at * 7919) % count), new Uint8Array(bytes));
    }
  });
  cold.checkpoint();
  cold.reopen();
  const pinned = cold.store.pin();
  const query = { start: all[0], end: all[1], limit: count, isReverse: true, wantsValues: true };
  const shown: string[] = [];
  const steps = pinned.visitInSteps(query, (key, start, end) => {
    shown.push(fromUtf8(key.subarray(start, end)));
  });
  for (const step of steps) {
    const { length } = shown;
    cold.attempt(() => step?.(pinned));
    cold.store.trim();
    expect(shown.length - length).toBeLessThanOrEqual(stepMax);
  }
  expect(shown).toEqual(Array.from({ length: count }, (_, at) => fromUtf8(keyOf(count - 1 - at))));
  expect(cold.loads.blocks).toBe(blockCount(cold));
});
