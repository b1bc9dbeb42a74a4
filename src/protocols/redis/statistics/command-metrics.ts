// Counts commands by name, and logs those that took long.

import { type RequestKind, RequestMetrics, type SlowRequests } from "../../../admission/index.ts";
import type { MetricsRegistry } from "../../../base/index.ts";
import { ErrorReply } from "../resp/reply.ts";

const ok = "ok";
const failed = "error";

interface CommandKind {
  readonly requests: RequestKind;
  /** As slow requests are logged; undefined for what waits by its nature. */
  readonly slowName: string | undefined;
}

export class CommandMetrics {
  readonly #metrics: RequestMetrics;
  readonly #slow: SlowRequests;
  readonly #waitingCommands: ReadonlySet<string>;
  readonly #kinds = new Map<string, CommandKind>();
  /** Caches the last lookup: the next command is mostly the same. */
  #lastName = "";
  #last: CommandKind | undefined;

  constructor(registry: MetricsRegistry, slow: SlowRequests, waitingCommands: ReadonlySet<string>) {
    this.#waitingCommands = waitingCommands;
    this.#slow = slow;
    this.#metrics = new RequestMetrics(registry, {
      labels: ["cmd"],
      started: {
        name: "quorate_redis_commands_started_total",
        help: "Commands of Redis clients that were begun.",
      },
      ended: {
        name: "quorate_redis_commands_total",
        help: "Commands of Redis clients that were answered, by outcome.",
      },
      outcome: { label: "outcome", success: ok },
      seconds: {
        name: "quorate_redis_command_duration_seconds",
        help: "Time to answer a command of a Redis client, seconds.",
      },
    });
  }

  /** `name` is that of a command which exists. */
  started(name: string): void {
    this.#kindOf(name).requests.started.inc();
  }

  ended(name: string, answer: unknown, elapsedMs: number, count: number): void {
    const outcome = answer instanceof ErrorReply ? failed : ok;
    const { requests, slowName } = this.#kindOf(name);
    requests.ended(outcome, elapsedMs, count);
    if (slowName !== undefined) {
      this.#slow.ended(slowName, outcome, elapsedMs);
    }
  }

  #kindOf(name: string): CommandKind {
    if (name !== this.#lastName || this.#last === undefined) {
      this.#last = this.#find(name);
      this.#lastName = name;
    }
    return this.#last;
  }

  #find(name: string): CommandKind {
    let kind = this.#kinds.get(name);
    if (kind === undefined) {
      const slowName = this.#waitingCommands.has(name) ? undefined : `redis ${name}`;
      kind = { requests: this.#metrics.kind(name), slowName };
      this.#kinds.set(name, kind);
    }
    return kind;
  }
}
