// Bounds what the comparisons and ranges of one txn read together. Nested, there may be a hundred
// thousand of them, each over all keys, and members keep all results until the txn has ended.
//
// The estimate before the log (kv/result-size.ts) is stricter, but sees neither the txn's own
// puts nor old revisions. Here members must count alike, so only requests and results are used:
// how far the store had to look depends on what it has in memory.

import { hasFilter, totalLength } from "../../base/index.ts";
import type { KeyRange, RangeQuery, RangeResult, StoreReader } from "../mvcc/contract.ts";
import { type Compare, RangeRequest, toRangeQuery } from "../../wire/index.ts";
import { holds } from "./compare.ts";

/**
 * Some seconds.
 * @limit etcd: What a transaction's comparisons and ranges read. `too many operations in txn
 * request`.
 */
const readBytesMax = 512 * 1024 * 1024;
/** What a pair counts for beside its bytes. */
const returnedPairBytes = 64;
/** And a key that is only compared, filtered or sorted. */
const scannedKeyBytes = 16;

export class TxnReads {
  #bytesLeft: number;

  constructor(isBounded = true) {
    this.#bytesLeft = isBounded ? readBytesMax : Number.POSITIVE_INFINITY;
  }

  /** No further read may begin. So a single one is never too long. */
  get areUsedUp(): boolean {
    return this.#bytesLeft <= 0;
  }

  holds(reader: StoreReader, compare: Compare): boolean {
    this.#bytesLeft -= countNow(reader, compare) * scannedKeyBytes;
    return holds(reader, compare);
  }

  range(reader: StoreReader, request: RangeRequest): RangeResult {
    const query = toRangeQuery(request);
    const result = reader.range(query);
    this.#bytesLeft -= query.countOnly ? 0 : costOf(query, result);
    if (query.revision !== 0) {
      // To count them, all keys that may have come or gone since are looked at.
      this.#bytesLeft -= Math.max(countNow(reader, query), result.count) * scannedKeyBytes;
    }
    return result;
  }
}

/** A single key is not looked up. */
function countNow(reader: StoreReader, { key, rangeEnd }: KeyRange): number {
  return rangeEnd.length === 0
    ? 0
    : reader.range(toRangeQuery(RangeRequest.create({ key, rangeEnd, countOnly: true }))).count;
}

function costOf(query: RangeQuery, result: RangeResult): number {
  const { count, fields } = result;
  const isScan = hasFilter(query) || (query.sortTarget !== "key" && query.sortOrder !== "none");
  // Where there are `fields`, asking for `kvs` would make an object for each pair.
  const pairCount = isScan ? result.kvs.length : Math.min(count, query.limit || count);
  const pairBytes = totalLength(fields ?? result.kvs.map(({ field }) => field));
  return pairBytes + pairCount * returnedPairBytes + (isScan ? count * scannedKeyBytes : 0);
}
