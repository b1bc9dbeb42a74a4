// A member's metrics in a registry of the Prometheus client, beside those of the process.

import {
  Counter as ClientCounter,
  Gauge,
  Histogram,
  type Metric,
  Registry,
} from "@prometheus-io/client";
import {
  assert,
  Counter,
  type GaugeFamily,
  type MetricFamily,
  MetricsRegistry,
  MetricsText,
} from "../../base/index.ts";
import type { Histogram as Observer, HotHistogram } from "../../base/index.ts";
import { BucketCounts } from "./bucket-counts.ts";
import { processMetrics } from "./process-metrics.ts";

type Names = readonly string[];
type Labels = Readonly<Record<string, string>>;

export class PrometheusRegistry extends MetricsRegistry {
  readonly #registry = new Registry();
  readonly #process = processMetrics();
  readonly #collectors: (() => void)[] = [];

  override counterFamily(name: string, help: string, labelNames: Names): MetricFamily<Counter> {
    const family = new SeriesMap(labelNames, () => new Counter());
    this.#registry.registerMetric(
      new ClientCounter({
        name,
        help,
        labelNames,
        registers: [],
        collect() {
          this.reset();
          for (const { labels, series } of family.values()) {
            this.inc(labels, series.value);
          }
        },
      }),
    );
    return family;
  }

  override gaugeFamily(name: string, help: string, labelNames: Names): GaugeFamily {
    const gauge = new Gauge({ name, help, labelNames, registers: [this.#registry] });
    return {
      with: (...labels) => {
        const series = gauge.labels(...labels);
        series.inc(0);
        return series;
      },
      remove: (...labels) => gauge.remove(...labels),
      clear: () => gauge.reset(),
    };
  }

  override histogramFamily(
    name: string,
    help: string,
    labelNames: Names,
    bounds: readonly number[],
  ): MetricFamily<Observer> {
    const registers = [this.#registry];
    const histogram = new Histogram({ name, help, labelNames, buckets: [...bounds], registers });
    return new SeriesMap(labelNames, (labels) => {
      histogram.zero(labels);
      return histogram.labels(labels);
    });
  }

  override hotHistogramFamily(
    name: string,
    help: string,
    labelNames: Names,
    bounds: readonly number[],
  ): MetricFamily<HotHistogram> {
    const family = new SeriesMap(labelNames, () => new BucketCounts(bounds));
    const get = (): object => {
      const values = family.values().flatMap(({ labels, series }) => series.samples(name, labels));
      return { name, help, type: "histogram", values };
    };
    // A registry needs only these two of a metric, though its types name the client's classes.
    this.#registry.registerMetric({ name, get } as unknown as Metric);
    return family;
  }

  override onCollect(collect: () => void): void {
    this.#collectors.push(collect);
  }

  /** The body of a scrape, in the text format 0.0.4. */
  render(): Promise<string> {
    for (const collect of this.#collectors) {
      collect();
    }
    return Registry.merge([this.#registry, this.#process]).metrics();
  }

  /** Those of `names` that exist. What `onCollect` sets is as of the last scrape. */
  async read(names: Names): Promise<MetricsText> {
    const known = names.filter((name) => this.#registry.getSingleMetric(name) !== undefined);
    const texts = await Promise.all(
      known.map((name) => this.#registry.getSingleMetricAsString(name)),
    );
    return new MetricsText(texts.join("\n"));
  }
}

class SeriesMap<Series> implements MetricFamily<Series> {
  readonly #labelNames: Names;
  readonly #create: (labels: Labels) => Series;
  readonly #entries = new Map<string, { readonly labels: Labels; readonly series: Series }>();

  constructor(labelNames: Names, create: (labels: Labels) => Series) {
    this.#labelNames = labelNames;
    this.#create = create;
  }

  with(...values: string[]): Series {
    return this.#entries.getOrInsertComputed(values.join("\0"), () => {
      assert(values.length === this.#labelNames.length, "wrong number of labels");
      const labels = Object.fromEntries(this.#labelNames.map((name, i) => [name, values[i] ?? ""]));
      return { labels, series: this.#create(labels) };
    }).series;
  }

  values(): { readonly labels: Labels; readonly series: Series }[] {
    return [...this.#entries.values()];
  }
}
