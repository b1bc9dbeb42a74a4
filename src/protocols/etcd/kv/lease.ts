// etcdserverpb.Lease. Grants and revocations go through the log. Renewals do not: the node asks
// the leader, which alone measures when leases expire.

import {
  type Caller,
  grpcStatus,
  type LeaseId,
  nobody,
  permit,
  type Revision,
  type Steps,
  toLeaseId,
} from "../../../base/index.ts";
import { type CallContext, type ReplyBytes, RpcError } from "../../../net/http2/index.ts";
import type { Service, StreamCall } from "../../../net/http2/index.ts";
import { expectKind } from "../../../admission/index.ts";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { toRpcError } from "../call/errors.ts";
import { yieldUnlessCancelled } from "../range/large-range.ts";
import { leaseCostBytes } from "./quota-cost.ts";

/** Renewals of one stream under way; beyond it the client is asked to wait. */
const renewalsMax = 256;
/**
 * Leases live in memory on every member. Clients need one each, or few.
 * @limit etcd: Leases in a cluster. `RESOURCE_EXHAUSTED`.
 */
const leasesMaxDefault = 500_000;
/** Leases of a list that are encoded, or checked, in one chunk. */
const leasesPerChunk = 4_096;
const positive63Bits = (1n << 63n) - 1n;

export function leaseService(api: ApiContext): Service {
  return {
    name: "etcdserverpb.Lease",
    methods: {
      LeaseGrant: { kind: "unary", handle: (bytes, call) => grant(api, bytes, call) },
      LeaseRevoke: { kind: "unary", handle: (bytes, call) => revoke(api, bytes, call) },
      LeaseKeepAlive: { kind: "stream", handle: (call) => new KeepAliveStream(api, call).start() },
      LeaseTimeToLive: { kind: "unary", handle: (bytes, call) => timeToLive(api, bytes, call) },
      LeaseLeases: { kind: "unary", handle: (bytes, call) => leases(api, bytes, call) },
    },
  };
}

/** A random positive int64, as etcd chooses when the client leaves the choice to it. */
export function randomLeaseId(api: ApiContext): LeaseId {
  for (;;) {
    const id = api.rng.next64() & positive63Bits;
    if (id !== 0n) {
      return toLeaseId(id);
    }
  }
}

/** The shortest lease, as in etcd: one and a half election timeouts, in whole seconds. */
export function leaseTtlSecondsMin(electionTimeoutMs: number): number {
  return Math.ceil((1.5 * electionTimeoutMs) / 1000);
}

async function grant(api: ApiContext, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
  const request = LeaseGrantRequest.decode(bytes);
  api.admission.quota.check(leaseCostBytes);
  await checkLeaseCount(api);
  // Raised here, not where it is applied: members may differ in this setting while it is changed.
  const ttl = Math.max(request.ttl, leaseTtlSecondsMin(api.options.electionTimeoutMs));
  const id = request.id === 0n ? randomLeaseId(api) : request.id;
  const body = LeaseGrantRequest.encode({ ttl, id });
  const proposed = api.handle.propose("leaseGrant", body, api.callerOf(call));
  const result = expectKind(await proposed, "leaseGrant");
  return LeaseGrantResponse.encode({
    header: api.headerMessage(result.revision),
    id: result.id,
    ttl: result.ttlSeconds,
    error: "",
  });
}

/** Before the proposal, not where a grant is applied: there every member must decide alike. */
export async function checkLeaseCount(api: ApiContext): Promise<void> {
  const leasesMax = api.options.leasesMax ?? leasesMaxDefault;
  const count = await api.handle.read<number>(nobody, false, ({ leaseCount }) => leaseCount);
  if (count >= leasesMax) {
    throw new RpcError(
      grpcStatus.resourceExhausted,
      `etcdserver: too many leases, ${leasesMax} at most`,
    );
  }
}

async function revoke(api: ApiContext, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
  const result = await api.handle.propose("leaseRevoke", bytes, api.callerOf(call));
  return api.headerField(expectKind(result, "leaseRevoke").revision);
}

async function timeToLive(
  api: ApiContext,
  bytes: Uint8Array,
  call: CallContext,
): Promise<ReplyBytes> {
  const { id, keys } = LeaseTimeToLiveRequest.decode(bytes);
  const lease = await api.handle.leases.timeToLive(api.callerOf(call), toLeaseId(id), keys);
  return LeaseTimeToLiveResponse.encode({
    header: api.currentHeader(),
    id,
    ttl: lease.ttlSeconds,
    grantedTtl: lease.grantedTtlSeconds,
    keys: lease.keys,
  });
}

interface LeaseListing {
  readonly revision: Revision;
  readonly isRoot: boolean;
  readonly sorting: Steps<BigUint64Array>;
}

