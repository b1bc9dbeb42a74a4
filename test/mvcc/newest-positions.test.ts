// The hash of a store that stands still is the usual one, and reads far fewer pages.

import { expect, it } from "vitest";
import { noLease, type Revision, SeededRng, utf8 } from "../../src/base/index.ts";
import { dataRecords } from "../../src/mvcc/index.ts";
import { chosenSeed } from "../support/seed.ts";
import { ColdStore } from "./cold-store.ts";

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
