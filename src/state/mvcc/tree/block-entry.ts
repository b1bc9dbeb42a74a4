// An entry of the block tree: the position of a block's first event, its flags, size and dead
// bytes.

import { writeU32 } from "../../../base/index.ts";
import { getU32, getU48, setU48 } from "../../paging/index.ts";
import { hiddenFlag } from "./page-layout.ts";
import type { Page } from "./page.ts";
import type { TreeLayout } from "./tree-layout.ts";

/** Of a key of the block tree. */
export const positionBytes = 10;
const sizeAt = 1;
const deadAt = 5;
const payloadBytes = 8;

/**
 * An entry is hidden once half of its block is dead, so that the directory's counts lead
 * compaction to such blocks.
 */
export const blockLayout: TreeLayout = {
  id: 3,
  payloadBytes,
  weigh: (page, slot) => {
    const at = page.imageAt(slot);
    return getU32(page.bytes, at + sizeAt) - getU32(page.bytes, at + deadAt);
  },
  revisionOf: () => 0,
  pinLast: true,
};

export interface BlockEntry {
  readonly revision: number;
  readonly sub: number;
  readonly sizeBytes: number;
  readonly deadBytes: number;
}

export function readBlockEntry(page: Page, slot: number): BlockEntry {
  const key = page.keyAt(slot);
  const at = page.imageAt(slot);
  return {
    revision: getU48(key, 0),
    sub: getU32(key, 6),
    sizeBytes: getU32(page.bytes, at + sizeAt),
    deadBytes: getU32(page.bytes, at + deadAt),
  };
}

export function writeBlockImage(image: Uint8Array, entry: BlockEntry): void {
  writeImage(image, entry.sizeBytes, entry.deadBytes);
}

function writeImage(image: Uint8Array, sizeBytes: number, deadBytes: number): void {
  image[0] = deadBytes * 2 >= sizeBytes ? hiddenFlag : 0;
  writeU32(image, sizeAt, sizeBytes);
  writeU32(image, deadAt, deadBytes);
}

/** Counts more of a block's bytes as dead, but no more than it has. Returns how many more. */
export function writeMoreDead(image: Uint8Array, page: Page, slot: number, bytes: number): number {
  const at = page.imageAt(slot);
  const sizeBytes = getU32(page.bytes, at + sizeAt);
  const beforeBytes = getU32(page.bytes, at + deadAt);
  const deadBytes = Math.min(beforeBytes + bytes, sizeBytes);
  writeImage(image, sizeBytes, deadBytes);
  return deadBytes - beforeBytes;
}

export function blockSizeAt(page: Page, slot: number): number {
  return getU32(page.bytes, page.imageAt(slot) + sizeAt);
}

/** The key of the block tree for a position; written into `key` if that is given. */
export function positionKey(
  revision: number,
  sub: number,
  key: Uint8Array = new Uint8Array(positionBytes),
): Uint8Array {
  setU48(key, 0, revision);
  writeU32(key, 6, sub);
  return key;
}

/** Says what is wrong with a block whose record has another length than its entry. */
export function sizeMismatch(found: number, expected: number): string {
  return `has ${found} bytes, not ${expected} as indexed`;
}
