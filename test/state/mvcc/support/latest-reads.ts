// Compares queries of a store's latest values with the model: by key, by rank, in both directions.

import { strict as assert } from "node:assert";
import { expect } from "vitest";
import {
  bytesToHex as hex,
  compareBytes,
  emptyBytes,
  readU64,
} from "../../../../src/base/index.ts";
import type { LeaseId, Revision, SeededRng } from "../../../../src/base/index.ts";
import type { StoreReader } from "../../../../src/state/mvcc/contract.ts";
import type { Presence, SearchQuery, DataReader } from "../../../../src/state/records/contract.ts";
import { numberMark } from "../../../../src/state/records/index.ts";
import { plainQuery } from "./cold-store.ts";
import type { Model, ModelEvent } from "../model.ts";

export function pairsAt(
  model: Model,
  revision: number,
  key: Uint8Array,
  rangeEnd: Uint8Array,
): readonly ModelEvent[] {
  return model.range({ ...plainQuery, key, rangeEnd, revision: revision as Revision }).pairs;
}

/** `attempt` runs its argument until nothing is missing. Returns what `presence` has told. */
export function readLatest(
  store: DataReader,
  model: Model,
  bounds: readonly [Uint8Array, Uint8Array],
  chance: SeededRng,
  attempt: <T>(work: () => T) => T,
  revision: number = model.revision,
): Presence {
  const [start, end] = bounds.toSorted(compareBytes) as [Uint8Array, Uint8Array];
  const isEmpty = compareBytes(start, end) === 0;
  const pairs = isEmpty ? [] : pairsAt(model, revision, start, end);
  const limit = 1 + chance.below(5);
  const isReverse = chance.below(2) === 0;
  const rank = chance.below(pairs.length + 1);
  const rows = attempt(() => {
    const readAhead =
      rank % 2 === 0 ? undefined : { bytesLeft: 20 * rank, noteError: () => undefined };
    const listed = store.rows(start, end, limit, isReverse, readAhead);
    return listed.map(({ key, value }) => [hex(key), hex(value)]);
  });
  const expected = (isReverse ? pairs.toReversed() : pairs).slice(0, limit);
  expect(rows).toEqual(expected.map(({ key, value }) => [hex(key), hex(value)]));
  const keys = attempt(() => store.keys(start, end, limit, isReverse));
  expect(keys.map(hex)).toEqual(expected.map(({ key }) => hex(key)));
  searchRows(store, { start, end, isReverse }, pairs, rank, attempt);
  const count = attempt(() => store.count(start, end));
  assert.equal(count, pairs.length);
  const at = attempt(() => store.keyAt(start, end, rank));
  assert.equal(at && hex(at), pairs[rank] && hex(pairs[rank].key));
  const value = attempt(() => store.value(start));
  const [pair] = pairsAt(model, revision, start, emptyBytes);
  assert.equal(value && hex(value), pair && hex(pair.value));
  const presence = attempt(() => store.presence(start));
  if (typeof presence === "number") {
    assert.equal(value?.[0], numberMark);
    assert.equal(presence, readU64(value, 1));
  } else {
    assert.deepEqual(presence, value?.[0] === 0 ? "zero" : value);
  }
  return presence;
}

/** Several times, since the first ones leave hashes. `draw` chooses the value and the bounds. */
function searchRows(
  store: DataReader,
  range: Pick<SearchQuery, "start" | "end" | "isReverse">,
  pairs: readonly ModelEvent[],
  draw: number,
  attempt: <T>(work: () => T) => T,
): void {
  const query: SearchQuery = {
    ...range,
    value: pairs[draw]?.value ?? emptyBytes,
    limit: draw % 3 === 0 ? draw : Number.MAX_SAFE_INTEGER,
    matchesMax: 1 + (draw % 4),
    bytesMax: draw % 5 === 0 ? 20 * draw : Number.POSITIVE_INFINITY,
    wantsKeys: true,
    stepRows: undefined,
  };
  const expected = { ranks: [] as number[], keys: [] as string[], rowCount: 0, valueBytes: 0 };
  const rows = (range.isReverse ? pairs.toReversed() : pairs).slice(0, query.limit);
  for (const { key, value } of rows) {
    if (compareBytes(value, query.value) === 0) {
      expected.ranks.push(expected.rowCount);
      expected.keys.push(hex(key));
    }
    expected.rowCount++;
    expected.valueBytes += value.length;
    if (expected.ranks.length === query.matchesMax || expected.valueBytes > query.bytesMax) {
      break;
    }
  }
  for (let round = 0; round < 3; round++) {
    const found = attempt(() => store.search(query));
    assert.deepEqual({ ...found, keys: found.keys.map(hex) }, { ...expected, pausedAt: undefined });
  }
}

/** The keys of a lease, and whether it has any between two others. */
export function readLease(
  store: StoreReader,
  model: Model,
  lease: LeaseId,
  [begin, end]: readonly [Uint8Array, Uint8Array],
  attempt: <T>(work: () => T) => T,
): void {
  const keys = attempt(() => store.leaseKeys(lease));
  expect(keys.map(hex)).toEqual(model.leaseKeys(lease).map(hex));
  const isFrom = keys.filter((key) => compareBytes(key, begin) >= 0);
  const isIn = isFrom.some((key) => compareBytes(key, end) < 0);
  const foundIn = attempt(() => store.hasLeaseKey(lease, begin, end));
  assert.equal(foundIn, isIn);
  const foundFrom = attempt(() => store.hasLeaseKey(lease, begin, undefined));
  assert.equal(foundFrom, isFrom.length > 0);
}
