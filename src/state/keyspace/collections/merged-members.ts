// Union, intersection and difference of the members of sets and sorted sets. A member has the same
// key in each of them, so their keys are merged.

import { release03Level } from "../../../base/index.ts";
import { ByteRun, compareParts } from "../byte-run.ts";
import type { TakePart } from "../data-store.ts";
import type { Work } from "../work.ts";
import type { Collection } from "./collection.ts";
import { memberTag, nameAt } from "./hash-order.ts";
import { packedElementsMax } from "./packed-map.ts";

/** A look-up of a member costs as much as reading so many in order. */
const readsPerLookup = 16;
const allMembers = { start: Uint8Array.of(memberTag), end: Uint8Array.of(memberTag + 1) };

/** Which members of two sets are wanted: of either, of the left one only, or of both. */
export type Algebra = "union" | "difference" | "intersection";

/**
 * Shows each member once, in the order of a set. The first collection is the left one, and all
 * others together are the right one.
 */
export function mergeMembers(
  collections: readonly Collection[],
  algebra: Algebra,
  take: TakePart,
): void {
  const [first = new ByteRun(), ...others] = collections.map((collection) => {
    const run = new ByteRun();
    collection.visitKeys(run.add, allMembers).run();
    return run;
  });
  const right = mergeAll(others, algebra === "intersection" ? algebra : "union");
  const show: TakePart = (bytes, start, end) => take(bytes, start + nameAt, end);
  merge(first, right, others.length === 0 ? "union" : algebra, show);
}

/**
 * Whether reading all of these collections costs less than looking up the members of the first in
 * the others. Release 0.2 always counts the look-ups.
 */
export function isWorthReadingAll(
  { featureLevel }: Work,
  [first, ...others]: readonly { readonly size: number }[],
): boolean {
  const lookupCount = featureLevel < release03Level ? 0 : (first?.size ?? 0);
  return (
    lookupCount > packedElementsMax &&
    others.reduce((reads, { size }) => reads + size, 0) <= readsPerLookup * lookupCount
  );
}

/** Merges halves, so that a key is compared as often as the number of sets can be halved. */
function mergeAll(runs: readonly ByteRun[], algebra: Algebra): ByteRun {
  if (runs.length < 2) {
    return runs[0] ?? new ByteRun();
  }
  const middle = runs.length >> 1;
  const left = mergeAll(runs.slice(0, middle), algebra);
  const run = new ByteRun();
  merge(left, mergeAll(runs.slice(middle), algebra), algebra, run.add);
  return run;
}

function merge(left: ByteRun, right: ByteRun, algebra: Algebra, take: TakePart): void {
  const wantsRight = algebra === "union";
  const [wantsLeft, wantsShared] = [algebra !== "intersection", algebra !== "difference"];
  const [leftCount, rightCount] = [left.count, right.count];
  let [l, r, leftStart, rightStart] = [0, 0, 0, 0];
  while (l < leftCount || (wantsRight && r < rightCount)) {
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
}
