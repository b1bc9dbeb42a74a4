// The entries of a page above the leaves, one for each child.
//
//   key     the least that the child may have; that of the first entry means nothing
//   payload id u48 | stamp u32 | records below it u48
//
// The stamp names the version of the child, since the engine may find an outdated one.

import { writeU32 } from "../../base/index.ts";
import { getU32, getU48, setU48 } from "../paging/index.ts";
import type { Page } from "./page.ts";

const stampAt = 6;
const countAt = 10;
const payloadBytes = 16;

/** The slot of the child in which the key belongs. */
export function childFor(branch: Page, key: Uint8Array): number {
  const found = branch.find(key, 1);
  return found < 0 ? ~found - 1 : found;
}

/** The slot of the last child that may have keys below `end`. */
export function lastChildBelow(branch: Page, end: Uint8Array): number {
  const found = branch.find(end, 1);
  return (found < 0 ? ~found : found) - 1;
}

export function childId(branch: Page, slot: number): number {
  return getU48(branch.bytes, branch.payloadAt(slot));
}

export function childStamp(branch: Page, slot: number): number {
  return getU32(branch.bytes, branch.payloadAt(slot) + stampAt);
}

export function childRecords(branch: Page, slot: number): number {
  return getU48(branch.bytes, branch.payloadAt(slot) + countAt);
}

/** Of any page. */
export function recordsIn(page: Page): number {
  if (page.height === 0) {
    return page.count;
  }
  let sum = 0;
  for (let slot = 0; slot < page.count; slot++) {
    sum += childRecords(page, slot);
  }
  return sum;
}

// The functions below are for a branch that is open.

export function insertChild(branch: Page, slot: number, key: Uint8Array, child: Page): void {
  const at = branch.insert(slot, key, payloadBytes);
  setU48(branch.bytes, at + countAt, recordsIn(child));
  setChild(branch, slot, child);
}

export function setChild(branch: Page, slot: number, { id, stamp }: Page): void {
  const at = branch.payloadAt(slot);
  setU48(branch.bytes, at, id);
  writeU32(branch.bytes, at + stampAt, stamp);
}

export function addRecords(branch: Page, slot: number, count: number): void {
  const at = branch.payloadAt(slot) + countAt;
  setU48(branch.bytes, at, getU48(branch.bytes, at) + count);
}
