// Ranges read in chunks, compared with the same ranges read at once.

import { describe, expect, it, vi } from "vitest";
import { RangeBudget, rangeLimits } from "../../../src/protocols/etcd/range/range-budget.ts";
import type { ApiContext } from "../../../src/protocols/etcd/call/context.ts";
import {
  type LargeRange,
  continueRange,
  readSelected,
} from "../../../src/protocols/etcd/range/large-range.ts";
import { PairCursor } from "../../../src/protocols/etcd/range/pair-keys.ts";
import {
  isLargeSelection,
  RangeSelection,
} from "../../../src/protocols/etcd/range/range-selection.ts";
import { rangeReply } from "../../../src/protocols/etcd/kv/replies.ts";
import { type Caller, nobody, type Revision, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { ReplyBytes } from "../../../src/net/http2/index.ts";
import type { RangeQuery, StateReader } from "../../../src/node/handle.ts";
import { KeyValue } from "../../../src/wire/index.ts";
import { ColdStore, everything, plainQuery } from "../../state/mvcc/support/cold-store.ts";
import { stored } from "./fake-store.ts";
import { FakeCall, joined } from "./harness.ts";
import { chosenSeed } from "../../support/seed.ts";

const seed = chosenSeed();
const header = utf8("header");

/** A store that keeps nothing in memory, whose keys come, change and go. */
function storeWithHistory(rng: SeededRng): ColdStore {
  const cold = new ColdStore({
    memoryBudgetBytes: 0,
    pageSizeBytesMax: 2_000,
    blockSizeBytesTarget: 2_000,
    groupPagesMax: 8,
    redoSizeBytesMax: 0,
  });
  for (let step = 0; step < 2_500; step++) {
    const key = `/keys/${rng.below(900)}`;
    if (rng.below(8) === 0) {
      cold.delete(key);
    } else {
      cold.put(key, new Uint8Array(rng.below(20)).fill(rng.below(3)));
    }
    if (step % 200 === 0) {
      cold.checkpoint();
    }
  }
  return cold;
}

/** An API over the store in which every piece is small. */
function apiOver(cold: ColdStore, pieceBytes: number): ApiContext {
  const range = (query: RangeQuery) =>
    cold.store.range({ ...query, sizeBytesMax: pieceBytes, countPagesMax: 3 });
  const { revision, compactedRevision } = cold.store;
  const state = {
    store: { range, revision, compactedRevision },
    auth: { checkRead: () => undefined },
  };
  const read = (
    _caller: Caller,
    _linearizable: boolean,
    work: (state: StateReader) => unknown,
  ): unknown => cold.attempt(() => work(state as unknown as StateReader));
  const rangeBudget = new RangeBudget(rangeLimits);
  const nextTimeSlice = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  return {
    handle: { read },
    rangeBudget,
    nextTimeSlice,
    headerField: () => header,
  } as unknown as ApiContext;
}

function drawPlain(rng: SeededRng, revision: number): RangeQuery {
  return {
    ...plainQuery,
    ...everything,
    revision: (rng.below(2) === 0 ? 1 + rng.below(revision) : 0) as Revision,
    limit: rng.below(3) === 0 ? 0 : 1 + rng.below(rng.below(2) === 0 ? 10 : 1_000),
    keysOnly: rng.below(3) === 0,
  };
}

function drawSelective(rng: SeededRng, revision: number): RangeQuery {
  const bound = (): number => (rng.below(5) === 0 ? rng.below(revision + 2) : 0);
  const targets = ["key", "version", "create", "mod", "value"] as const;
  const orders = ["none", "ascend", "descend"] as const;
  return {
    ...drawPlain(rng, revision),
    sortTarget: targets[rng.below(5)] ?? "key",
    sortOrder: orders[rng.below(3)] ?? "none",
    minModRevision: bound(),
    maxModRevision: bound(),
    minCreateRevision: bound(),
    maxCreateRevision: bound(),
  };
}

describe(`ranges read in pieces (SEED=${seed})`, () => {
  /** `query` as `read` answers it, beside the store's own answer in one go. */
  async function expectSame(
    cold: ColdStore,
    api: ApiContext,
    query: RangeQuery,
    read: (range: LargeRange) => Promise<ReplyBytes>,
  ): Promise<void> {
    const { revision } = cold.store;
    const whole = cold.attempt(() => cold.store.range(query));
    const bounded = { ...query, countOnly: true, countPagesMax: 3 };
    const { count, countedTo } = cold.attempt(() => cold.store.range(bounded));
    const call = new FakeCall("/etcdserverpb.KV/Range");
    const at = query.revision === 0 ? revision : query.revision;
    const range = { api, call, caller: nobody, query, at, revision, count, countedTo };
    const reply = joined(await read(range));
    const isSame = Buffer.compare(reply, joined(rangeReply(header, whole))) === 0;
    expect(isSame, JSON.stringify(query)).toBe(true);
    expect(api.rangeBudget.heldBytes).toBe(0);
  }

  it("answer byte for byte as in one go, in key order", async () => {
    const rng = new SeededRng(seed);
    const cold = storeWithHistory(rng);
    for (let round = 0; round < 60; round++) {
      const pieceBytes = 1 + rng.below(20_000);
      const query = { ...drawPlain(rng, cold.store.revision), countOnly: rng.below(4) === 0 };
      const first = cold.attempt(() => cold.store.range({ ...query, sizeBytesMax: pieceBytes }));
      await expectSame(cold, apiOver(cold, pieceBytes), query, (range) =>
        continueRange(range, first),
      );
    }
  });

  it("answer byte for byte as in one go, sorted and filtered", async () => {
    const rng = new SeededRng(seed);
    const cold = storeWithHistory(rng);
    for (let round = 0; round < 100; round++) {
      const query = drawSelective(rng, cold.store.revision);
      await expectSame(cold, apiOver(cold, 1 + rng.below(20_000)), query, readSelected);
    }
  });

  it("keep few values while they sort a very large range", async () => {
    const cold = new ColdStore();
    for (let n = 0; n < 30; n++) {
      cold.put(`k${n}`, new Uint8Array(1_000_000).fill(n));
    }
    const api = apiOver(cold, 1_000_000);
    const held: number[] = [];
    api.nextTimeSlice = async () => void held.push(api.rangeBudget.heldBytes);
    await expectSame(
      cold,
      api,
      { ...plainQuery, ...everything, sortOrder: "descend" },
      readSelected,
    );
    expect(Math.max(...held)).toBeLessThan(35_000_000);
  });

  it.each([false, true])(
    "load few large versions of the past at once; keys only: %s",
    (keysOnly) => {
      const cold = new ColdStore({ memoryBudgetBytes: 0 });
      const keys = Array.from({ length: 60 }, (_, at) => `k${at}`);
      keys.forEach((key) => cold.put(key, new Uint8Array(1_000_000)));
      const { revision } = cold.store;
      keys.forEach((key, at) => (at % 2 === 0 ? cold.delete(key) : cold.put(key, "")));
      cold.checkpoint();
      cold.reopen();
      const query = { ...plainQuery, ...everything, revision, keysOnly, sizeBytesMax: 1_000_000 };
      expect(cold.loadsOf(() => cold.store.range(query)).block).toBeLessThan(15);
      expect(cold.store.range(query)).toMatchObject({ count: 60, more: true, isCut: true });
      expect(isLargeSelection(cold.store, { ...query, sortOrder: "descend" })).toBe(true);
    },
  );

  it("look for the last keys of the past a few at a time", async () => {
    const cold = storeWithHistory(new SeededRng(seed));
    const range = vi.spyOn(cold.store, "range");
    for (const limit of [31, 32, 63, 64, 200, 5_000]) {
      const query = { ...plainQuery, ...everything, revision: 1_500 as Revision, limit };
      await expectSame(
        cold,
        apiOver(cold, 5_000),
        { ...query, sortOrder: "descend" },
        readSelected,
      );
    }
    const backwards = range.mock.calls.filter(([query]) => query.keysOnly && query.limit > 0);
    expect(Math.max(...backwards.map(([{ limit }]) => limit))).toBe(32);
  });

  it("keep little more of large values than is asked for", () => {
    const selection = new RangeSelection({
      ...plainQuery,
      ...everything,
      limit: 2,
      sortTarget: "value",
      sortOrder: "ascend",
    });
    let peakBytes = 0;
    for (let n = 0; n < 100; n++) {
      const value = new Uint8Array(200_000).fill(100 - n);
      const pair = new PairCursor(stored(KeyValue.create({ key: utf8(`k${n}`), value })).field);
      pair.next();
      selection.add(pair);
      peakBytes = Math.max(peakBytes, selection.sizeBytes);
    }
    expect(peakBytes).toBeLessThan(5_000_000);
    expect(selection.finish()).toHaveLength(2);
  });

  it("are those that look at many keys or at large pairs", () => {
    const cold = new ColdStore();
    const isLarge = (query: Partial<RangeQuery>): boolean =>
      isLargeSelection(cold.store, { ...plainQuery, ...everything, ...query });
    const newest = { sortTarget: "mod", sortOrder: "descend", limit: 1 } as const;
    for (let n = 0; n < 2_000; n++) {
      cold.put(`k${n}`, "");
    }
    expect(isLarge(newest)).toBe(false);
    expect(isLarge({ minModRevision: 7 })).toBe(false);
    cold.put("k0", new Uint8Array(5 * 1024 * 1024));
    expect(isLarge(newest)).toBe(true);
    expect(isLarge({ ...newest, key: utf8("k1") })).toBe(false);
    cold.put("k0", "");
    cold.put("another", "");
    expect(isLarge(newest)).toBe(true);
    expect(isLarge({ sortTarget: "value" })).toBe(true);
    expect(isLarge({ minModRevision: 7, limit: 1 })).toBe(true);
    expect(isLarge({ minModRevision: 7, countOnly: true })).toBe(false);
    expect(isLarge({ keysOnly: true })).toBe(false);
  });
});
