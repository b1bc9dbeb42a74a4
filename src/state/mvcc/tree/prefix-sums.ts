// A Fenwick tree: prefix sums over a list of counts that change.

/** A change, a sum and a search each take a logarithmic number of steps in one small array. */
export class PrefixSums {
  /** Place i, counted from 1, has the sum of the last (i & -i) counts up to the i-th. */
  readonly #sums: Int32Array;

  constructor(counts: readonly number[]) {
    const sums = new Int32Array(counts.length + 1);
    sums.set(counts, 1);
    for (let i = 1; i < sums.length; i++) {
      const above = i + (i & -i);
      if (above < sums.length) {
        sums[above] = (sums[above] as number) + (sums[i] as number);
      }
    }
    this.#sums = sums;
  }

  add(index: number, change: number): void {
    const sums = this.#sums;
    for (let i = index + 1; i < sums.length; i += i & -i) {
      sums[i] = (sums[i] as number) + change;
    }
  }

  /** The sum of the counts before an index, which may be the one behind the last. */
  before(index: number): number {
    let sum = 0;
    for (let i = index; i > 0; i &= i - 1) {
      sum += this.#sums[i] as number;
    }
    return sum;
  }

  /** The first index up to which the counts add up to more than `rank`, or the length. */
  indexAtRank(rank: number): number {
    const sums = this.#sums;
    let index = 0;
    let left = rank;
    for (let step = 1 << (31 - Math.clz32(sums.length)); step > 0; step >>= 1) {
      if (index + step < sums.length && (sums[index + step] as number) <= left) {
        index += step;
        left -= sums[index] as number;
      }
    }
    return index;
  }
}
