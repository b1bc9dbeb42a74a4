// What all Memcached connections of a member share.

import { type Clock, type MetricsRegistry, WaitMeter } from "../../../base/index.ts";
import {
  type BufferedTotal,
  type ConnectionBound,
  WriteCoalescer,
  InputQueue,
  LargeRequests,
  WriteBacklog,
} from "../../../net/listener/index.ts";
import type { Requests } from "../../../admission/index.ts";
import type { DataAccess } from "../data-access.ts";
import { AccessTimes } from "./access-times.ts";
import { CommandMetrics } from "./command-metrics.ts";
import type { Session } from "./session.ts";
import { Statistics } from "./statistics.ts";

export interface MemcachedMemberParts {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly registry: MetricsRegistry;
  /** What clients make the member hold, of all protocols. */
  readonly buffered: BufferedTotal;
  readonly connections: ConnectionBound;
}

export class MemcachedMember {
  readonly data: DataAccess;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly buffered: BufferedTotal;
  readonly connections: ConnectionBound;
  readonly sinceMs: number;
  readonly sessions = new Set<Session>();
  readonly statistics = new Statistics();
  readonly accessTimes = new AccessTimes();
  readonly coalescer = new WriteCoalescer();
  readonly input = new InputQueue();
  readonly mediumRequests: LargeRequests;
  readonly writeBacklog: WriteBacklog;
  readonly metrics: CommandMetrics;

  constructor(parts: MemcachedMemberParts) {
    const { data, requests, clock, registry, buffered } = parts;
    this.data = data;
    this.requests = requests;
    this.clock = clock;
    const waits = new WaitMeter(
      registry,
      clock,
      "quorate_memcached_large_request_wait_seconds_total",
      "Time for which Memcached clients have waited to send a large request.",
    );
    this.mediumRequests = new LargeRequests(clock, waits);
    this.writeBacklog = new WriteBacklog(clock, waits);
    this.input.isBehind = () => this.writeBacklog.isFull || this.mediumRequests.hasWaiting;
    this.buffered = buffered;
    this.connections = parts.connections;
    this.metrics = new CommandMetrics(registry, requests.slow);
    this.sinceMs = clock.monotonicMs();
  }
}
