// Sorts all leases by the time that is left of them, in steps: there may be half a million. Radix
// sort, digit by digit from the lowest, compares nothing and takes the same time for any leases.

import type { Steps } from "../../base/index.ts";

const digitBits = 11;
const digits = 1 << digitBits;
/** A pass over more leases than this is a step of its own. */
const stepLeasesMin = 16_384;

/**
 * Sorts `ids` by `times`, whole numbers from 0 on that belong to them, and then by id. It takes
 * ownership of both arrays.
 */
export function* sortByTime(ids: BigUint64Array, times: Float64Array): Steps<BigUint64Array> {
  const halves = new Uint32Array(ids.buffer);
  const isLittleEndian = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1;
  const low = isLittleEndian ? 0 : 1;
  const keys = [
    (at: number) => halves[2 * at + low] as number,
    (at: number) => halves[2 * at + 1 - low] as number,
    (at: number) => (times[at] as number) >>> 0,
    (at: number) => ((times[at] as number) / 2 ** 32) >>> 0,
  ];
  let order = new Uint32Array(ids.length).map((_, at) => at);
  let next = new Uint32Array(ids.length);
  for (const key of keys) {
    for (let shift = 0; shift < 32; shift += digitBits) {
      if (sortByDigit(order, next, key, shift)) {
        [order, next] = [next, order];
      }
      if (ids.length > stepLeasesMin) {
        yield;
      }
    }
  }
  return new BigUint64Array(ids.length).map((_, at) => ids[order[at] as number] as bigint);
}

/** False when all have the same digit: then nothing was written to `to`. */
function sortByDigit(
  from: Uint32Array,
  to: Uint32Array,
  key: (at: number) => number,
  shift: number,
): boolean {
  const counts = new Uint32Array(digits);
  for (let at = 0; at < from.length; at++) {
    (counts[(key(at) >>> shift) & (digits - 1)] as number)++;
  }
  if (counts.includes(from.length)) {
    return false;
  }
  let before = 0;
  for (let digit = 0; digit < digits; digit++) {
    const count = counts[digit] as number;
    counts[digit] = before;
    before += count;
  }
  for (const at of from) {
    const digit = (key(at) >>> shift) & (digits - 1);
    to[counts[digit] as number] = at;
    (counts[digit] as number)++;
  }
  return true;
}
