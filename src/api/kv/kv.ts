// etcdserverpb.KV.
//
// Put, Range and DeleteRange are the hot path. A request is decoded once for validation, and the
// client's own bytes go into the log. Replies contain stored key-value pairs as they lie in
// memory. A read that needs no waiting is answered without creating a promise.

import { type Caller, type Clock, type Counter, exponentialBuckets } from "../../base/index.ts";
import { type Histogram, QuorateError } from "../../base/index.ts";
import type { CallContext, ReplyBytes, Service, UnaryHandler } from "../../grpc/index.ts";
import type { CommandResult, KeyReader, RangeQuery } from "../../node/handle.ts";
import { expectKind, type QuotaGate, succeeded } from "../../requests/index.ts";
import {
  CompactionRequest,
  DeleteRangeRequest,
  hasTimedPut,
  isTimedPut,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { isOvertaken, isUnfinished, readOn, readSelected } from "../range/large-range.ts";
import { putCost, txnCost } from "./quota-cost.ts";
import { rangeQuery } from "./range-query.ts";
import { checkDeleteResult, checkTxnResult } from "./result-size.ts";
import { isLargeSelection } from "../range/range-selection.ts";
import { rangeStream } from "../range/range-stream.ts";
import { deleteRangeReply, rangeReply, txnReply } from "./replies.ts";
import { TimedPuts } from "./timed-puts.ts";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxn,
  isReadOnly,
  isSerializable,
} from "./validate.ts";

/** So often a large range begins anew because compaction has overtaken it. */
const overtakenMax = 3;

export function kvService(api: ApiContext): Service {
  const kv = new Kv(api);
  const range: UnaryHandler = (request, call) => kv.range(request, call);
  return {
    name: "etcdserverpb.KV",
    methods: {
      Range: { kind: "unary", handle: range, repeat: range },
      RangeStream: { kind: "stream", handle: (call) => rangeStream(api, call, range) },
      Put: { kind: "unary", handle: (request, call) => kv.put(request, call) },
      DeleteRange: { kind: "unary", handle: (request, call) => kv.deleteRange(request, call) },
      Txn: { kind: "unary", handle: (request, call) => kv.txn(request, call) },
      Compact: { kind: "unary", handle: (request, call) => kv.compact(request, call) },
    },
  };
}

class Kv {
  readonly #api: ApiContext;
  readonly #quota: QuotaGate;
  readonly #timed: TimedPuts;
  readonly #clock: Clock;
  readonly #ranges: Counter;
  readonly #rangeSeconds: Histogram;
  readonly #refusedSeconds: Histogram;

