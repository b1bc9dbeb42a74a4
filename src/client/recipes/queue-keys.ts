// Reads the keys of a queue: "items/<id>" for each item, "claims/<id>" for those in work. An id is
// "<priority>/<place>". A queue named "<name>/items/7" has its keys in the same ranges, but deeper.

import type { CallOptions } from "../transport/index.ts";
import type { Quorate } from "../sdk/index.ts";

export interface FreeItems {
  /** The ids of the first items that nobody has. */
  readonly free: readonly string[];
  /** The number of items in work. */
  readonly takenCount: number;
  /** The revision of the read. */
  readonly revision: number;
}

/** Items that are read beyond those in work, since other workers may take the first ones. */
export const spareItems = 16;
const countPageSize = 1_000;

/** ":" is the character after the digits. */
const items = { from: "items/0", to: "items/:" };
const claims = { from: "claims/0", to: "claims/:" };

export function isItemKey(key: string): boolean {
  return /^items\/\d{5}\/\d[^/]*$/.test(key);
}

export function isClaimKey(key: string): boolean {
  return /^claims\/\d{5}\/\d[^/]*$/.test(key);
}

export function idOf(key: string): string {
  return key.slice(key.indexOf("/") + 1);
}

/** The first key that may be an item after `key`, which skips the rest of a nested queue's range. */
function keyAfter(key: string): string {
  const nested = /^(items\/[^/]*\/[^/]*)\//.exec(key)?.[1];
  return nested === undefined ? `${key}\0` : `${nested}0`;
}

/** `takenGuess` is how many items were in work at the last time. One read, as a rule. */
export async function findFreeItems(
  store: Quorate,
  takenGuess: number,
  call: CallOptions,
): Promise<FreeItems> {
  let firstRevision: number | undefined;
  for (let { from } = items, limit = takenGuess + spareItems; ;) {
    const done = await store
      .txn()
      .do(store.op.keys(claims), store.op.keys({ ...items, from }, { limit }))
      .commit(call);
    firstRevision ??= done.revision;
    const [claimKeys = [], itemKeys = []] = done.succeeded ? done.results : [];
    const taken = new Set(claimKeys.filter(isClaimKey).map(idOf));
    const ids = itemKeys.filter(isItemKey).map(idOf);
    const free = ids.filter((id) => !taken.has(id)).slice(0, spareItems);
    const last = itemKeys[limit - 1];
    if (free.length > 0 || last === undefined) {
      return { free, takenCount: taken.size, revision: firstRevision };
    }
    from = keyAfter(last);
    limit = taken.size + spareItems;
  }
}

/** The number of items at one revision. Rejects with CompactedError if that is gone meanwhile. */
export async function countItems(store: Quorate, call: CallOptions): Promise<number> {
  const first = await store
    .txn()
    .do(store.op.keys(items, { limit: countPageSize }))
    .commit(call);
  const then = { revision: first.revision, ...call };
  let keys = first.succeeded ? first.results[0] : [];
  for (let count = 0; ;) {
    count += keys.filter(isItemKey).length;
    const last = keys[countPageSize - 1];
    if (last === undefined) {
      return count;
    }
    let from = keyAfter(last);
    if (isItemKey(last)) {
      // The store counts the other items of this priority.
      const to = `${last.slice(0, last.lastIndexOf("/"))}/1`;
      count += await store.count({ from, to }, then);
      from = to;
    }
    keys = await Array.fromAsync(
      store.range({ ...items, from }, { limit: countPageSize, ...then }).keys(),
    );
  }
}
