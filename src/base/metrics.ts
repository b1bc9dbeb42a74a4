// The interface through which components record metrics. It is pure, for the simulator's sake; the
// server implements it with the Prometheus client (server/metrics/prometheus-registry.ts).
//
// A series is created once and kept in a field, so that recording looks nothing up:
//
//   const calls = registry.counterFamily("grpc_server_started_total", "...", ["grpc_method"]);
//   const rangeCalls = calls.with("Range");    // once
//   rangeCalls.inc();                           // on the hot path

/** A number that only rises. It is a plain field, which the registry reads at collection. */
export class Counter {
  value = 0;

  inc(amount = 1): void {
    this.value += amount;
  }

  /** For a total that is counted elsewhere. It must never fall. */
  set(total: number): void {
    this.value = total;
  }
}

export interface Gauge {
  set(value: number): void;
  inc(amount?: number): void;
  dec(amount?: number): void;
}

export interface Histogram {
  observe(value: number): void;
}

/** A histogram that is cheap enough to observe every request. */
export interface HotHistogram {
  /** `count` is how often the value was observed. */
  observe(value: number, count?: number): void;
}

/** One metric name with a series for each combination of label values. */
export interface MetricFamily<Series> {
  /** The series of these label values, created at first use. */
  with(...labels: string[]): Series;
}

export interface GaugeFamily extends MetricFamily<Gauge> {
  remove(...labels: string[]): void;
  /** Drops every series; for label values that come and go, refilled at collection. */
  clear(): void;
}

/** `count` bucket bounds: start, start * factor, start * factor^2 ... */
export function exponentialBuckets(start: number, factor: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => start * factor ** i);
}

/** Prometheus' default buckets, seconds. */
export const defaultBuckets: readonly number[] = [
  0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

type Names = readonly string[];
type Bounds = readonly number[];

const discarded: Gauge & HotHistogram = { set() {}, inc() {}, dec() {}, observe() {} };

/** The metrics of one member. This base class discards them. */
export class MetricsRegistry {
  counterFamily(_name: string, _help: string, _labels: Names): MetricFamily<Counter> {
    return { with: () => new Counter() };
  }

  gaugeFamily(_name: string, _help: string, _labels: Names): GaugeFamily {
    return { with: () => discarded, remove() {}, clear() {} };
  }

  histogramFamily(
    _name: string,
    _help: string,
    _labels: Names,
    _bounds: Bounds,
  ): MetricFamily<Histogram> {
    return { with: () => discarded };
  }

  hotHistogramFamily(
    _name: string,
    _help: string,
    _labels: Names,
    _bounds: Bounds,
  ): MetricFamily<HotHistogram> {
    return { with: () => discarded };
  }

  /** Runs before each scrape, to set what is cheaper to look up than to keep current. */
  onCollect(_collect: () => void): void {}

  counter(name: string, help: string): Counter {
    return this.counterFamily(name, help, []).with();
  }

  gauge(name: string, help: string): Gauge {
    return this.gaugeFamily(name, help, []).with();
  }

  histogram(name: string, help: string, bounds: Bounds): Histogram {
    return this.histogramFamily(name, help, [], bounds).with();
  }
}
