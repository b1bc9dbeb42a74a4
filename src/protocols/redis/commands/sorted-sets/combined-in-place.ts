// Stores a union or difference in one of its sources, as in `ZUNIONSTORE total 2 total today`. Only
// the members of the other sources are written then, so the target may be of any size.

import { equalBytes } from "../../../../base/index.ts";
import { type Algebra, packedElementsMax } from "../../../../state/keyspace/index.ts";
import type { CommandContext } from "../command.ts";

interface Sized {
  readonly size: number;
}

interface InPlace<Source> {
  readonly own: Source;
  readonly others: readonly Source[];
}

/** `sources` are those of `keys`. Undefined where the target is better made anew. */
export function inPlaceOf<Source extends Sized>(
  algebra: Algebra,
  target: Uint8Array,
  keys: readonly Uint8Array[],
  sources: readonly Source[],
): InPlace<Source> | undefined {
  const at = keys.findIndex((key) => equalBytes(key, target));
  const isKept = algebra === "union" ? at >= 0 : algebra === "difference" && at === 0;
  if (!isKept) {
    return undefined;
  }
  const own = sources[at] as Source;
  const others = sources.toSpliced(at, 1);
  const { size } = own;
  // So the target is not among the others, and does not become empty.
  const isMost =
    size > packedElementsMax && others.reduce((sum, other) => sum + other.size, 0) <= size / 2;
  return isMost ? { own, others } : undefined;
}

/** As if it was replaced: it has no deadline, and has changed even if its members have not. */
export function noteStored(
  { database, notify }: CommandContext,
  eventClass: "s" | "z",
  event: string,
  target: Uint8Array,
): void {
  database.setDeadline(target, 0);
  notify(eventClass, event, target);
}
