// Bounds the bytes that one batch of removals holds in memory. A bound on records would not: a key
// or an element may have megabytes, and so may a value that must be read to remove its key.

export const removedBytesMax: number = 16 * 1024 * 1024;

/** A batch ends with the record that exhausts it. All members must count the same. */
export interface RemovalBudget {
  bytesLeft: number;
}

/** Calls `remove` for keys until the budget is used up; returns for how many. */
export function removeWithin(
  budget: RemovalBudget,
  keys: readonly Uint8Array[],
  remove: (key: Uint8Array) => void,
): number {
  let count = 0;
  for (; count < keys.length && budget.bytesLeft > 0; count++) {
    const key = keys[count] as Uint8Array;
    remove(key);
    budget.bytesLeft -= key.length;
  }
  return count;
}
