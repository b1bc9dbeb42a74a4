// A stable merge sort that yields between chunks. It orders indexes, so that the elements need no
// objects.

import type { Steps } from "../../../../base/index.ts";

type Compare = (first: number, second: number) => number;

/** Elements that one chunk sorts, and that one merges. */
const sortedMax = 4_096;
const mergedMax = 32_768;

/** The first `limit` of the indexes below `count`. Those that are equal stay as they are. */
export function* orderOf(count: number, compare: Compare, limit = count): Steps<Uint32Array> {
  const runs: Uint32Array[] = [];
  /** At least `limit` are not behind it, so that later ones count only if they are before it. */
  let bound: number | undefined;
  for (let first = 0; first < count; first += sortedMax) {
    const run = sortedRun(first, Math.min(count, first + sortedMax), compare, bound);
    runs.push(Uint32Array.from(run.slice(0, limit)));
    bound = run[limit - 1] ?? bound;
    yield;
  }
  return yield* mergeAll(runs, compare, limit);
}

function sortedRun(first: number, end: number, compare: Compare, bound?: number): number[] {
  const run: number[] = [];
  for (let index = first; index < end; index++) {
    if (bound === undefined || compare(index, bound) < 0) {
      run.push(index);
    }
  }
  return run.sort(compare);
}

function* mergeAll(
  runs: readonly Uint32Array[],
  compare: Compare,
  limit: number,
): Steps<Uint32Array> {
  if (runs.length < 2) {
    return runs[0] ?? new Uint32Array(0);
  }
  const middle = runs.length >> 1;
  const left = yield* mergeAll(runs.slice(0, middle), compare, limit);
  const right = yield* mergeAll(runs.slice(middle), compare, limit);
  const merged = new Uint32Array(Math.min(limit, left.length + right.length));
  for (let [done, leftDone] = [0, 0]; done < merged.length; done += mergedMax) {
    const part = merged.subarray(done, done + mergedMax);
    leftDone += fill(part, left.subarray(leftDone), right.subarray(done - leftDone), compare);
    yield;
  }
  return merged;
}

/** Returns how many it has taken of `left`. */
function fill(merged: Uint32Array, left: Uint32Array, right: Uint32Array, compare: Compare) {
  let [l, r] = [0, 0];
  for (let at = 0; at < merged.length; at++) {
    const isLeft =
      r === right.length ||
      (l < left.length && compare(left[l] as number, right[r] as number) <= 0);
    merged[at] = (isLeft ? left[l++] : right[r++]) as number;
  }
  return l;
}
