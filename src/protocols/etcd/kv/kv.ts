// etcdserverpb.KV.
//
// Put, Range and DeleteRange are the hot path. A request is decoded once for validation, and the
// client's own bytes go into the log. Replies contain stored key-value pairs as they lie in
// memory. A read that needs no waiting is answered without creating a promise.

import { type Caller, type Clock, type Counter, exponentialBuckets } from "../../../base/index.ts";
import { emptyBytes, type Histogram, QuorateError } from "../../../base/index.ts";
import type { CallContext, ReplyBytes, Service, UnaryHandler } from "../../../net/http2/index.ts";
import type {
  CommandResult,
  KeyReader,
  RangeQuery,
  StoredKeyValue,
  TxnOpResult,
} from "../../../node/handle.ts";
import { expectKind, type KeyQuota, succeeded } from "../../../admission/index.ts";
import {
  CompactionRequest,
  DeleteRangeRequest,
  hasTimedPut,
  isTimedPut,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../../wire/index.ts";
import { AuditedCall, deletedRanges, deletesRange, rangeText } from "../call/audited-calls.ts";
import type { ApiContext } from "../call/context.ts";
import { isOvertaken, isUnfinished, continueRange, readSelected } from "../range/large-range.ts";
import { largeWriteBytesMin, LargeWrites } from "./large-writes.ts";
import { allowRereading } from "./previous-pairs.ts";
import { putCost, txnCost } from "./quota-cost.ts";
import { rangeQuery } from "./range-query.ts";
import { checkDeleteResult, checkTxnResult } from "./result-size.ts";
import { isLargeSelection } from "../range/range-selection.ts";
import { rangeStreamHandler } from "../range/range-stream.ts";
import { deleteRangeReply, putReply, rangeReply, txnReply } from "./replies.ts";
import { TimedPuts } from "./timed-puts.ts";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxn,
  isReadOnly,
  isSerializable,
} from "./validate.ts";

/** How often a large range is restarted because compaction has overtaken it. */
const overtakenMax = 3;

export function kvService(api: ApiContext): Service {
  const kv = new Kv(api);
  const range: UnaryHandler = (request, call) => {
    call.allowRepeat?.(range, request);
    return kv.range(request, call);
  };
  return {
    name: "etcdserverpb.KV",
    methods: {
      Range: { kind: "unary", handle: range },
      RangeStream: { kind: "stream", handle: rangeStreamHandler(api, range) },
      Put: { kind: "unary", handle: (request, call) => kv.put(request, call) },
      DeleteRange: { kind: "unary", handle: (request, call) => kv.deleteRange(request, call) },
      Txn: { kind: "unary", handle: kv.txn },
      Compact: { kind: "unary", handle: (request, call) => kv.compact(request, call) },
    },
  };
}

class Kv {
  readonly #api: ApiContext;
  readonly #quota: KeyQuota;
  readonly #timed: TimedPuts;
  readonly #largeWrites: LargeWrites;
  readonly #clock: Clock;
  readonly #ranges: Counter;
  readonly #rangeSeconds: Histogram;
  readonly #refusedSeconds: Histogram;

