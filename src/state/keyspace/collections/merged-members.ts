// Read-only union, intersection and difference of large sets, by merging their keys. An object for
// each member would cost several times as much.

import type { Steps } from "../../../base/index.ts";
import { ByteRun, compareParts } from "../byte-run.ts";
import type { TakePart } from "../data-store.ts";
import { nameAt } from "./hash-order.ts";
import type { SetMembers } from "./set-members.ts";
import type { Visit } from "./visit.ts";

/** A look-up of a member costs as much as reading so many in order. */
const readsPerLookup = 16;
const stepKeys = 16_384;

/** Which members of two sets are wanted: of either, of the left one only, or of both. */
export type Algebra = "union" | "difference" | "intersection";

/** The first set is the left one, and all others together are the right one. */
export class MergedMembers {
  /** Must be run before `show`. */
  readonly visits: Visit[] = [];
  /** The keys of the members of each set, in order. */
  readonly #runs: ByteRun[];
  readonly #algebra: Algebra;

  constructor(sets: readonly SetMembers[], algebra: Algebra) {
    this.#algebra = algebra;
    this.#runs = sets.map((set) => {
      const run = new ByteRun();
      if (set.isVisitable) {
        this.visits.push(set.visitOfKeys(run.add));
      } else {
        set.keys().forEach((key) => run.add(key, 0, key.length));
      }
      return run;
    });
  }

  /** Visits each member once, in the order of a set. */
  *show(take: TakePart): Steps<void> {
    const algebra = this.#algebra;
    const [first = new ByteRun(), ...others] = this.#runs;
    const right = yield* mergeAll(others, algebra === "intersection" ? algebra : "union");
    const show: TakePart = (bytes, start, end) => take(bytes, start + nameAt, end);
    yield* merge(first, right, others.length === 0 ? "union" : algebra, show);
  }
}

/** Whether merging costs less than to look the members of the first set up in the others. */
export function isWorthMerging([first, ...others]: readonly SetMembers[]): boolean {
  return first?.isVisitable === true && isWorthReadingAll(first.size, others);
}

/** Whether reading all of these collections costs less than so many look-ups in them. */
export function isWorthReadingAll(
  lookupCount: number,
  collections: readonly { readonly size: number }[],
): boolean {
  return collections.reduce((reads, { size }) => reads + size, 0) <= readsPerLookup * lookupCount;
}

/** Merges halves, so that a key is compared as often as the number of sets can be halved. */
function* mergeAll(runs: readonly ByteRun[], algebra: Algebra): Steps<ByteRun> {
  if (runs.length < 2) {
    return runs[0] ?? new ByteRun();
  }
  const middle = runs.length >> 1;
  const left = yield* mergeAll(runs.slice(0, middle), algebra);
  const right = yield* mergeAll(runs.slice(middle), algebra);
  const run = new ByteRun();
  yield* merge(left, right, algebra, run.add);
  return run;
}

function* merge(left: ByteRun, right: ByteRun, algebra: Algebra, take: TakePart): Steps<void> {
  const places: Places = [0, 0];
  while (mergeSome(left, right, algebra, take, places)) {
    yield;
  }
}

/** The positions in the left run and in the right one. */
type Places = [left: number, right: number];

/** Returns whether more is left. It is no part of the generator, where its loop would be slow. */
function mergeSome(
  left: ByteRun,
  right: ByteRun,
  algebra: Algebra,
  take: TakePart,
  places: Places,
): boolean {
  const wantsRight = algebra === "union";
  const [wantsLeft, wantsShared] = [algebra !== "intersection", algebra !== "difference"];
  const [leftCount, rightCount] = [left.count, right.count];
  let [l, r] = places;
  let [leftStart, rightStart] = [left.startOf(l), right.startOf(r)];
  for (let keys = 0; l < leftCount || (wantsRight && r < rightCount); keys++) {
    if (keys === stepKeys) {
      [places[0], places[1]] = [l, r];
      return true;
    }
    const leftEnd = l < leftCount ? left.endOf(l) : leftStart;
    const rightEnd = r < rightCount ? right.endOf(r) : rightStart;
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
