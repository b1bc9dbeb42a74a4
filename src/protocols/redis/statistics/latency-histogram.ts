// A histogram of durations with eight buckets for each power of two, so that a percentile is at
// most 12.5% too high.

const bucketsPerPower = 8;
/** Up to 2^31 microseconds, half an hour. */
const powersMax = 31;
const microsecondsMax = 2 ** powersMax - 1;

export class LatencyHistogram {
  readonly #counts = new Float64Array(powersMax * bucketsPerPower);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** `count` times. */
  add(microseconds: number, count: number): void {
    const whole = Math.max(1, Math.min(microseconds, microsecondsMax)) | 0;
    const power = 31 - Math.clz32(whole);
    const rest = whole - (1 << power);
    const bucket = power < 3 ? rest << (3 - power) : rest >> (power - 3);
    const at = power * bucketsPerPower + bucket;
    this.#counts[at] = (this.#counts[at] as number) + count;
    this.#count += count;
  }

  /** Microseconds that `percent` of all did not exceed. */
  percentile(percent: number): number {
    const wanted = (this.#count * percent) / 100;
    let count = 0;
    for (let at = 0; at < this.#counts.length; at++) {
      count += this.#counts[at] as number;
      if (count > 0 && count >= wanted) {
        const power = Math.floor(at / bucketsPerPower);
        return 2 ** power * (1 + ((at % bucketsPerPower) + 1) / bucketsPerPower);
      }
    }
    return 0;
  }

  /** Cumulative counts by powers of two, from the first that is not 0 up to the total. */
  cumulative(): readonly (readonly [microseconds: number, count: number])[] {
    const rows: (readonly [number, number])[] = [];
    let count = 0;
    for (let power = 0; power < powersMax && count < this.#count; power++) {
      const from = power * bucketsPerPower;
      const added = this.#counts.subarray(from, from + bucketsPerPower).reduce((a, b) => a + b, 0);
      count += added;
      if (count > 0) {
        rows.push([2 ** (power + 1), count]);
      }
    }
    return rows;
  }
}
