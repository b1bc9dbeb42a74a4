// Metrics of apply durations under etcd's names, and the warning for slow commands
// (--warning-apply-duration), which never shows keys or values.

import { exponentialBuckets, LineBudget } from "../../base/index.ts";
import type {
  Counter,
  Histogram,
  Logger,
  MetricFamily,
  MetricsRegistry,
} from "../../base/index.ts";
import type { CommandResult } from "../handle.ts";

/** etcd's default of --warning-apply-duration. */
const slowApplyMsDefault = 100;

interface Outcomes {
  succeeded: Histogram | undefined;
  failed: Histogram | undefined;
}

export class ApplyMetrics {
  readonly #slow: Counter;
  readonly #seconds: MetricFamily<Histogram>;
  readonly #byName = new Map<string, Outcomes>();
  readonly #slowMs: number;
  readonly #logger: Logger;
  readonly #lines = new LineBudget();
  readonly #faults: Counter;
  readonly #faultLines = new LineBudget();

  constructor(registry: MetricsRegistry, slowMs: number | undefined, logger: Logger) {
    this.#slow = registry.counter(
      "etcd_server_slow_apply_total",
      "The total number of slow apply requests (likely overloaded from slow disk).",
    );
    this.#faults = registry.counter(
      "quorate_server_apply_faults_total",
      "Faults in the program that Redis and Memcached clients may have noticed.",
    );
    this.#seconds = registry.hotHistogramFamily(
      "etcd_server_apply_duration_seconds",
      "The latency distributions of applying a command, by kind.",
      ["version", "op", "success"],
      exponentialBuckets(0.0001, 2, 20),
    );
    this.#slowMs = slowMs ?? slowApplyMsDefault;
    this.#logger = logger;
    // The common kinds exist from the start, so that rates have a zero to rise from.
    for (const name of ["Put", "DeleteRange", "Txn"]) {
      this.#byName.set(name, { succeeded: this.#seriesOf(name, true), failed: undefined });
    }
  }

  /** Counts one command that took `elapsedMs`; `nowMs` is when it ended. */
  applied(name: string, result: CommandResult, elapsedMs: number, nowMs: number): void {
    let outcomes = this.#byName.get(name);
    if (outcomes === undefined) {
      outcomes = { succeeded: undefined, failed: undefined };
      this.#byName.set(name, outcomes);
    }
    if (result.kind === "error") {
      outcomes.failed ??= this.#seriesOf(name, false);
      outcomes.failed.observe(elapsedMs / 1000);
    } else {
      outcomes.succeeded ??= this.#seriesOf(name, true);
      outcomes.succeeded.observe(elapsedMs / 1000);
    }
    if (elapsedMs > this.#slowMs) {
      this.#warn(name, elapsedMs, nowMs);
    }
  }

  /**
   * Counts an unexpected error. Its message is not shown, which may repeat what a client has sent.
   */
  fault(name: string, error: unknown, nowMs: number): void {
    this.#faults.inc();
    const silenced = this.#faultLines.take(nowMs);
    if (silenced !== undefined) {
      this.#logger.error(
        {
          op: name,
          error: error instanceof Error ? error.name : typeof error,
          stack: error instanceof Error ? callsOf(error) : [],
          ...(silenced > 0 ? { silenced } : {}),
        },
        "a fault in the program, which clients may have noticed; please report it",
      );
    }
  }

  #seriesOf(name: string, succeeded: boolean): Histogram {
    return this.#seconds.with("v3", name, String(succeeded));
  }

  #warn(name: string, elapsedMs: number, nowMs: number): void {
    this.#slow.inc();
    const silenced = this.#lines.take(nowMs);
    if (silenced !== undefined) {
      this.#logger.warn(
        {
          op: name,
          tookMs: Math.round(elapsedMs),
          expectedMs: this.#slowMs,
          ...(silenced > 0 ? { silenced } : {}),
        },
        "apply request took too long",
      );
    }
  }
}

/** The calls that led to an error, innermost first. */
function callsOf({ stack = "", message }: Error): readonly string[] {
  return stack
    .replace(message, "")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line.startsWith("at "));
}