  constructor(api: ApiContext) {
    this.#api = api;
    this.#quota = api.admission.quota;
    this.#timed = new TimedPuts(api);
    this.#largeWrites = new LargeWrites(api.clock, api.options.metrics);
    this.#clock = api.clock;
    const seconds = api.options.metrics.hotHistogramFamily(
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
          const reply = isSelected ? readSelected(range) : continueRange(range, result);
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
    return bytes.length < largeWriteBytesMin
      ? this.#put(bytes, call)
      : this.#largeWrites.run(this.#put, bytes, call);
  }

  readonly #put = (bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> => {
    const request = PutRequest.decode(bytes);
    this.#quota.check(putCost(request));
    checkPut(request);
    const caller = this.#api.callerOf(call);
    const proposed = isTimedPut(request)
      ? this.#timed.put(request, caller)
      : this.#api.handle.propose("put", bytes, caller);
    return request.prevKv
      ? this.#replyWithPrevious(proposed, request.key, caller, call)
      : proposed.then(this.#putReply);
  };

  async #replyWithPrevious(
    proposed: Promise<CommandResult>,
    key: Uint8Array,
    caller: Caller,
    call: CallContext,
  ): Promise<ReplyBytes> {
    const result = expectKind(await proposed, "put");
    if (result.previous !== undefined) {
      const write = { call, caller, key, rangeEnd: emptyBytes, revision: result.revision };
      allowRereading(this.#api, write, rereadPutReply);
    }
    return this.#putReply(result);
  }

  readonly #putReply = (result: CommandResult): ReplyBytes => {
    const { revision, previous } = expectKind(result, "put");
    return putReply(this.#api.headerField(revision), previous);
  };

  deleteRange(bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const request = DeleteRangeRequest.decode(bytes);
    const run = (): Promise<ReplyBytes> => this.#deleteRange(request, bytes, call);
    return request.rangeEnd.length === 0
      ? run()
      : new AuditedCall(this.#api, call).run(rangeText(request), run);
  }

  async #deleteRange(
    request: DeleteRangeRequest,
    bytes: Uint8Array,
    call: CallContext,
  ): Promise<ReplyBytes> {
    checkDeleteRange(request);
    const { handle } = this.#api;
    const caller = this.#api.callerOf(call);
    if (request.prevKv && request.rangeEnd.length > 0) {
      await this.#checkSize(caller, (store) => checkDeleteResult(store, request));
    }
    const result = await handle.propose("deleteRange", bytes, caller);
    const { revision, deleted, previous } = expectKind(result, "deleteRange");
    if (previous.length > 0) {
      const { key, rangeEnd } = request;
      allowRereading(this.#api, { call, caller, key, rangeEnd, revision }, rereadDeleteReply);
    }
    return deleteRangeReply(this.#api.headerField(revision), deleted, previous);
  }

  readonly txn: UnaryHandler = (bytes, call) => {
    const request = TxnRequest.decode(bytes);
    return bytes.length < largeWriteBytesMin || isReadOnly(request)
      ? this.#txn(request, bytes, call)
      : this.#largeWrites.run(this.#largeTxn(request), bytes, call);
  };

  /** One that must wait is decoded again: it would take several times its size meanwhile. */
  #largeTxn(request: TxnRequest): UnaryHandler {
    const kept = this.#largeWrites.hasCapacity ? request : undefined;
    return (bytes, call) => this.#txn(kept ?? TxnRequest.decode(bytes), bytes, call);
  }

  #txn(
    request: TxnRequest,
    bytes: Uint8Array,
    call: CallContext,
  ): ReplyBytes | Promise<ReplyBytes> {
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
   * newest permissions yet, so a refusal counts only if a linearizable read confirms it.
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
      call.allowRepeat?.(this.txn, bytes);
      return this.#readTxn(bytes, !isSerializable(request), this.#api.callerOf(call));
    }
    const caller = this.#api.callerOf(call);
    const proposed = hasTimedPut(request)
      ? this.#timed.txn(request, caller)
      : this.#api.handle.propose("txn", bytes, caller);
    if (deletesRange(request)) {
      void this.#auditTxn(request, proposed, new AuditedCall(this.#api, call));
    }
    return proposed.then((result) => {
      const txn = expectKind(result, "txn");
      if (hasOnlyRead(txn)) {
        call.allowRepeat?.(this.txn, bytes);
      }
      return txnReply(this.#api.headerField(txn.revision), txn);
    });
  }

  async #auditTxn(
    request: TxnRequest,
    proposed: Promise<CommandResult>,
    audited: AuditedCall,
  ): Promise<void> {
    try {
      const deleted = deletedRanges(request, expectKind(await proposed, "txn"));
      if (deleted.length > 0) {
        audited.record(deleted.map(rangeText).join(" "));
      }
    } catch (error) {
      audited.record(deletedRanges(request).map(rangeText).join(" "), error);
    }
  }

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
      await handle.maintenance.compactionDone();
    }
    return this.#api.headerField(revision);
  }
}

function hasOnlyRead(result: TxnOpResult): boolean {
  return result.kind === "txn" ? result.responses.every(hasOnlyRead) : result.kind === "range";
}

function rereadPutReply(header: Uint8Array, [previous]: readonly StoredKeyValue[]): ReplyBytes {
  return putReply(header, previous);
}

function rereadDeleteReply(header: Uint8Array, previous: readonly StoredKeyValue[]): ReplyBytes {
  return deleteRangeReply(header, previous.length, previous);
}
