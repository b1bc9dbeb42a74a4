// What bounds the memory for the clients of all ports, with its metrics.

import { type Clock, type MetricsRegistry, WaitMeter } from "../base/index.ts";
import { BufferedTotal, LargeReplies } from "../net/listener/index.ts";
import type { StateBudget } from "../admission/index.ts";

export interface ClientMemory {
  readonly buffered: BufferedTotal;
  readonly largeReplies: LargeReplies;
  readonly requestWaits: WaitMeter;
}

export function makeClientMemory(
  registry: MetricsRegistry,
  clock: Clock,
  state: StateBudget,
): ClientMemory {
  const kept = registry.gauge(
    "quorate_client_state_bytes",
    "Watches, subscriptions, waits and open streams of all clients.",
  );
  registry.onCollect(() => kept.set(state.bytes));
  registry.gauge("quorate_client_state_limit_bytes", "What these may take.").set(state.bytesMax);
  const buffered = new BufferedTotal();
  const held = registry.gauge(
    "quorate_client_buffer_bytes",
    "Unread replies and unfinished requests of all clients.",
  );
  registry.onCollect(() => held.set(buffered.bytes));
  const replyWaits = new WaitMeter(
    registry,
    clock,
    "quorate_large_reply_wait_seconds_total",
    "Time for which reads have waited for memory for their replies.",
  );
  const requestWaits = new WaitMeter(
    registry,
    clock,
    "quorate_large_request_wait_seconds_total",
    "Time for which gRPC and HTTP connections have waited to send a large request.",
  );
  return { buffered, largeReplies: new LargeReplies(buffered, clock, replyWaits), requestWaits };
}
