// The entry of a key in the key tree.
//
//   flags 1 | mod revision 6, sub 4 | create revision 6 | version 6 | depth 4 | lease 8 | size 4
//   | anchors, 10 each
//
// `mod` is the position of the key's newest event. A deleted key keeps its entry, a tombstone with
// the create revision and version of the deleted pair, until compaction has passed it. `depth`
// counts the key's events; `size` is the size of the newest one in its block. Two flags tell whether
// its value begins with a zero byte (`DataReader.presence`). In the data store, where no key has a
// lease, that field has the number that the value begins with, 6 bytes, if there is one.
//
// Anchors make old versions quick to find. Anchor k (1 to 7) is the newest event whose depth is a
// multiple of 8^k. An event at such a depth also stores the anchors 1..k as they were before it. So
// any older event is at most 8 steps on each of 7 levels away, whatever the number of versions.
// (Beyond 2 million versions, each further 2 million add a step.)

import { noLease, writeU32 } from "../../../base/index.ts";
import type { LeaseId } from "../../../base/index.ts";
import { numberMark } from "../../records/index.ts";
import { getLease, setLease } from "../numbers.ts";
import { getU32, getU48, setU48 } from "../../paging/index.ts";
import { extrasMax } from "./page.ts";
import { extraBytes, hiddenFlag } from "./page-layout.ts";
import type { Page } from "./page.ts";
import type { TreeLayout } from "./tree-layout.ts";

export const keyPayloadBytes = 38;
export const modAt = 1;
export const subAt = 7;
const createAt = 11;
const versionAt = 17;
export const depthAt = 23;
export const leaseAt = 27;
export const sizeAt = 35;
const anchorsAt = 1 + keyPayloadBytes;
/** Of the number in a value. */
const numberBytes = 8;
/** Neither of them: not known, since an earlier version wrote the entry. */
const beginsWithZeroFlag = 2;
const beginsOtherwiseFlag = 4;
/** The flags that count the anchors. */
export const anchorsMask = 0x70;
export const keyImageBytesMax = anchorsAt + extrasMax * extraBytes;

export const keyLayout: TreeLayout = {
  id: 1,
  payloadBytes: keyPayloadBytes,
  revisionOf: (page, slot) => {
    const at = page.imageAt(slot);
    const isDeleted = ((page.bytes[at] as number) & hiddenFlag) !== 0;
    return getU48(page.bytes, at + (isDeleted ? modAt : createAt));
  },
  pinLast: false,
};

/**
 * The same for the data store, whose quota is for what exists: an entry counts for its newest event
 * too, and that of a deleted key for nothing.
 */
export const dataKeyLayout: TreeLayout = {
  ...keyLayout,
  weigh: (page, slot) =>
    isDeletedAt(page, slot) ? 0 : page.weightAt(slot) + eventSizeAt(page, slot),
  changedAt: modRevisionAt,
};

/** Lease attachments: lease id (8) + key, without payload. */
export const leaseLayout: TreeLayout = {
  id: 2,
  payloadBytes: 0,
  revisionOf: () => 0,
  pinLast: false,
};

/** The entry of one key, read out of a page or about to be written to one. */
export class KeyEntry {
  deleted = false;
  mod = 0;
  sub = 0;
  create = 0;
  version = 0;
  depth = 0;
  lease: LeaseId = noLease;
  /** Bytes of the newest event in its block. */
  size = 0;
  /** Whether its value begins with a zero byte; not for a deletion. */
  beginsWithZero = false;
  /** What its value has behind `numberMark`, in the data store; 0 without such a value. */
  number = 0;
  anchors = 0;
  readonly anchorRevision: number[] = new Array<number>(extrasMax + 1).fill(0);
  readonly anchorSub: number[] = new Array<number>(extrasMax + 1).fill(0);
  readonly #isOfData: boolean;

  /** `isOfData`: of the data store. */
  constructor(isOfData: boolean) {
    this.#isOfData = isOfData;
  }

  /** Makes it that of a key never written. */
  clear(): void {
    this.deleted = true;
    this.mod = 0;
    this.sub = 0;
    this.create = 0;
    this.version = 0;
    this.depth = 0;
    this.lease = noLease;
    this.size = 0;
    this.anchors = 0;
  }

  read(page: Page, slot: number): void {
    const b = page.bytes;
    const at = page.imageAt(slot);
    const flags = b[at] as number;
    this.deleted = (flags & hiddenFlag) !== 0;
    this.mod = getU48(b, at + modAt);
    this.sub = getU32(b, at + subAt);
    this.create = getU48(b, at + createAt);
    this.version = getU48(b, at + versionAt);
    this.depth = getU32(b, at + depthAt);
    if (this.#isOfData) {
      this.number = getU48(b, at + leaseAt);
    } else {
      this.lease = getLease(b, at + leaseAt);
    }
    this.size = getU32(b, at + sizeAt);
    this.beginsWithZero = (flags & beginsWithZeroFlag) !== 0;
    this.anchors = (flags >> 4) & 7;
    let anchor = at + anchorsAt;
    for (let k = 1; k <= this.anchors; k++) {
      this.anchorRevision[k] = getU48(b, anchor);
      this.anchorSub[k] = getU32(b, anchor + 6);
      anchor += extraBytes;
    }
  }

