// The steps of etcd's concurrency recipes, run on the server for the Lock and Election services.
// They use the same keys as etcd's clients, so clients that run the recipe themselves and clients
// that call the service wait for one another.
//
// Each contender puts "<name>/<its lease in hex>" once; the oldest key under the name holds the
// lock. A waiting contender watches only its predecessor's key, so each release wakes one
// contender. Unlike in etcd, keys of nested names, "<name>/other/<lease>", are ignored.

import {
  type Caller,
  concatBytes,
  contenderId,
  contenderSearchLimits,
  grpcStatus,
  isContenderKey,
  QuorateError,
  type Revision,
  system,
  toRevision,
  utf8,
} from "../../../base/index.ts";
import { type CallContext, RpcError } from "../../../net/http2/index.ts";
import type {
  CommandKind,
  CommandResult,
  StateReader,
  TxnOpResult,
  TxnResult,
  WatchEvent,
  WatchOptions,
} from "../../../node/handle.ts";
import { expectKind, succeeded } from "../../../admission/index.ts";
import {
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  KeyValue,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RangeRequestSortOrder as SortOrder,
  RangeRequestSortTarget as SortTarget,
  type RequestOp,
  TxnRequest,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { randomLeaseId } from "../kv/lease.ts";
import { leaseCostBytes, txnCost } from "../kv/quota-cost.ts";
import { rangeQuery } from "../kv/range-query.ts";
import { checkKeyLength } from "../kv/validate.ts";

/** Granted when the client brings no lease; nobody keeps it alive. */
const sessionTtlSeconds = 60;
const slash = 0x2f;

/** etcd's services act as clients of their own server, and a client's error is Unknown to gRPC. */
export function recipeError(error: unknown): unknown {
  return error instanceof QuorateError ? new RpcError(grpcStatus.unknown, error.message) : error;
}

export function unknownError(message: string): RpcError {
  return new RpcError(grpcStatus.unknown, message);
}

/** Aborts when the client of `call` goes. */
export function cancelSignal(call: CallContext): AbortSignal {
  const controller = new AbortController();
  call.onCancel(() => controller.abort(cancelled()));
  return controller.signal;
}

/** A pair found, and the revision of the store when it was. */
export interface Found {
  readonly pair: KeyValue | undefined;
  readonly revision: Revision;
}

export class Recipes {
  readonly #api: ApiContext;
  readonly #caller: () => Caller;

  /** `call` is whom all steps are taken for: each needs what it would need by itself. */
  constructor(api: ApiContext, call: CallContext) {
    this.#api = api;
    this.#caller = api.streamCallerOf(call);
  }

  #propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult> {
    return this.#step(async (caller) =>
      succeeded(await this.#api.handle.propose(kind, encoded, caller)),
    );
  }

  /**
   * Retries if users or roles have changed meanwhile. The client cannot: it would lose its
   * position, or leave a key behind that holds up all others.
   */
  async #step<T>(take: (caller: Caller) => T | Promise<T>): Promise<T> {
    const caller = this.#caller();
    try {
      return await take(caller);
    } catch (error) {
      const isOld = error instanceof QuorateError && error.code === "authOldRevision";
      if (isOld && this.#caller().authRevision > caller.authRevision) {
        return this.#step(take);
      }
      throw error;
    }
  }

  /** The lease as the client gave it, or a new one. */
  async session(lease: bigint): Promise<bigint> {
    if (lease !== 0n) {
      return lease;
    }
    this.#api.admission.quota.check(leaseCostBytes);
    const request = LeaseGrantRequest.encode({
      ttl: sessionTtlSeconds,
      id: randomLeaseId(this.#api),
    });
    const result = await this.#propose("leaseGrant", request);
    return expectKind(result, "leaseGrant").id;
  }

  async txn(partial: Partial<TxnRequest>): Promise<TxnResult> {
    const request = TxnRequest.create(partial);
    this.#api.admission.quota.check(txnCost(request));
    return expectKind(await this.#propose("txn", TxnRequest.encode(request)), "txn");
  }

  /** For cleaning up after a call, whose caller may have lost its permissions. */
  async txnAsSystem(partial: Partial<TxnRequest>): Promise<void> {
    const encoded = TxnRequest.encode(TxnRequest.create(partial));
    succeeded(await this.#api.handle.propose("txn", encoded, system));
  }

  /** Deletes one key; resolves with the revision after it. */
  async delete(key: Uint8Array): Promise<Revision> {
    const encoded = DeleteRangeRequest.encode(DeleteRangeRequest.create({ key }));
    const result = await this.#propose("deleteRange", encoded);
    return expectKind(result, "deleteRange").revision;
  }

  /** The first pair of a range, linearizably. */
  async first(request: Partial<RangeRequest>): Promise<Found> {
    const query = rangeQuery(RangeRequest.create({ ...request, limit: 1 }));
    return await this.#step((caller) =>
      this.#api.handle.read(caller, true, ({ store }) => {
        const stored = store.range(query).kvs[0];
        const pair = stored === undefined ? undefined : KeyValue.decode(stored.message);
        return { pair, revision: store.revision };
      }),
    );
  }

  /** The first contender of a range that begins at a name's prefix, linearizably. */
  #firstContender(request: ContenderRange): Promise<Found> {
    return this.#step((caller) =>
      this.#api.handle.read(caller, true, ({ store }) => ({
        pair: firstContender(store, request),
        revision: store.revision,
      })),
    );
  }

  /** The oldest contender under a prefix: the holder. */
  oldest(prefix: Uint8Array): Promise<Found> {
    return this.#firstContender(oldestOf(prefix));
  }

  /** Whether the key that was created at a revision never waited, as far as history goes back. */
  async wasAlwaysOldest(prefix: Uint8Array, createRevision: number): Promise<boolean> {
    const { handle } = this.#api;
    return await this.#step((caller) =>
      handle.read(caller, false, ({ store }) => {
        const revision = Math.max(createRevision, handle.status().compactedRevision);
        const older = { ...prefixRange(prefix), maxCreateRevision: createRevision - 1, revision };
        return firstContender(store, older) === undefined;
      }),
    );
  }

  /** Waits until no contender under the prefix is as old as `createRevisionMax` or older. */
  async waitForOlder(
    prefix: Uint8Array,
    createRevisionMax: number,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      const { pair, revision } = await this.#firstContender({
        ...prefixRange(prefix),
        sortTarget: SortTarget.CREATE,
        sortOrder: SortOrder.DESCEND,
        maxCreateRevision: createRevisionMax,
      });
      if (pair === undefined) {
        return;
      }
      await this.watch({ key: pair.key }, revision, signal, (events) =>
        events.some(({ event }) => event.kind === "delete") ? true : undefined,
      );
    }
  }

  /**
   * Watches a range for what comes after `revision` until `onEvents` returns something; resolves
   * with that, or with undefined when history was compacted and the caller must look again.
   * Rejects when the signal aborts.
   */
  async watch<T>(
    range: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array },
    revision: Revision,
    signal: AbortSignal,
    onEvents: (events: readonly WatchEvent[], revision: Revision) => T | undefined,
  ): Promise<T | undefined> {
    if (signal.aborted) {
      throw cancelled();
    }
    const options = watchAfter(range, revision);
    const caller = this.#caller();
    let stop = (): void => {};
    try {
      return await new Promise<T | undefined>((resolve, reject) => {
        const onAbort = (): void => reject(cancelled());
        const stream = this.#api.handle.openWatchStream({
          writable: true,
          callerNow: this.#caller,
          notify: (notice) => {
            if (notice.kind === "events") {
              const value = onEvents(notice.events, notice.revision);
              if (value !== undefined) {
                resolve(value);
              }
            } else if (notice.kind === "refused") {
              reject(unknownError(notice.reason));
            } else if (notice.kind === "denied") {
              reject(new QuorateError(notice.code));
            } else if (notice.kind === "compacted") {
              resolve(undefined);
            }
          },
        });
        signal.addEventListener("abort", onAbort);
        stop = () => {
          signal.removeEventListener("abort", onAbort);
          stream.close();
        };
        stream.create(caller, options);
      });
    } finally {
      stop();
    }
  }
}

