// Refuses transactions and deletes that would return very much. Every member that applies such a
// command builds its whole result in one step.
//
// The size is estimated from the current data before the command enters the log, since all members
// must decide alike when it is applied. Transactions that only read are checked in the same way.

import { grpcStatus } from "../../../base/index.ts";
import { RpcError } from "../../../net/http2/index.ts";
import type { KeyReader } from "../../../node/handle.ts";
import { type DeleteRangeRequest, RangeRequest } from "../../../wire/index.ts";
import type { RequestOp, TxnRequest } from "../../../wire/index.ts";
import { rangeQuery } from "./range-query.ts";

/** @limit etcd: Pairs that a transaction or deletion returns. `RESOURCE_EXHAUSTED`. */
const resultBytesMax = 64 * 1024 * 1024;
/** What a pair takes at least, bytes. */
const pairBytesMin = 64;
const valueTarget = 4;

/** Throws when either branch of `request` would return too much. */
export function checkTxnResult(store: KeyReader, request: TxnRequest): void {
  new ResultSize(store).addOperations(request.success);
  new ResultSize(store).addOperations(request.failure);
}

/** Throws when the pairs that `request` deletes and returns are too large together. */
export function checkDeleteResult(store: KeyReader, request: DeleteRangeRequest): void {
  new ResultSize(store).addDelete(request);
}

/** Sums up what operations return. Single keys are left to apply/txn-reads.ts. */
class ResultSize {
  readonly #store: KeyReader;
  #bytes = 0;

  constructor(store: KeyReader) {
    this.#store = store;
  }

  addOperations(operations: readonly RequestOp[]): void {
    for (const { request } of operations) {
      if (request?.kind === "requestRange") {
        this.#addRange(request.value);
      } else if (request?.kind === "requestDeleteRange") {
        this.addDelete(request.value);
      } else if (request?.kind === "requestTxn") {
        const { success, failure } = request.value;
        this.addOperations(success);
        this.addOperations(failure);
      }
    }
  }

  addDelete({ key, rangeEnd, prevKv }: DeleteRangeRequest): void {
    if (prevKv) {
      this.#addRange(RangeRequest.create({ key, rangeEnd }));
    }
  }

  #addRange(request: RangeRequest): void {
    if (request.countOnly || request.rangeEnd.length === 0) {
      return;
    }
    const all = { ...rangeQuery(request), revision: 0, countOnly: true } as const;
    const { count } = this.#store.range(all);
    // To sort by value, all of them are read.
    const isLimited = request.limit > 0 && request.sortTarget !== valueTarget;
    const keys = isLimited ? Math.min(request.limit, count) : count;
    const leastBytes = keys * pairBytesMin;
    const leftBytes = resultBytesMax - this.#bytes;
    this.#bytes +=
      request.keysOnly || leastBytes > leftBytes
        ? leastBytes
        : this.#store.rangeSizeBytes(request, keys, leftBytes);
    if (this.#bytes > resultBytesMax) {
      throw new RpcError(
        grpcStatus.resourceExhausted,
        `etcdserver: too much to return from one request, ${resultBytesMax} bytes at most; ` +
          "read ranges outside of transactions, delete without prev_kv",
      );
    }
  }
}
