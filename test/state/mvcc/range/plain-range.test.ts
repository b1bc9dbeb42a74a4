// Chunked range reads and historical counts, compared with the same range read at once.

import { describe, expect, it } from "vitest";
import { noLease, SeededRng, utf8 } from "../../../../src/base/index.ts";
import type { Revision } from "../../../../src/base/index.ts";
import type { KeyRange, RangeQuery } from "../../../../src/state/mvcc/contract.ts";
import { ColdStore, everything, plainQuery } from "../support/cold-store.ts";
import { hex } from "../support/expect.ts";
import { chosenSeed } from "../../../support/seed.ts";

const seed = chosenSeed();

function name(n: number): string {
  return `/keys/${String(n).padStart(6, "0")}`;
}

/** Small pages and blocks; keys come, change and go over 600 revisions. */
function storeWithHistory(
  rng: SeededRng,
  memoryBudgetBytes = 0,
  pageSizeBytesMax = 600,
): ColdStore {
  const cold = new ColdStore({
    memoryBudgetBytes,
    pageSizeBytesMax,
    blockSizeBytesTarget: 600,
    groupPagesMax: 8,
    redoSizeBytesMax: 0,
  });
  for (let step = 0; step < 600; step++) {
    const key = name(rng.below(150));
    if (rng.below(5) === 0) {
      cold.delete(key);
    } else {
      cold.put(key, new Uint8Array(rng.below(120)).fill(step));
    }
    if (step % 40 === 0) {
      cold.checkpoint();
    }
  }
  return cold;
}

function ask(cold: ColdStore, query: Partial<RangeQuery>): ReturnType<ColdStore["store"]["range"]> {
  return cold.attempt(() => cold.store.range({ ...plainQuery, ...everything, ...query }));
}

describe(`plain ranges (SEED=${seed})`, () => {
  it("read in pieces are the range read whole, at every revision", () => {
    const rng = new SeededRng(seed);
    const cold = storeWithHistory(rng);
    for (let round = 0; round < 40; round++) {
      const at = rng.below(2) === 0 ? 0 : 1 + rng.below(cold.store.revision);
      const revision = at as Revision;
      const keysOnly = rng.below(3) === 0;
      const whole = ask(cold, { revision, keysOnly });
      const sizeBytesMax = 1 + rng.below(3_000);
      const pieces: string[] = [];
      for (let key: Uint8Array = everything.key; ;) {
        const piece = ask(cold, { key, revision, keysOnly, sizeBytesMax, uncounted: true });
        expect(piece.count).toBe(0);
        const bytes = piece.kvs.map(({ field }) => field.length);
        const allButLast = bytes.slice(0, -1).reduce((sum, length) => sum + length, 0);
        expect(allButLast).toBeLessThan(sizeBytesMax);
        pieces.push(...piece.kvs.map(({ field }) => hex(field)));
        if (!piece.more) {
          break;
        }
        // Field 1 of the last pair: its key, at most 127 bytes long.
        const last = piece.kvs.at(-1)?.message ?? new Uint8Array(2);
        key = Uint8Array.of(...last.subarray(2, 2 + (last[1] ?? 0)), 0);
      }
      expect(pieces).toEqual(whole.kvs.map(({ field }) => hex(field)));
      expect(whole.count).toBe(pieces.length);
      const limit = 1 + rng.below(150);
      const limited = ask(cold, { revision, keysOnly, limit, uncounted: true });
      expect(limited.kvs.map(({ field }) => hex(field))).toEqual(pieces.slice(0, limit));
      expect(limited.more).toBe(pieces.length > limit);
    }
  });

  it("are the same when asked for again and again, while keys come, change and go", () => {
    const rng = new SeededRng(seed);
    // Pages of 600 bytes have too few pairs, as a rule, to be worth joining.
    const cold = storeWithHistory(rng, 1024 * 1024, 1_200);
    let joined = 0;
    for (let round = 0; round < 400; round++) {
      if (rng.below(8) === 0) {
        const key = name(rng.below(150));
        if (rng.below(3) === 0) {
          cold.delete(key);
        } else {
          cold.put(key, new Uint8Array(rng.below(120)));
        }
      }
      const at = rng.below(3) === 0 ? cold.store.revision - rng.below(5) : 0;
      const revision = at as Revision;
      const [from, to] = [rng.below(150), rng.below(150)].sort((a, b) => a - b);
      const range = { key: utf8(name(from ?? 0)), rangeEnd: utf8(name((to ?? 0) + 1)), revision };
      // In this order pairs are looked up one by one.
      const pairs = ask(cold, { ...range, sortOrder: "descend" }).kvs.toReversed();
      const expected = pairs.map(({ field }) => hex(field));
      const { fields = [], kvs, more, count } = ask(cold, range);
      expect(kvs.map(({ field }) => hex(field))).toEqual(expected);
      expect(fields.map(hex).join("")).toBe(expected.join(""));
      expect([more, count]).toEqual([false, expected.length]);
      joined += fields.length < expected.length ? 1 : 0;
      const limit = 1 + rng.below(60);
      const sizeBytesMax = 1 + rng.below(4_000);
      const cut = ask(cold, { ...range, limit, sizeBytesMax });
      const got = cut.kvs.map(({ field }) => hex(field));
      expect(got).toEqual(expected.slice(0, got.length));
      expect(cut.more).toBe(got.length < expected.length);
      expect(cut.isCut).toBe(cut.more && got.length < limit);
    }
    expect(joined).toBeGreaterThan(100);
  });

  it("keep within the budget what they join", () => {
    const memoryBudgetBytes = 400_000;
    const cold = new ColdStore({ memoryBudgetBytes, redoSizeBytesMax: 0 });
    for (let n = 0; n < 5_000; n++) {
      cold.put(name((n * 1_003) % 5_000), new Uint8Array(200));
      if (n % 100 === 0) {
        cold.checkpoint();
      }
    }
    cold.checkpoint();
    const rangeOf = (n: number): Partial<RangeQuery> => ({
      key: utf8(name(n)),
      rangeEnd: utf8(name(n + 300)),
    });
    for (let n = 0; n < 5_000; n += 10) {
      ask(cold, rangeOf(n));
      cold.store.trim();
      expect(cold.store.memoryBytes).toBeLessThan(memoryBudgetBytes * 1.5);
    }
    const { fields, count } = ask(cold, rangeOf(4_700));
    expect(fields?.length).toBeLessThan(count / 2);
  });

  it("take nothing away that was loaded for another operation", () => {
    const cold = storeWithHistory(new SeededRng(seed));
    const work = (): void => {
      for (let times = 0; times < 4; times++) {
        cold.store.range({ ...plainQuery, ...everything });
      }
      cold.store.leaseKeys(noLease);
    };
    cold.attempt(work);
    expect(cold.loadsOf(work).rounds).toBe(0);
  });

  it("do not copy large values to join them", () => {
    const cold = new ColdStore();
    for (let n = 0; n < 20; n++) {
      cold.put(name(n), new Uint8Array(50_000));
    }
    for (let times = 0; times < 4; times++) {
      expect(ask(cold, {}).fields).toHaveLength(20);
    }
  });
});

