// What every service of the API gets: the node, the clock, limits and the admission layer.

import { type Caller, type Clock, type Counter, nobody, TimeSlices } from "../../../base/index.ts";
import type { Logger, MetricsRegistry, Rng } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { CallContext } from "../../../net/http2/index.ts";
import type { Admission, Client } from "../../../admission/index.ts";
import { HeaderEncoder, type ResponseHeader } from "../../../wire/index.ts";
import { RangeBudget, rangeLimits } from "../range/range-budget.ts";
import type { WatchLimits } from "../watch/watch-table.ts";

/** About what reading a chunk of a range takes. */
const chunkMs = 1;

export interface ApiOptions {
  readonly admission: Admission;
  readonly clock: Clock;
  /** For lease ids. */
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics: MetricsRegistry;
  /** What Status.version says: an etcd version, since clients decide by it what they may call. */
  readonly etcdVersion: string;
  /** Status.storageVersion, e.g. "3.6.0". */
  readonly storageVersion: string;
  /** Operations in one branch of a txn (--max-txn-ops). */
  readonly txnOpsMax: number;
  /** Streams that require a leader end when there was none for three of these. */
  readonly electionTimeoutMs: number;
  /** Other bounds than the defaults. */
  readonly watchLimits?: WatchLimits | undefined;
  readonly leasesMax?: number | undefined;
}

const bearer = "Bearer ";

/**
 * The client of a call. Tokens come as `token` (gRPC clients) or `authorization` (the JSON gateway,
 * with or without "Bearer "). A gateway's certificate says nothing of whom it calls for.
 */
export function clientOf(call: CallContext): Client {
  const value = call.metadata("token") ?? call.metadata("authorization");
  const isGateway = call.metadata("grpcgateway-accept") !== undefined;
  return {
    address: call.peer.address,
    token: value?.startsWith(bearer) === true ? value.slice(bearer.length) : value,
    certificateName: isGateway ? undefined : call.peer.certificateCommonName,
  };
}

export class ApiContext {
  readonly handle: NodeHandle;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly options: ApiOptions;
  readonly header: HeaderEncoder;
  readonly rangeBudget = new RangeBudget(rangeLimits);
  /** Streams that this member ended because of what they said or because it could not serve on. */
  readonly streamFailures: { readonly watch: Counter; readonly leaseKeepAlive: Counter };
  readonly #slices: TimeSlices;
  readonly #clusterId: bigint;
  readonly #memberId: bigint;

  constructor(options: ApiOptions) {
    const { admission } = options;
    const status = admission.handle.status();
    this.handle = admission.handle;
    this.admission = admission;
    this.clock = options.clock;
    this.#slices = new TimeSlices(this.clock);
    this.rng = options.rng;
    this.logger = options.logger;
    this.options = options;
    const failures = options.metrics.counterFamily(
      "etcd_network_server_stream_failures_total",
      "The total number of stream failures from the local server.",
      ["Type", "API"],
    );
    this.streamFailures = {
      watch: failures.with("receive", "watch"),
      leaseKeepAlive: failures.with("receive", "lease-keepalive"),
    };
    this.#clusterId = status.clusterId;
    this.#memberId = status.memberId;
    this.header = new HeaderEncoder(status.clusterId, status.memberId);
  }

  /** Lets other work run in the middle of a long task. */
  yieldToLoop(): Promise<void> {
    return new Promise((resolve) => this.clock.soon(resolve));
  }

  /**
   * The same for a chunk of a large range. Of a thousand such ranges, one tick serves only some.
   */
  nextTimeSlice(): Promise<void> {
    return new Promise((resolve) => this.#slices.enqueueAwaited(resolve, chunkMs));
  }

  /** Who calls; `nobody` while authentication is off. Throws for a token that is not good. */
  callerOf(call: CallContext): Caller {
    return this.handle.auth.enabled ? this.admission.callers.of(clientOf(call)) : nobody;
  }

  /** The same for each step of a call that may wait for longer than its token lives. */
  streamCallerOf(call: CallContext): () => Caller {
    return this.admission.callers.forStream(clientOf(call));
  }

  /** Field 1 of a response: the header of this member with `revision` and the current term. */
  headerField(revision: number): Uint8Array {
    return this.header.field(revision, this.handle.standing.term);
  }

  /** The same as a message. */
  headerMessage(revision: number): ResponseHeader {
    return {
      clusterId: this.#clusterId,
      memberId: this.#memberId,
      revision,
      raftTerm: this.handle.standing.term,
    };
  }

  /** With the current revision: for replies that have none of their own. */
  currentHeader(): ResponseHeader {
    return this.headerMessage(this.handle.status().revision);
  }
}
