// What very many members of sets have together and apart, without an object for each of them: that
// would cost several times as much. For who only reads.

import type { Steps } from "../base/index.ts";
import type { TakePart } from "./data-store.ts";
import { nameAt } from "./scattered.ts";
import type { SetMembers } from "./set-members.ts";
import type { Visit } from "./visit.ts";

/** A look-up of a member costs as much as reading so many in order. */
const readsPerLookup = 16;
const stepKeys = 16_384;

/** The keys of members in order, end to end. */
class KeyRun {
  bytes: Uint8Array = new Uint8Array(4096);
  readonly ends: number[] = [];
  #end = 0;

  startOf(index: number): number {
    return index === 0 ? 0 : (this.ends[index - 1] as number);
  }

  readonly add: TakePart = (bytes, start, end) => {
    const from = this.#end;
    const to = from + end - start;
    if (to > this.bytes.length) {
      const grown = new Uint8Array(2 * to);
      grown.set(this.bytes.subarray(0, from));
      this.bytes = grown;
    }
    const own = this.bytes;
    for (let at = from, other = start; at < to; at++, other++) {
      own[at] = bytes[other] as number;
    }
    this.#end = to;
    this.ends.push(to);
  };
}

/** Which members of two sets are wanted: of either, of the left one only, or of both. */
export type Algebra = "union" | "difference" | "intersection";

/** The first set is the left one, and all others together are the right one. */
export class MergedMembers {
  /** To be made before `show`. */
  readonly visits: Visit[] = [];
  readonly #runs: KeyRun[];
  readonly #algebra: Algebra;

  constructor(sets: readonly SetMembers[], algebra: Algebra) {
    this.#algebra = algebra;
    this.#runs = sets.map((set) => {
      const run = new KeyRun();
      if (set.isVisitable) {
        this.visits.push(set.visitOfKeys(run.add));
      } else {
        set.keys().forEach((key) => run.add(key, 0, key.length));
      }
      return run;
    });
  }

  /** Shows the members once, in the order that a set has. */
  *show(take: TakePart): Steps<void> {
    const algebra = this.#algebra;
    const [first = new KeyRun(), ...others] = this.#runs;
    const right = yield* mergeAll(others, algebra === "intersection" ? algebra : "union");
    const show: TakePart = (bytes, start, end) => take(bytes, start + nameAt, end);
    yield* merge(first, right, others.length === 0 ? "union" : algebra, show);
  }
}

/** Whether merging costs less than to look the members of the first set up in the others. */
export function isWorthMerging([first, ...others]: readonly SetMembers[]): boolean {
  if (first?.isVisitable !== true) {
    return false;
  }
  const readsMax = readsPerLookup * first.size;
  return others.reduce((reads, set) => reads + set.size, 0) <= readsMax;
}

/** Merges halves, so that a key is compared as often as the number of sets can be halved. */
function* mergeAll(runs: readonly KeyRun[], algebra: Algebra): Steps<KeyRun> {
  if (runs.length < 2) {
    return runs[0] ?? new KeyRun();
  }
  const middle = runs.length >> 1;
  const left = yield* mergeAll(runs.slice(0, middle), algebra);
  const right = yield* mergeAll(runs.slice(middle), algebra);
  const run = new KeyRun();
  yield* merge(left, right, algebra, run.add);
  return run;
}

function* merge(left: KeyRun, right: KeyRun, algebra: Algebra, take: TakePart): Steps<void> {
  const places: Places = [0, 0];
  while (mergeSome(left, right, algebra, take, places)) {
    yield;
  }
}

/** How many keys of the left run are done, and of the right one. */
type Places = [left: number, right: number];

/** Returns whether more is left. Apart from the generator, in which its loop would be slow. */
function mergeSome(
  left: KeyRun,
  right: KeyRun,
  algebra: Algebra,
  take: TakePart,
  places: Places,
): boolean {
  const wantsRight = algebra === "union";
  const [wantsLeft, wantsShared] = [algebra !== "intersection", algebra !== "difference"];
  const [leftCount, rightCount] = [left.ends.length, right.ends.length];
  let [l, r] = places;
  let [leftStart, rightStart] = [left.startOf(l), right.startOf(r)];
  for (let keys = 0; l < leftCount || (wantsRight && r < rightCount); keys++) {
    if (keys === stepKeys) {
      [places[0], places[1]] = [l, r];
      return true;
    }
    const leftEnd = left.ends[l] ?? leftStart;
    const rightEnd = right.ends[r] ?? rightStart;
    const order =
      l === leftCount
        ? 1
        : r === rightCount
          ? -1
          : compareParts(left.bytes, leftStart, leftEnd, right.bytes, rightStart, rightEnd);
    if (order < 0 ? wantsLeft : order === 0 && wantsShared) {
      take(left.bytes, leftStart, leftEnd);
    } else if (order > 0 && wantsRight) {
      take(right.bytes, rightStart, rightEnd);
    }
    if (order <= 0) {
      l++;
      leftStart = leftEnd;
    }
    if (order >= 0) {
      r++;
      rightStart = rightEnd;
    }
  }
  return false;
}

/** As `compareBytes`. */
function compareParts(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  for (let [i, j] = [aStart, bStart]; i < aEnd && j < bEnd; i++, j++) {
    const difference = (a[i] as number) - (b[j] as number);
    if (difference !== 0) {
      return difference;
    }
  }
  return aEnd - aStart - (bEnd - bStart);
}
