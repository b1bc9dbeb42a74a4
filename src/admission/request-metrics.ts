// Metrics of requests, the same for every protocol: how many have begun, how they ended, and how
// long they took. Each protocol chooses their names, since dashboards expect those of its other
// servers.

import { defaultBuckets } from "../base/index.ts";
import type { Counter, HotHistogram, MetricFamily, MetricsRegistry } from "../base/index.ts";

interface MetricText {
  readonly name: string;
  readonly help: string;
}

export interface RequestMetricNames {
  /** Labels that tell kinds of requests apart. */
  readonly labels: readonly string[];
  readonly started: MetricText;
  readonly ended: MetricText;
  /** One more label of `ended`, and its value for success. */
  readonly outcome: { readonly label: string; readonly success: string };
  readonly seconds: MetricText;
}

export class RequestMetrics {
  readonly #started: MetricFamily<Counter>;
  readonly #ended: MetricFamily<Counter>;
  readonly #seconds: MetricFamily<HotHistogram>;
  readonly #success: string;

  constructor(registry: MetricsRegistry, names: RequestMetricNames) {
    const { labels, started, ended, outcome, seconds } = names;
    this.#started = registry.counterFamily(started.name, started.help, [...labels]);
    this.#ended = registry.counterFamily(ended.name, ended.help, [...labels, outcome.label]);
    this.#seconds = registry.hotHistogramFamily(seconds.name, seconds.help, labels, defaultBuckets);
    this.#success = outcome.success;
  }

  /** One kind of request; `values` are those of the labels. To be asked for once. */
  kind(...values: readonly string[]): RequestKind {
    return new RequestKind(this.#started, this.#ended, this.#seconds, values, this.#success);
  }
}

export class RequestKind {
  /** There from the start, as `ended` for success is, so that rates have a zero to rise from. */
  readonly started: Counter;
  readonly #families: readonly [MetricFamily<Counter>, MetricFamily<HotHistogram>];
  readonly #values: readonly string[];
  readonly #ended = new Map<string, Counter>();
  #seconds: HotHistogram | undefined;

  constructor(
    started: MetricFamily<Counter>,
    ended: MetricFamily<Counter>,
    seconds: MetricFamily<HotHistogram>,
    values: readonly string[],
    success: string,
  ) {
    this.started = started.with(...values);
    this.#families = [ended, seconds];
    this.#values = values;
    this.#ended.set(success, ended.with(...values, success));
  }

  /** `outcome` is one of a few words. `count` requests ended so, each after that time. */
  ended(outcome: string, elapsedMs: number, count = 1): void {
    const [ended, seconds] = this.#families;
    let counter = this.#ended.get(outcome);
    if (counter === undefined) {
      counter = ended.with(...this.#values, outcome);
      this.#ended.set(outcome, counter);
    }
    counter.inc(count);
    this.#seconds ??= seconds.with(...this.#values);
    this.#seconds.observe(elapsedMs / 1_000, count);
  }
}
