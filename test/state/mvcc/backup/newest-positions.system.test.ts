// Hashing and exporting an idle store does not read a page per event.

import { expect, it, vi } from "vitest";
import { emptyBytes, noLease, type Revision, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { KeyValue } from "../../../../src/wire/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore, everything, plainQuery } from "../support/cold-store.ts";
import { hex } from "../support/expect.ts";

const keyCount = 12_000;

function filled(memoryBudgetBytes: number): ColdStore {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  const sizes = { memoryBudgetBytes, pageSizeBytesMax: 2_048, blockSizeBytesTarget: 1_024 };
  const cold = new ColdStore({ ...sizes, records: dataRecords });
  for (let revision = 2; revision <= 200; revision++) {
    cold.attempt(() =>
      cold.store.transact((transaction) => {
        for (let sub = 0; sub < 100; sub++) {
          const key = utf8(`key ${rng.below(keyCount)}`);
          if (rng.below(10) === 0) {
            transaction.delete(key, false);
          } else {
            transaction.put(key, utf8(`${revision}.${sub}`), noLease);
          }
        }
      }),
    );
  }
  cold.store.writeBack();
  do {
    cold.checkpoint();
  } while (!cold.store.isWrittenBack);
  cold.compactFully(50);
  return cold;
}

function hashOf(cold: ColdStore, begin: "beginHash" | "beginCopyHash", revision: Revision) {
  cold.reopen();
  cold.store.compact(revision);
  const before = cold.loads.page;
  const walk = cold.store[begin](revision);
  while (cold.attempt(() => walk.step())) {
    cold.store.trim();
  }
  return { hash: walk.hash, events: walk.eventCount, pages: cold.loads.page - before };
}

it.each([
  ["all positions fit into memory", 100_000],
  ["they take several passes", 10_000],
])("is the same where %s", (_, memoryBudgetBytes) => {
  const cold = filled(memoryBudgetBytes);
  for (const revision of [190, 200] as Revision[]) {
    const usual = hashOf(cold, "beginHash", revision);
    const { hash, events, pages } = hashOf(cold, "beginCopyHash", revision);
    expect({ hash, events }).toEqual({ hash: usual.hash, events: usual.events });
    expect(pages).toBeLessThan(usual.pages / 2);
  }
  expect(hashOf(cold, "beginCopyHash", 200 as Revision).events).toBe(cold.store.keyCount);
});

it("begins anew when the store is compacted meanwhile, unless that passes its revision", () => {
  const cold = filled(100_000);
  const [walk, passed] = [190, 120].map((revision) => cold.store.beginHash(revision as Revision));
  for (let step = 0; step < 50; step++) {
    expect(cold.attempt(() => walk!.step() && passed!.step())).toBe(true);
  }
  cold.store.compact(150 as Revision);
  const fresh = cold.store.beginHash(190 as Revision);
  while (cold.attempt(() => walk!.step()) || cold.attempt(() => fresh.step())) {
    cold.attempt(() => cold.store.compactStep());
  }
  expect([walk!.hash, walk!.compactedRevision]).toEqual([fresh.hash, 150]);
  expect(() => passed!.step()).toThrow("compacted");
});

it("exports the pairs that were current at the compacted revision", () => {
  const cold = filled(100_000);
  const revision = 190 as Revision;
  const usual = hashOf(cold, "beginHash", revision);
  const query = { ...plainQuery, ...everything, revision };
  const { kvs } = cold.attempt(() => cold.store.range(query));
  const existing = new Set(
    kvs
      .filter(({ message }) => KeyValue.decode(message).modRevision < revision)
      .map(({ message }) => hex(message)),
  );
  cold.reopen();
  cold.store.compact(revision);
  const before = cold.loads.page;
  const history = cold.store.beginExport();
  const pairs = new Set<string>();
  for (let events; (events = cold.attempt(() => history.next())); cold.store.trim()) {
    for (const event of events.filter((each) => each.revision < revision)) {
      pairs.add(hex(event.keyValue));
    }
  }
  expect(pairs).toEqual(existing);
  expect(cold.loads.page - before).toBeLessThan(usual.pages / 2);
});

/** Keys written in their order, compacted, and then `changes` of them at random. */
function exportInOrder(memoryBudgetBytes: number, changes: number) {
  const sizes = { pageSizeBytesMax: 2_048, blockSizeBytesTarget: 1_024 };
  const cold = new ColdStore(sizes);
  const keys = 60_000;
  const put = (n: number): unknown => cold.put(`key ${String(n).padStart(5, "0")}`, "value");
  for (let n = 0; n < keys; n++) {
    put(n);
  }
  cold.compactFully(cold.store.revision);
  const rng = new SeededRng(1);
  for (let n = 0; n < changes; n++) {
    put(rng.below(keys));
  }
  cold.store.writeBack();
  do {
    cold.checkpoint();
  } while (!cold.store.isWrittenBack);
  const copy = new ColdStore({ ...sizes, memoryBudgetBytes }, cold.engine);
  const history = copy.store.beginExport();
  let exported = 0;
  for (let events; (events = copy.attempt(() => history.next())); copy.store.trim()) {
    exported += events.length;
  }
  expect(exported).toBe(keys + changes);
  const kinds = cold.engine.scan(emptyBytes, undefined).map(([key]) => parseRecordKey(key).kind);
  const timesRead = (kind: "page" | "block"): number =>
    copy.loads[kind] / kinds.filter((each) => each === kind).length;
  return { pages: timesRead("page"), blocks: timesRead("block") };
}

it("reads the index a few times where keys were written in their order", () => {
  expect(exportInOrder(160_000, 0).pages).toBeLessThan(5);
});

it("reads no block for each key that has changed since the compaction", () => {
  expect(exportInOrder(1_000_000, 40_000).blocks).toBeLessThan(2);
});

it("finds an entry of the index whose key alone is wrong", () => {
  const cold = new ColdStore({ records: dataRecords });
  ["apple", "melon", "zucchini"].forEach((key) => cold.put(key, "value"));
  cold.store.writeBack();
  do {
    cold.checkpoint();
  } while (!cold.store.isWrittenBack);
  const { revision } = cold.store;
  expect(hashOf(cold, "beginCopyHash", revision).events).toBe(3);
  const get = cold.engine.get.bind(cold.engine);
  vi.spyOn(cold.engine, "get").mockImplementation((key) => {
    const record = get(key);
    const isPage = record !== undefined && parseRecordKey(key).kind === "page";
    const text = isPage ? Buffer.from(record).toString("latin1") : undefined;
    return text === undefined
      ? record
      : Uint8Array.from(Buffer.from(text.replace("melon", "melot"), "latin1"));
  });
  expect(() => hashOf(cold, "beginCopyHash", revision)).toThrow("the index has other keys");
});
