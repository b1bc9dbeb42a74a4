// The buckets of a histogram that observes every request, read when the registry collects.
//
// The Prometheus client's histogram looks up its labels for each observation, which takes 330 to
// 550 ns, and cannot record a pipeline's commands at once. A put would pay that three times and a
// pipelined GET once. All other histograms are the client's.

import type { HotHistogram } from "../../base/index.ts";

export class BucketCounts implements HotHistogram {
  readonly #bounds: readonly number[];
  /** One count for each bound and one beyond the last; not cumulative. */
  readonly #counts: Float64Array;
  #sum = 0;

  /** `bounds` ascend; +Inf is implied. */
  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number, count = 1): void {
    const bounds = this.#bounds;
    let at = 0;
    while (at < bounds.length && value > (bounds[at] as number)) {
      at++;
    }
    this.#counts[at] = (this.#counts[at] as number) + count;
    this.#sum += value * count;
  }

  /** In the form in which the client's histogram gives its values. */
  samples(name: string, labels: object): object[] {
    let total = 0;
    const buckets = Array.from(this.#counts, (count, at) => ({
      metricName: `${name}_bucket`,
      labels: { ...labels, le: this.#bounds[at] ?? "+Inf" },
      value: (total += count),
    }));
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: total },
    ];
  }
}
