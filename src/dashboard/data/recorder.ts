// Keeps the last hour of this member's figures in memory, so that the page can show it without a
// database beside the cluster. A sample is a few numbers; an hour takes some hundred kilobytes.

import {
  type Buckets,
  bucketsBetween,
  type Histogram,
  type MetricsRegistry,
  quantile,
} from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import type { Hour } from "./answers.ts";

const everyMs = 5_000;
const keptMs = 3_600_000;
const highShare = 0.99;
/** The first two wait for others to let go; the page itself keeps calling the others. */
const uncountedMethods = new Set(["Lock", "Campaign", "Status", "MemberList"]);

/** A time and the figures then. Those that are not known are NaN, which JSON writes as null. */
type Sample = readonly number[];

type Measure = (seconds: number) => number;

export class Recorder {
  readonly #measures: ReadonlyMap<string, Measure>;
  readonly #samples: Sample[] = [];
  readonly #timer: NodeJS.Timeout;
  #sampledMs = performance.now();

  constructor(handle: NodeHandle, metrics: MetricsRegistry, waiting: ReadonlySet<string>) {
    const isRedisPrompt = ([name = ""]: readonly string[]): boolean => !waiting.has(name);
    const rate = (...names: string[]): Measure => rateOf(metrics, names);
    this.#measures = new Map<string, Measure>([
      ["puts", rate("etcd_mvcc_put_total")],
      ["transactions", rate("etcd_mvcc_txn_total")],
      ["ranges", rate("etcd_mvcc_range_total")],
      ["redis", rate("quorate_redis_commands_started_total")],
      ["memcached", rate("quorate_memcached_commands_started_total")],
      ["requestSeconds", highOf(metrics, "grpc_server_handling_seconds", isPrompt)],
      ["redisSeconds", highOf(metrics, "quorate_redis_command_duration_seconds", isRedisPrompt)],
      ["logSeconds", highOf(metrics, "etcd_disk_wal_fsync_duration_seconds")],
      ["diskBytes", () => handle.status().sizeBytes],
      ["memoryBytes", () => process.memoryUsage.rss()],
      ["cpu", cpuShare()],
    ]);
    this.#timer = setInterval(() => this.#sample(), everyMs).unref();
  }

  /** Samples after that time. */
  since(atMs: number): Hour {
    return {
      names: [...this.#measures.keys()],
      samples: this.#samples.filter(([sampledAt = 0]) => sampledAt > atMs),
    };
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const nowMs = performance.now();
    const seconds = (nowMs - this.#sampledMs) / 1_000;
    this.#sampledMs = nowMs;
    const values = [...this.#measures.values()].map((measure) =>
      Number(measure(seconds).toPrecision(4)),
    );
    this.#samples.push([Date.now(), ...values]);
    if (this.#samples.length > keptMs / everyMs) {
      this.#samples.shift();
    }
  }
}

/** Not a stream, nor one of `uncountedMethods`. */
function isPrompt([type = "", , method = ""]: readonly string[]): boolean {
  return type === "unary" && !uncountedMethods.has(method);
}

/** How much counters grew a second, together. */
function rateOf(metrics: MetricsRegistry, names: readonly string[]): Measure {
  const total = (): number =>
    names
      .flatMap((name) => metrics.seriesOf(name))
      .reduce((sum, { series }) => sum + ("value" in series ? series.value : 0), 0);
  let before = total();
  return (seconds) => {
    const now = total();
    const rate = (now - before) / seconds;
    before = now;
    return rate;
  };
}

/** What 99 of 100 observations since the last sample did not exceed; NaN if there were none. */
function highOf(
  metrics: MetricsRegistry,
  name: string,
  isCounted: (labels: readonly string[]) => boolean = () => true,
): Measure {
  let before: Buckets | undefined;
  return () => {
    const histograms = metrics
      .seriesOf(name)
      .flatMap(({ labels, series }) =>
        "cumulative" in series && isCounted(labels) ? [series] : [],
      );
    const now = bucketsOf(histograms);
    const between = bucketsBetween(before, now);
    before = now;
    return quantile(between, highShare) ?? Number.NaN;
  };
}

/** Of histograms with the same bounds, together. */
function bucketsOf(histograms: readonly Histogram[]): Buckets | undefined {
  const [first] = histograms;
  if (first === undefined) {
    return undefined;
  }
  const counts = first.cumulative();
  for (const histogram of histograms.slice(1)) {
    histogram.cumulative().forEach((count, at) => {
      counts[at] = (counts[at] ?? 0) + count;
    });
  }
  return { bounds: [...first.bounds, Number.POSITIVE_INFINITY], counts };
}

/** Of one core; a member can use more than one. */
function cpuShare(): Measure {
  let before = process.cpuUsage();
  return (seconds) => {
    const { user, system } = process.cpuUsage(before);
    before = process.cpuUsage();
    return (user + system) / 1e6 / seconds;
  };
}