  /** Writes the image of an entry whose newest event is known here; `imageLength` tells its end. */
  write(b: Uint8Array, at = 0): void {
    const first = this.beginsWithZero ? beginsWithZeroFlag : beginsOtherwiseFlag;
    b[at] = (this.anchors << 4) | (this.deleted ? hiddenFlag : first);
    setU48(b, at + modAt, this.mod);
    writeU32(b, at + subAt, this.sub);
    setU48(b, at + createAt, this.create);
    setU48(b, at + versionAt, this.version);
    writeU32(b, at + depthAt, this.depth);
    if (this.#isOfData) {
      setU48(b, at + leaseAt, this.number);
    } else {
      setLease(b, at + leaseAt, this.lease);
    }
    writeU32(b, at + sizeAt, this.size);
    let anchor = at + anchorsAt;
    for (let k = 1; k <= this.anchors; k++) {
      setU48(b, anchor, this.anchorRevision[k] as number);
      writeU32(b, anchor + 6, this.anchorSub[k] as number);
      anchor += extraBytes;
    }
  }

  /** Notes how the value of its newest event begins. */
  noteValue(value: Uint8Array): void {
    // Code that has read beyond an array's end is slower from then on.
    this.beginsWithZero = value.length > 0 && value[0] === 0;
    const hasNumber =
      this.#isOfData &&
      value.length >= numberBytes + 1 &&
      value[0] === numberMark &&
      // A greater one is left to the value.
      value[1] === 0 &&
      value[2] === 0;
    this.number = hasNumber ? getU48(value, 3) : 0;
  }

  /** Moves on to a new event at `depth`, whose level is `level`. */
  advance(depth: number, level: number, revision: number, sub: number, size: number): void {
    this.depth = depth;
    this.mod = revision;
    this.sub = sub;
    this.size = size;
    for (let k = 1; k <= level; k++) {
      this.anchorRevision[k] = revision;
      this.anchorSub[k] = sub;
    }
    if (level > this.anchors) {
      this.anchors = level;
    }
  }
}

/** The greatest k, at most 7, for which 8^k divides `depth`. */
export function levelOf(depth: number): number {
  if ((depth & 7) !== 0) {
    return 0;
  }
  let level = 1;
  for (let rest = depth >>> 3; (rest & 7) === 0 && level < extrasMax; rest >>>= 3) {
    level++;
  }
  return level;
}

/** The entry's newest event. */
export function modRevisionAt(page: Page, slot: number): number {
  return getU48(page.bytes, page.imageAt(slot) + modAt);
}

export function modSubAt(page: Page, slot: number): number {
  return getU32(page.bytes, page.imageAt(slot) + subAt);
}

export function isDeletedAt(page: Page, slot: number): boolean {
  return ((page.bytes[page.imageAt(slot)] as number) & hiddenFlag) !== 0;
}

/** Whether the value of the key begins with a zero byte; undefined when only the value tells. */
export function beginsWithZeroAt(page: Page, slot: number): boolean | undefined {
  const flags = page.bytes[page.imageAt(slot)] as number;
  return (flags & (beginsWithZeroFlag | beginsOtherwiseFlag)) === 0
    ? undefined
    : (flags & beginsWithZeroFlag) !== 0;
}

/** `KeyEntry.number`, in the data store; 0 also where an earlier version wrote the entry. */
export function numberAt(page: Page, slot: number): number {
  return getU48(page.bytes, page.imageAt(slot) + leaseAt);
}

export function hasLeaseAt(page: Page, slot: number): boolean {
  const at = page.imageAt(slot) + leaseAt;
  return getU32(page.bytes, at) !== 0 || getU32(page.bytes, at + 4) !== 0;
}

/** What the newest event takes in its block, bytes. */
export function eventSizeAt(page: Page, slot: number): number {
  return getU32(page.bytes, page.imageAt(slot) + sizeAt);
}

/**
 * Whether the key existed at a revision, as far as the entry's own numbers tell; undefined = only
 * older events do.
 */
export function existenceAt(page: Page, slot: number, revision: number): boolean | undefined {
  const b = page.bytes;
  const at = page.imageAt(slot);
  if (getU48(b, at + modAt) <= revision) {
    return ((b[at] as number) & hiddenFlag) === 0;
  }
  return getU48(b, at + createAt) <= revision ? true : undefined;
}
