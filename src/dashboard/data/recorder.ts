// Samples this member's metrics and keeps the last hour in memory, so that the dashboard needs no
// time series database. An hour takes some hundred kilobytes.

import { bucketsBetween, type MetricsText, quantile } from "../../base/index.ts";
import type { NodeHandle } from "../../node/handle.ts";
import type { Hour } from "./replies.ts";
import type { MetricsReader } from "./metrics-reader.ts";

const everyMs = 5_000;
const keptMs = 3_600_000;
/** The first two block on other clients; the page itself polls the other two. */
const uncountedMethods = new Set(["Lock", "Campaign", "Status", "MemberList"]);

/** A timestamp and its values. Unknown ones are NaN, which JSON writes as null. */
type Sample = readonly number[];

type Labels = Readonly<Record<string, string>>;

/** The metrics at the start and the end of a sampling interval. */
interface Interval {
  readonly before: MetricsText;
  readonly after: MetricsText;
  readonly seconds: number;
}

type Measure = (interval: Interval) => number;

export class Recorder {
  readonly #metrics: MetricsReader;
  readonly #metricNames: string[] = [];
  readonly #measures: ReadonlyMap<string, Measure>;
  readonly #samples: Sample[] = [];
  readonly #timer: NodeJS.Timeout;
  #previous: Promise<MetricsText>;
  #sampledMs = performance.now();

  constructor(handle: NodeHandle, metrics: MetricsReader, blocking: ReadonlySet<string>) {
    const isNonBlocking = ({ cmd = "" }: Labels): boolean => !blocking.has(cmd);
    this.#metrics = metrics;
    this.#measures = new Map<string, Measure>([
      ["puts", this.#rate("etcd_mvcc_put_total")],
      ["transactions", this.#rate("etcd_mvcc_txn_total")],
      ["ranges", this.#rate("etcd_mvcc_range_total")],
      ["redis", this.#rate("quorate_redis_commands_started_total")],
      ["memcached", this.#rate("quorate_memcached_commands_started_total")],
      ["requestSeconds", this.#p99("grpc_server_handling_seconds", isCountedCall)],
      ["redisSeconds", this.#p99("quorate_redis_command_duration_seconds", isNonBlocking)],
      ["logSeconds", this.#p99("etcd_disk_wal_fsync_duration_seconds")],
      ["diskBytes", () => handle.status().sizeBytes],
      ["memoryBytes", () => process.memoryUsage.rss()],
      ["cpu", cpuShare()],
    ]);
    this.#previous = metrics.read(this.#metricNames);
    this.#timer = setInterval(() => void this.#sample(), everyMs).unref();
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

  /** The increase of a counter per second. */
  #rate(name: string): Measure {
    this.#metricNames.push(name);
    return ({ before, after, seconds }) =>
      ((after.sum(name) ?? 0) - (before.sum(name) ?? 0)) / seconds;
  }

  /** The 99th percentile of a histogram's new observations; NaN if there were none. */
  #p99(name: string, select?: (labels: Labels) => boolean): Measure {
    this.#metricNames.push(name);
    return ({ before, after }) => {
      const added = bucketsBetween(before.histogram(name, select), after.histogram(name, select));
      return quantile(added, 0.99) ?? Number.NaN;
    };
  }

  async #sample(): Promise<void> {
    const nowMs = performance.now();
    const seconds = (nowMs - this.#sampledMs) / 1_000;
    this.#sampledMs = nowMs;
    const previous = this.#previous;
    this.#previous = this.#metrics.read(this.#metricNames);
    const [before, after] = await Promise.all([previous, this.#previous]);
    const values = [...this.#measures.values()].map((measure) =>
      Number(measure({ before, after, seconds }).toPrecision(4)),
    );
    this.#samples.push([Date.now(), ...values]);
    if (this.#samples.length > keptMs / everyMs) {
      this.#samples.shift();
    }
  }
}

/** Not a stream, nor one of `uncountedMethods`. */
function isCountedCall({ grpc_type: type, grpc_method: method = "" }: Labels): boolean {
  return type === "unary" && !uncountedMethods.has(method);
}

/** Of one core; a member can use more than one. */
function cpuShare(): Measure {
  let before = process.cpuUsage();
  return ({ seconds }) => {
    const { user, system } = process.cpuUsage(before);
    before = process.cpuUsage();
    return (user + system) / 1e6 / seconds;
  };
}
