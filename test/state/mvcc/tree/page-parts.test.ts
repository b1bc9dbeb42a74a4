// Pages of the data store that are larger in all than its memory, and change in a few entries each.

import { beforeAll, describe, expect, it } from "vitest";
import { fromUtf8, SeededRng, utf8 } from "../../../../src/base/index.ts";
import { dataRecords } from "../../../../src/state/mvcc/index.ts";
import type { MissingRecords } from "../../../../src/state/paging/index.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

const keyCount = 10_000;
const memoryBudgetBytes = 500_000;
const name = (n: number) => `key ${n}`;

describe("a data store whose pages do not fit into memory", () => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const cold = new ColdStore({ memoryBudgetBytes, records: dataRecords });
  const expected = new Map<number, string>();

  function change(count: number): void {
    for (let i = 0; i < count; i++) {
      const n = rng.below(keyCount);
      expected.set(n, `value ${i}`);
      cold.put(name(n), `value ${i}`);
      cold.store.trim();
    }
  }

  function expectAll(): void {
    const wrong: string[] = [];
    for (const [n, value] of expected) {
      const found = cold.attempt(() => cold.store.value(utf8(name(n))));
      cold.store.trim();
      if (found === undefined || fromUtf8(found) !== value) {
        wrong.push(name(n));
      }
    }
    expect(wrong, `seed ${seed}`).toEqual([]);
  }

  beforeAll(() => {
    for (let n = 0; n < keyCount; n++) {
      expected.set(n, "first");
      cold.put(name(n), "first");
      if (cold.store.pendingBytes > 100_000) {
        cold.checkpoint();
      }
    }
    cold.checkpoint();
  });

  it("keeps what has changed of a page that is evicted, within its budget", () => {
    change(2_000);
    expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes * 1.5);
    expectAll();
  });

  it("finds what is being written", () => {
    change(1_000);
    const { operations } = cold.store.checkpoint();
    expectAll();
    cold.engine.write(operations, 0, true);
    cold.store.checkpointDone();
    expectAll();
  });

  it("loads a page whose patch is written meanwhile", () => {
    change(1_000);
    let rounds = 0;
    for (let n = 0; n < keyCount; n += 20) {
      try {
        cold.store.meta(utf8(name(n)));
      } catch (error) {
        const { keys } = error as MissingRecords;
        const records = keys.map((key) => ({ key, value: cold.engine.get(key) }));
        cold.store.writeBack();
        cold.checkpoint();
        cold.store.load(records);
        rounds += cold.loadsOf(() => cold.store.meta(utf8(name(n)))).rounds;
      }
    }
    expect(rounds).toBe(0);
    expectAll();
  });

  it("keeps pages that were just loaded until they are used", () => {
    const fixed = new SeededRng(5);
    const find = (each: string): number => {
      const { page } = cold.loadsOf(() => cold.store.meta(utf8(each)));
      cold.store.trim();
      return page;
    };
    let loads = 0;
    let repeated = 0;
    for (let round = 0; round < 30; round++) {
      const names = Array.from({ length: 15 }, () => name(fixed.below(keyCount)));
      names.forEach((each) => (loads += find(each)));
      names.forEach((each) => (repeated += find(each)));
    }
    expect(loads).toBeGreaterThan(100);
    expect(repeated / loads).toBeLessThan(0.01);
  });

  it("writes what has changed of a page, not all of it", () => {
    let bytes = 0;
    const puts = 3_000;
    for (let i = 0; i < puts; i += 100) {
      change(100);
      if (cold.store.pendingBytes > 20_000) {
        const { operations } = cold.store.checkpoint();
        cold.engine.write(operations, 0, true);
        cold.store.checkpointDone();
        for (const operation of operations) {
          const isBlock = parseRecordKey(operation.key).kind === "block";
          bytes += operation.kind === "put" && !isBlock ? operation.value.length : 0;
        }
      }
    }
    // A page has some 5,000 bytes.
    expect(bytes / puts).toBeLessThan(1_000);
    expectAll();
  });

  it("writes pages apart from the engine's rows as long as many are read", () => {
    const placesOfPages = (): Set<boolean | undefined> => {
      const { operations } = cold.store.checkpoint();
      cold.engine.write(operations, 0, true);
      cold.store.checkpointDone();
      const written = operations.flatMap((each) => (each.kind === "put" ? [each] : []));
      const pages = written.filter(({ key }) =>
        ["page", "patch"].includes(parseRecordKey(key).kind),
      );
      return new Set(pages.map(({ isApart }) => isApart));
    };
    cold.checkpoint();
    change(2_000);
    cold.store.writeBack();
    expect(placesOfPages()).toEqual(new Set([true]));
    // One page, which is in memory after its first change.
    Array.from({ length: 50 }, (_, at) => cold.put(name(7), `${at}`));
    expected.set(7, "49");
    cold.store.writeBack();
    expect(placesOfPages()).toEqual(new Set([false]));
  });

  it("has all of it after a restart", () => {
    change(2_000);
    cold.checkpoint();
    cold.reopen();
    expectAll();
    change(500);
    expectAll();
  });
});