describe("the size of a range", () => {
  it("is about that of its pairs, and reads none of them", () => {
    const cold = new ColdStore({ memoryBudgetBytes: 0, pageSizeBytesMax: 600 });
    for (let n = 0; n < 200; n++) {
      cold.put(name(n), new Uint8Array(1_000));
    }
    cold.delete(name(7));
    cold.checkpoint();
    cold.reopen();
    const sizeOf = (keysMax: number, bytesMax: number, range: KeyRange = everything): number =>
      cold.attempt(() => cold.store.rangeSizeBytes(range, keysMax, bytesMax));
    const all = sizeOf(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    expect(cold.loads.block).toBe(0);
    const pairs = ask(cold, {}).kvs.reduce((sum, { field }) => sum + field.length, 0);
    expect(all).toBeGreaterThan(pairs);
    expect(all).toBeLessThan(pairs * 1.1);
    expect(sizeOf(100, Number.POSITIVE_INFINITY)).toBeCloseTo((all * 100) / 199, -3);
    expect(sizeOf(Number.POSITIVE_INFINITY, 50_000)).toBeGreaterThan(50_000);
    expect(sizeOf(Number.POSITIVE_INFINITY, 50_000)).toBeLessThan(all);
    expect(sizeOf(10, 1, { key: utf8("b"), rangeEnd: utf8("a") })).toBe(0);
  });
});

describe("a count in the past", () => {
  it("is made in pieces, each of so many pages", () => {
    const rng = new SeededRng(seed);
    const cold = storeWithHistory(rng);
    let pieces = 0;
    for (let round = 0; round < 40; round++) {
      const revision = (1 + rng.below(cold.store.revision)) as Revision;
      const countPagesMax = 1 + rng.below(5);
      let key: Uint8Array | undefined = utf8(name(rng.below(150)));
      const whole = ask(cold, { key, revision, countOnly: true });
      expect(whole.countedTo).toBeUndefined();
      let count = 0;
      while (key !== undefined) {
        const piece = ask(cold, { key, revision, countOnly: true, countPagesMax });
        count += piece.count;
        key = piece.countedTo;
        pieces++;
      }
      expect(count).toBe(whole.count);
    }
    expect(pieces).toBeGreaterThan(80);
  });

  it("costs no page in which keys have only changed", () => {
    const cold = new ColdStore({
      memoryBudgetBytes: 0,
      pageSizeBytesMax: 600,
      blockSizeBytesTarget: 600,
      groupPagesMax: 8,
      redoSizeBytesMax: 0,
    });
    for (let n = 0; n < 1000; n++) {
      cold.put(name(n), utf8("first"));
    }
    const past = cold.store.revision;
    for (let n = 0; n < 1000; n++) {
      cold.put(name(n), utf8("second"));
    }
    cold.delete(name(500));
    for (let i = 0; i < 3; i++) {
      cold.checkpoint();
    }
    cold.reopen();
    const loads = cold.loadsOf(() =>
      cold.store.range({ ...plainQuery, ...everything, revision: past, countOnly: true }),
    );
    expect(ask(cold, { revision: past, countOnly: true }).count).toBe(1000);
    expect(ask(cold, { countOnly: true }).count).toBe(999);
    expect(loads.page).toBeLessThanOrEqual(4);
    expect(loads.block).toBe(0);
  });
});
