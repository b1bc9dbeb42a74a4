// The sizes and the header of a page record (page.ts draws it), and the validation of its entries.

import { skipEqual, writeU32 } from "../../../base/index.ts";
import { getU24, headOf, setU24 } from "../numbers.ts";
import { getU32 } from "../../paging/index.ts";

export const format = 1;
export const headerBytes = 32;
export const slotBytes = 7;
/** Suffix length and flags. */
export const entryHeadBytes = 4;
/** One extra: a position in history, revision(6) and sub(4). */
export const extraBytes = 10;
export const hiddenFlag = 1;
const sizeClassBytes = 1024;

/**
 * The size of a buffer with about `slackBytes` to spare. There are few sizes: otherwise the gap
 * that a buffer leaves in the C library's heap is often a little too small for the next.
 */
export function capacityFor(needBytes: number, slackBytes: number): number {
  const wantedBytes = needBytes + slackBytes;
  if (wantedBytes < 2 * sizeClassBytes) {
    return wantedBytes;
  }
  const least = Math.ceil(needBytes / sizeClassBytes);
  return Math.max(least, Math.floor(wantedBytes / sizeClassBytes)) * sizeClassBytes;
}

/** Without the stamp and the revision, which are 0 before the page is written. */
export function putHead(
  record: Uint8Array,
  page: { readonly payloadBytes: number; readonly count: number; readonly visible: number },
  prefixBytes: number,
  heapEnd: number,
): void {
  record[0] = format;
  record[1] = page.payloadBytes;
  setU24(record, 2, prefixBytes);
  setU24(record, 5, page.count);
  setU24(record, 8, page.visible);
  writeU32(record, 11, heapEnd);
}

/**
 * Whether the entries fill a page from `heapStart` to its slots, with nothing between them, in the
 * order of their keys; a key out of its place would be found by a walk and by no search.
 */
export function entriesAddUp(
  b: Uint8Array,
  payloadBytes: number,
  heapStart: number,
  expected: { readonly count: number; readonly visible: number },
): boolean {
  const heapEnd = b.length - expected.count * slotBytes;
  let bytes = heapStart;
  let visible = 0;
  let slot = heapEnd;
  let headBefore = -1;
  let suffixBefore = 0;
  let endBefore = 0;
  for (let left = expected.count; left > 0; left--) {
    const entry = getU24(b, slot);
    if (entry < heapStart || entry + entryHeadBytes > heapEnd) {
      return false;
    }
    const flags = b[entry + 3] as number;
    const suffix = entry + entryHeadBytes + payloadBytes + (flags >> 4) * extraBytes;
    const end = suffix + getU24(b, entry);
    const head = getU32(b, slot + 3);
    if (end > heapEnd || head !== headOf(b, suffix, end) || head < headBefore) {
      return false;
    }
    if (head === headBefore && !isBelow(b, suffixBefore, endBefore, suffix, end)) {
      return false;
    }
    bytes += end - entry;
    visible += 1 - (flags & hiddenFlag);
    slot += slotBytes;
    headBefore = head;
    suffixBefore = suffix;
    endBefore = end;
  }
  return bytes === heapEnd && visible === expected.visible;
}

/** Whether one suffix is ordered before another whose head is the same. */
function isBelow(
  b: Uint8Array,
  low: number,
  lowEnd: number,
  high: number,
  highEnd: number,
): boolean {
  const common = Math.min(lowEnd - low, highEnd - high);
  for (let i = Math.max(4, skipEqual(b, low, b, high, common)); i < common; i++) {
    const order = (b[low + i] as number) - (b[high + i] as number);
    if (order !== 0) {
      return order < 0;
    }
  }
  return lowEnd - low < highEnd - high;
}
