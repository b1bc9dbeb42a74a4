// Counts requests by operation and outcome, and logs those that took long.

import { type RequestKind, RequestMetrics, type SlowRequests } from "../../../admission/index.ts";
import type { MetricsRegistry } from "../../../base/index.ts";

export const success = "ok";

export class OperationMetrics {
  readonly #metrics: RequestMetrics;
  readonly #slow: SlowRequests;
  /** An operation has series from its first request on. */
  readonly #kinds = new Map<string, RequestKind>();

  constructor(registry: MetricsRegistry, slow: SlowRequests) {
    this.#slow = slow;
    this.#metrics = new RequestMetrics(registry, {
      labels: ["operation"],
      started: {
        name: "quorate_dynamodb_requests_started_total",
        help: "Requests of DynamoDB clients that were begun.",
      },
      ended: {
        name: "quorate_dynamodb_requests_total",
        help: "Requests of DynamoDB clients that were answered, by outcome: ok or the error's name.",
      },
      outcome: { label: "outcome", success },
      seconds: {
        name: "quorate_dynamodb_request_duration_seconds",
        help: "Time to answer a request of a DynamoDB client, seconds.",
      },
    });
  }

  /** `operation` is never a client's own text. */
  started(operation: string): void {
    this.#kindOf(operation).started.inc();
  }

  ended(operation: string, outcome: string, elapsedMs: number): void {
    this.#kindOf(operation).ended(outcome, elapsedMs);
    this.#slow.ended(`dynamodb ${operation}`, outcome, elapsedMs);
  }

  #kindOf(operation: string): RequestKind {
    return this.#kinds.getOrInsertComputed(operation, this.#makeKind);
  }

  readonly #makeKind = (operation: string): RequestKind => this.#metrics.kind(operation);
}
