// What compaction remembers of the events that it has marked. test/state/mvcc/model.system.test.ts
// tells whether it keeps and frees the right ones.

import { describe, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { PositionSet } from "../../../../src/state/mvcc/compaction/position-set.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

const seed = chosenSeed();

describe(`dead events (SEED=${seed})`, () => {
  it("are those that were added and not deleted", () => {
    const rng = new SeededRng(seed);
    const dead = new PositionSet(4 * 1024 * 1024);
    const expected = new Set<string>();
    const highest = rng.below(2) === 0 ? 300 : 2 ** 44 - 1;
    const revision = (): number => highest - rng.below(300);
    const mistaken: string[] = [];
    const check = (at: number, sub: number): void => {
      const name = `${at}.${sub}`;
      if (dead.has(at, sub) !== expected.has(name)) {
        mistaken.push(name);
      }
    };
    for (let turn = 0; turn < 60_000; turn++) {
      const [at, sub] = [revision(), rng.below(40)];
      const name = `${at}.${sub}`;
      check(at, sub);
      // It grows at first, and becomes nearly empty in the end.
      if (rng.below(60_000) > turn) {
        dead.add(at, sub);
        expected.add(name);
      } else {
        dead.delete(at, sub);
        expected.delete(name);
      }
    }
    for (let at = highest - 299; at <= highest; at++) {
      for (let sub = 0; sub < 40; sub++) {
        check(at, sub);
      }
    }
    expect(mistaken).toEqual([]);
  });

  it("are forgotten rather than mistaken, beyond what the memory is for", () => {
    const dead = new PositionSet(200_000);
    for (let revision = 1; revision <= 50_000; revision++) {
      dead.add(revision, 0);
    }
    dead.add(5, 2 ** 13);
    dead.add(2 ** 45, 3);
    expect(dead.memoryBytes).toBeLessThan(200_000 / 8);
    const found = Array.from({ length: 100_000 }, (_, revision) => revision).filter((revision) =>
      dead.has(revision, 0),
    );
    expect(found.length).toBeGreaterThan(400);
    expect(found.at(-1)).toBeLessThanOrEqual(50_000);
    expect(dead.has(6, 0) && dead.has(6, 1)).toBe(false);
    expect(dead.has(2 ** 45, 3)).toBe(false);
  });
});

describe("compaction of overwritten keys", () => {
  const keys = 2_000;

  function overwritten(): ColdStore {
    const cold = new ColdStore({ memoryBudgetBytes: 8 * 1024 * 1024 });
    const rng = new SeededRng(seed);
    for (let n = 0; n < 3 * keys; n++) {
      const key = n < keys ? n : rng.below(keys);
      cold.put(`key ${key}`.padEnd(60), "value".repeat(20));
    }
    cold.store.writeBack();
    cold.checkpoint();
    return cold;
  }

  /** To its end, with nothing in memory that can be loaded again. */
  function compact(cold: ColdStore, onCheckpoint: () => void): void {
    cold.loads.page = 0;
    cold.store.compact(cold.store.revision);
    while (cold.store.compactionPending) {
      while (cold.attempt(() => cold.store.compactStep())) {
        cold.store.trim(0);
      }
      cold.checkpoint();
      onCheckpoint();
    }
  }

  it("does not read the index of the keys", () => {
    const cold = overwritten();
    compact(cold, () => undefined);
    expect(cold.loads.page).toBeLessThan(10);
    expect(cold.store.compactedVersions).toBeGreaterThan(keys);
  });

  it("reads many blocks at a time", () => {
    const cold = overwritten();
    cold.store.trim(0);
    cold.loads = { group: 0, page: 0, block: 0, rounds: 0 };
    cold.compactFully(cold.store.revision);
    expect(cold.loads.block).toBeGreaterThan(100);
    expect(cold.loads.rounds).toBeLessThan(cold.loads.block / 8);
  });

  it("frees as much if it has forgotten what it marked", () => {
    const [cold, restarted] = [overwritten(), overwritten()];
    compact(cold, () => undefined);
    compact(restarted, () => restarted.reopen());
    expect(restarted.loads.page).toBeGreaterThan(10);
    // A restart may count some marks twice.
    const { sizeInUseBytes } = cold.store;
    expect(restarted.store.sizeInUseBytes).toBeLessThanOrEqual(sizeInUseBytes);
    expect(restarted.store.sizeInUseBytes).toBeGreaterThan(sizeInUseBytes * 0.98);
  });

  it("reads few large blocks at a time", () => {
    const cold = new ColdStore({ memoryBudgetBytes: 4 * 1024 * 1024 });
    const count = 100;
    for (let put = 0; put < 2 * count; put++) {
      cold.put(`key ${put % count}`, new Uint8Array(200_000));
      cold.checkpoint();
    }
    cold.reopen();
    cold.loads = { group: 0, page: 0, block: 0, rounds: 0 };
    cold.compactFully(cold.store.revision);
    // Of more than fit into memory some would be read again.
    expect(cold.loads.block).toBeLessThan(4 * count);
  });
});
