// The queues in which the connections of a member wait to read, to send large requests and to
// write.

import { type Clock, type MetricsRegistry, WaitMeter } from "../../../base/index.ts";
import {
  WriteCoalescer,
  InputQueue,
  LargeRequests,
  WriteBacklog,
} from "../../../net/listener/index.ts";

export class PipelineFlowControl {
  readonly coalescer = new WriteCoalescer();
  readonly input = new InputQueue();
  readonly largeRequests: LargeRequests;
  /** Separate, since a single large request may hold up the others for seconds. */
  readonly mediumRequests: LargeRequests;
  readonly writeBacklog: WriteBacklog;

  constructor(clock: Clock, registry: MetricsRegistry) {
    const waits = new WaitMeter(
      registry,
      clock,
      "quorate_redis_large_request_wait_seconds_total",
      "Time for which Redis clients have waited to send a large request.",
    );
    this.largeRequests = new LargeRequests(clock, waits);
    this.mediumRequests = new LargeRequests(clock, waits);
    this.writeBacklog = new WriteBacklog(clock, waits);
    this.input.isBehind = () =>
      this.writeBacklog.isFull || this.mediumRequests.hasWaiting || this.largeRequests.hasWaiting;
  }
}