  constructor(api: ApiContext) {
    this.#api = api;
    this.#quota = api.requests.quota;
    this.#timed = new TimedPuts(api);
    this.#clock = api.clock;
    const seconds = api.options.metrics.histogramFamily(
      "etcd_server_range_duration_seconds",
      "The latency distributions of evaluating a range, without the wait for its turn.",
      ["success"],
      exponentialBuckets(0.0001, 2, 20),
    );
    this.#rangeSeconds = seconds.with("true");
    this.#refusedSeconds = seconds.with("false");
    this.#ranges = api.options.metrics.counter(
      "etcd_mvcc_range_total",
      "Ranges asked of this member.",
    );
  }

  range(bytes: Uint8Array, call: CallContext): ReplyBytes | Promise<ReplyBytes> {
    const request = RangeRequest.decode(bytes);
    checkRange(request);
    this.#ranges.inc();
    const caller = this.#api.callerOf(call);
    return this.#range(rangeQuery(request), !request.serializable, caller, call, overtakenMax);
  }

  #range(
    query: RangeQuery,
    linearizable: boolean,
    caller: Caller,
    call: CallContext,
    triesLeft: number,
  ): ReplyBytes | Promise<ReplyBytes> {
    const api = this.#api;
    const answer = api.handle.read<ReplyBytes | Promise<ReplyBytes>>(
      caller,
      linearizable,
      ({ store }) => {
        const startedMs = this.#clock.monotonicMs();
        try {
          const isSelected = isLargeSelection(store, query);
          const result = store.range(isSelected ? { ...query, countOnly: true } : query);
          this.#rangeSeconds.observe((this.#clock.monotonicMs() - startedMs) / 1000);
          const { revision } = store;
          if (!isSelected && !isUnfinished(result)) {
            return rangeReply(api.headerField(revision), result);
          }
          const at = query.revision === 0 ? revision : query.revision;
          const { count, countedTo } = result;
          const range = { api, call, caller, query, at, revision, count, countedTo };
          const reply = isSelected ? readSelected(range) : readOn(range, result);
          return reply.catch((error: unknown) => {
            // The latest pairs were asked for, whatever their revision: those of now do as well.
            if (query.revision === 0 && isOvertaken(error) && triesLeft > 0) {
              return this.#range(query, linearizable, caller, call, triesLeft - 1);
            }
            throw error;
          });
        } catch (error) {
          // Records that are missing are loaded, and the range is evaluated again.
          if (error instanceof QuorateError) {
            this.#refusedSeconds.observe((this.#clock.monotonicMs() - startedMs) / 1000);
          }
          throw error;
        }
      },
    );
    // A promise inside a promise is one promise.
    return answer as ReplyBytes | Promise<ReplyBytes>;
  }

  put(bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const request = PutRequest.decode(bytes);
    this.#quota.check(putCost(request));
    checkPut(request);
    const caller = this.#api.callerOf(call);
    const proposed = isTimedPut(request)
      ? this.#timed.put(request, caller)
      : this.#api.handle.propose("put", bytes, caller);
    return proposed.then(this.#putReply);
  }

  readonly #putReply = (result: CommandResult): ReplyBytes => {
    const { revision, previous } = expectKind(result, "put");
    const header = this.#api.headerField(revision);
    return previous === undefined ? header : [header, previous.field];
  };

  async deleteRange(bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const request = DeleteRangeRequest.decode(bytes);
    checkDeleteRange(request);
    const { handle } = this.#api;
    const caller = this.#api.callerOf(call);
    if (request.prevKv && request.rangeEnd.length > 0) {
      await this.#checkSize(caller, (store) => checkDeleteResult(store, request));
    }
    const result = await handle.propose("deleteRange", bytes, caller);
    const { revision, deleted, previous } = expectKind(result, "deleteRange");
    return deleteRangeReply(this.#api.headerField(revision), deleted, previous);
  }

  txn(bytes: Uint8Array, call: CallContext): ReplyBytes | Promise<ReplyBytes> {
    const request = TxnRequest.decode(bytes);
    this.#quota.check(txnCost(request));
    const returnsMany = checkTxn(request, this.#api.options.txnOpsMax);
    return returnsMany ? this.#sizedTxn(request, bytes, call) : this.#anyTxn(request, bytes, call);
  }

  async #sizedTxn(request: TxnRequest, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    await this.#checkSize(this.#api.callerOf(call), (store) => checkTxnResult(store, request));
    return this.#anyTxn(request, bytes, call);
  }

  /**
   * Checks how much a request returns, reading as its caller. This member may not know the caller's
   * newest rights yet, so a refusal counts only if a linearizable read confirms it.
   */
  async #checkSize(caller: Caller, check: (store: KeyReader) => void): Promise<void> {
    const { handle } = this.#api;
    try {
      await handle.read<void>(caller, false, ({ store }) => check(store));
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        throw error;
      }
      await handle.read<void>(caller, true, ({ store }) => check(store));
    }
  }

  #anyTxn(
    request: TxnRequest,
    bytes: Uint8Array,
    call: CallContext,
  ): ReplyBytes | Promise<ReplyBytes> {
    if (isReadOnly(request)) {
      return this.#readTxn(bytes, !isSerializable(request), this.#api.callerOf(call));
    }
    const caller = this.#api.callerOf(call);
    const proposed = hasTimedPut(request)
      ? this.#timed.txn(request, caller)
      : this.#api.handle.propose("txn", bytes, caller);
    return proposed.then(this.#txnReply);
  }

  readonly #txnReply = (result: CommandResult): ReplyBytes => {
    const txn = expectKind(result, "txn");
    return txnReply(this.#api.headerField(txn.revision), txn);
  };

  #readTxn(
    bytes: Uint8Array,
    linearizable: boolean,
    caller: Caller,
  ): ReplyBytes | Promise<ReplyBytes> {
    const api = this.#api;
    return api.handle.read<ReplyBytes>(caller, linearizable, (state) => {
      const result = succeeded(state.readTxn(bytes));
      return txnReply(api.headerField(result.revision), result);
    });
  }

  async compact(bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const { physical } = CompactionRequest.decode(bytes);
    const { handle } = this.#api;
    const result = await handle.propose("compaction", bytes, this.#api.callerOf(call));
    const { revision } = expectKind(result, "compaction");
    if (physical) {
      await handle.compactionDone();
    }
    return this.#api.headerField(revision);
  }
}
