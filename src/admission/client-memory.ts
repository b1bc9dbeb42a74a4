// The budgets that the clients of all protocols share, with their metrics. Their limits are in
// net/listener/flow/budgets.ts.

import { type Clock, type MetricsRegistry, WaitMeter } from "../base/index.ts";
import { BufferedTotal, LargeReplies, PipelineFlowControl } from "../net/listener/index.ts";
import { StateBudget } from "./state-budget.ts";

export class ClientMemory {
  readonly buffered = new BufferedTotal();
  readonly state: StateBudget;
  readonly largeReplies: LargeReplies;
  /** For the servers of gRPC and HTTP. */
  readonly requestWaits: WaitMeter;
  readonly #registry: MetricsRegistry;
  readonly #clock: Clock;

  constructor(registry: MetricsRegistry, clock: Clock, stateBytesMax?: number) {
    this.#registry = registry;
    this.#clock = clock;
    const state = new StateBudget(stateBytesMax);
    this.state = state;
    const kept = registry.gauge(
      "quorate_client_state_bytes",
      "Watches, subscriptions, waits and open streams of all clients.",
    );
    registry.onCollect(() => kept.set(state.bytes));
    registry
      .gauge(
        "quorate_client_state_limit_bytes",
        "Memory limit for the watches, subscriptions and streams of all clients.",
      )
      .set(state.bytesMax);
    const held = registry.gauge(
      "quorate_client_buffer_bytes",
      "Unread replies and unfinished requests of all clients.",
    );
    registry.onCollect(() => held.set(this.buffered.bytes));
    const replyWaits = new WaitMeter(
      registry,
      clock,
      "quorate_large_reply_wait_seconds_total",
      "Time for which reads have waited for memory for their replies.",
    );
    this.largeReplies = new LargeReplies(this.buffered, clock, replyWaits);
    this.requestWaits = new WaitMeter(
      registry,
      clock,
      "quorate_large_request_wait_seconds_total",
      "Time for which gRPC and HTTP connections have waited to send a large request.",
    );
  }

  /** To be asked once for each pipelined protocol, by a name such as "Redis". */
  flowControlFor(protocol: string): PipelineFlowControl {
    const waits = new WaitMeter(
      this.#registry,
      this.#clock,
      `quorate_${protocol.toLowerCase()}_large_request_wait_seconds_total`,
      `Time for which ${protocol} clients have waited to send a large request.`,
    );
    return new PipelineFlowControl(this.#clock, waits);
  }
}
