// What all Memcached connections of a member share.

import type { Admission } from "../../../admission/index.ts";
import type { Clock, MetricsRegistry } from "../../../base/index.ts";
import type { ConnectionBound, PipelineFlowControl } from "../../../net/listener/index.ts";
import type { MemcachedExecutor } from "../executor.ts";
import { AccessTimes } from "./access-times.ts";
import { CommandMetrics } from "./command-metrics.ts";
import { Statistics } from "./statistics.ts";

export interface MemcachedParts {
  readonly executor: MemcachedExecutor;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly registry: MetricsRegistry;
  readonly connections: ConnectionBound;
}

export class MemcachedServices {
  readonly executor: MemcachedExecutor;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly connections: ConnectionBound;
  readonly sinceMs: number;
  readonly statistics = new Statistics();
  readonly accessTimes = new AccessTimes();
  readonly flowControl: PipelineFlowControl;
  readonly metrics: CommandMetrics;
  connectionCount = 0;

  constructor({ executor, admission, clock, registry, connections }: MemcachedParts) {
    this.executor = executor;
    this.admission = admission;
    this.clock = clock;
    this.connections = connections;
    this.flowControl = admission.memory.flowControlFor("Memcached");
    this.metrics = new CommandMetrics(registry, admission.slow);
    this.sinceMs = clock.monotonicMs();
  }
}