type ContenderRange = Partial<RangeRequest> & Pick<RangeRequest, "key">;

function firstContender(
  store: StateReader["store"],
  request: ContenderRange,
): KeyValue | undefined {
  for (const limit of contenderSearchLimits) {
    const { kvs, more } = store.range(rangeQuery(RangeRequest.create({ ...request, limit })));
    const pair = kvs
      .values()
      .map(({ message }) => KeyValue.decode(message))
      .find(({ key }) => isContenderKey(key, request.key));
    if (pair !== undefined || !more) {
      return pair;
    }
  }
  return undefined;
}

function cancelled(): RpcError {
  return new RpcError(grpcStatus.cancelled, "context canceled");
}

function watchAfter(
  range: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array },
  revision: Revision,
): WatchOptions {
  return {
    key: range.key,
    rangeEnd: range.rangeEnd ?? new Uint8Array(0),
    watchId: 0n,
    startRevision: toRevision(revision + 1),
    previous: false,
    progressNotify: false,
    noPut: false,
    noDelete: false,
    fragment: false,
  };
}

export function prefixOf(name: Uint8Array): Uint8Array {
  return concatBytes([name, new Uint8Array([slash])]);
}

export function contenderKey(prefix: Uint8Array, lease: bigint): Uint8Array {
  return concatBytes([prefix, utf8(contenderId(lease))]);
}

/** All keys under a prefix that ends in "/". */
export function prefixRange(prefix: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  const rangeEnd = new Uint8Array(prefix);
  rangeEnd[prefix.length - 1] = slash + 1;
  return { key: prefix, rangeEnd };
}

export function oldestOf(prefix: Uint8Array): ContenderRange {
  return {
    ...prefixRange(prefix),
    sortTarget: SortTarget.CREATE,
    sortOrder: SortOrder.ASCEND,
    limit: 1,
  };
}

export function getOp(request: Partial<RangeRequest>): RequestOp {
  return { request: { kind: "requestRange", value: RangeRequest.create(request) } };
}

export function putOp(request: Partial<PutRequest>): RequestOp {
  const value = PutRequest.create(request);
  checkKeyLength(value.key);
  return { request: { kind: "requestPut", value } };
}

export function deleteOp(key: Uint8Array): RequestOp {
  return { request: { kind: "requestDeleteRange", value: DeleteRangeRequest.create({ key }) } };
}

/** Holds when the key was created at that revision; 0 = when there is no such key. */
export function createdAt(key: Uint8Array, revision: number): Compare {
  return Compare.create({
    target: CompareTarget.CREATE,
    key,
    targetUnion: { kind: "createRevision", value: revision },
  });
}

/** The first pair that a range inside a txn gave. */
export function pairOf(result: TxnOpResult | undefined): KeyValue | undefined {
  const stored = result?.kind === "range" ? result.range.kvs[0] : undefined;
  return stored === undefined ? undefined : KeyValue.decode(stored.message);
}
