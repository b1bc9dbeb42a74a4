// Counts commands by what they do, and logs those that took long.

import type { MetricsRegistry } from "../../../base/index.ts";
import { type RequestKind, RequestMetrics, type SlowRequests } from "../../../admission/index.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";
import { type Answer, Refusal } from "../commands/result.ts";

const ok = "ok";
const failed = "error";

interface Kind {
  readonly name: string;
  readonly requests: RequestKind;
}

export class CommandMetrics {
  readonly #kinds: readonly Kind[];
  readonly #slow: SlowRequests;

  constructor(registry: MetricsRegistry, slow: SlowRequests) {
    this.#slow = slow;
    const metrics = new RequestMetrics(registry, {
      labels: ["cmd"],
      started: {
        name: "quorate_memcached_commands_started_total",
        help: "Commands of Memcached clients that were begun.",
      },
      ended: {
        name: "quorate_memcached_commands_total",
        help: "Commands of Memcached clients that were answered, by outcome.",
      },
      outcome: { label: "outcome", success: ok },
      seconds: {
        name: "quorate_memcached_command_duration_seconds",
        help: "Time to answer a command of a Memcached client, seconds.",
      },
    });
    this.#kinds = Object.keys(MemcachedCommandAction).map((key) => {
      const name = key.toLowerCase();
      return { name, requests: metrics.kind(name) };
    });
  }

  started({ action }: MemcachedCommand): void {
    this.#kinds[action]?.requests.started.inc();
  }

  ended({ action }: MemcachedCommand, answer: Answer, elapsedMs: number): void {
    const { name, requests } = this.#kinds[action] as Kind;
    const outcome = answer instanceof Refusal ? failed : ok;
    requests.ended(outcome, elapsedMs);
    this.#slow.ended(`memcached ${name}`, outcome, elapsedMs);
  }
}