/** Sorted and encoded in chunks: there may be half a million. */
async function leases(api: ApiContext, bytes: Uint8Array, call: CallContext): Promise<ReplyBytes> {
  LeaseLeasesRequest.decode(bytes);
  const caller = api.callerOf(call);
  const { revision, isRoot, sorting } = await api.handle.read<LeaseListing>(
    caller,
    false,
    (state) => {
      const isRoot = state.auth.checkRoot(caller) === undefined;
      permit(isRoot ? undefined : state.auth.checkLogin(caller));
      return { revision: state.store.revision, isRoot, sorting: state.allLeaseIds() };
    },
  );
  let step = sorting.next();
  while (step.done !== true) {
    await yieldUnlessCancelled({ api, call });
    step = sorting.next();
  }
  const parts = [api.headerField(revision)];
  for (let from = 0; from < step.value.length; from += leasesPerChunk) {
    const ids = [...step.value.subarray(from, from + leasesPerChunk)];
    if (from > 0) {
      await yieldUnlessCancelled({ api, call });
    }
    if (!isRoot) {
      await permitLeases(api, caller, ids);
    }
    parts.push(
      LeaseLeasesResponse.encode({ header: undefined, leases: ids.map((id) => ({ id })) }),
    );
  }
  return parts;
}

/** Refuses when the caller may not read a key of one of them. */
async function permitLeases(
  api: ApiContext,
  caller: Caller,
  ids: readonly bigint[],
): Promise<void> {
  await api.handle.read(caller, false, ({ store }) => {
    for (const id of ids) {
      store.leaseKeys(toLeaseId(id));
    }
  });
}

/**
 * One LeaseKeepAlive stream: answers in the order of the requests, each with the header of the
 * moment its request came, so that a revision in it is never ahead of the renewal. A lease that is
 * gone has TTL 0; any failure ends the stream.
 */
class KeepAliveStream {
  readonly #api: ApiContext;
  readonly #call: StreamCall;
  /** Answers in order; undefined while one is not there yet. */
  readonly #answers: (Uint8Array | undefined)[] = [];
  /** How many answers were sent, so that a position in the queue keeps its number. */
  #sent = 0;
  #halfClosed = false;
  #ended = false;
  #blocked = false;

  constructor(api: ApiContext, call: StreamCall) {
    this.#api = api;
    this.#call = call;
  }

  start(): void {
    this.#call.onMessage((bytes) => this.#renew(bytes));
    this.#call.onHalfClose(() => {
      this.#halfClosed = true;
      this.#flush();
    });
    this.#call.onDrain(() => {
      this.#blocked = false;
      this.#flush();
    });
    this.#call.onCancel(() => {
      this.#ended = true;
    });
  }

  #renew(bytes: Uint8Array): void {
    if (this.#ended) {
      return;
    }
    let id: bigint;
    try {
      id = LeaseKeepAliveRequest.decode(bytes).id;
    } catch (error) {
      this.#fail(error);
      return;
    }
    const header = this.#api.currentHeader();
    const position = this.#sent + this.#answers.length;
    this.#answers.push(undefined);
    this.#keepAlive(toLeaseId(id)).then(
      (ttl) => {
        const answer = LeaseKeepAliveResponse.encode({ header, id, ttl });
        this.#answers[position - this.#sent] = answer;
        this.#flush();
      },
      (error: unknown) => this.#fail(error),
    );
    if (this.#answers.length >= renewalsMax) {
      this.#call.pause();
    }
  }

  /** Whoever keeps a lease alive decides about its keys, and must be permitted to write them. */
  async #keepAlive(id: LeaseId): Promise<number> {
    const { handle } = this.#api;
    if (handle.auth.enabled) {
      const caller = this.#api.callerOf(this.#call);
      await handle.read(caller, true, (state) => {
        permit(state.auth.checkLogin(caller));
        permit(state.checkLease(id));
      });
    }
    return handle.leases.keepAlive(id);
  }

  #flush(): void {
    const wasFull = this.#answers.length >= renewalsMax;
    while (!this.#ended && !this.#blocked && this.#answers[0] !== undefined) {
      this.#blocked = !this.#call.write(this.#answers[0]);
      this.#answers.shift();
      this.#sent++;
    }
    if (wasFull && this.#answers.length < renewalsMax) {
      this.#call.resume();
    }
    if (this.#halfClosed && this.#answers.length === 0 && !this.#ended) {
      this.#ended = true;
      this.#call.end();
    }
  }

  #fail(error: unknown): void {
    if (!this.#ended) {
      this.#ended = true;
      this.#api.streamFailures.leaseKeepAlive.inc();
      this.#call.end(toRpcError(error, this.#api.logger));
    }
  }
}
