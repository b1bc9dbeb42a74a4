// The keys under which the data store lies in the engine.
//
//   "y" 0         the root and the totals (record-store.ts)
//   "y" 1         deleted keys (deletions.ts)
//   "y" 2 id(6)   marks a block that only a pinned reader needs, and that a start deletes
//   "y" 3 id(6)   a block: a page if the id is even, else a large value

import { newOffHeapBytes } from "../../base/index.ts";
import { getU48, setU48 } from "../paging/index.ts";

const storeMark = 0x79;
const retiredTag = 2;
const blockTag = 3;

export const metaKeys = [Uint8Array.of(storeMark, 0), Uint8Array.of(storeMark, 1)] as const;
export const retiredRange = {
  from: Uint8Array.of(storeMark, retiredTag),
  to: Uint8Array.of(storeMark, retiredTag + 1),
} as const;

export function isStoreKey(key: Uint8Array): boolean {
  return key[0] === storeMark;
}

export function blockKey(id: number): Uint8Array {
  return keyOf(blockTag, id);
}

export function retiredKey(id: number): Uint8Array {
  return keyOf(retiredTag, id);
}

export function idOfKey(key: Uint8Array): number {
  return getU48(key, 2);
}

function keyOf(tag: number, id: number): Uint8Array {
  const key = newOffHeapBytes(8);
  key[0] = storeMark;
  key[1] = tag;
  setU48(key, 2, id);
  return key;
}
