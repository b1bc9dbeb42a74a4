// Deletes neighbouring keys of a page without decoding their entries, for ranges of very many keys.
//
// It writes the same bytes as `Writer` does key by key, but only in the common case: the key has no
// lease, its event needs no jumps, and the tail block has space. Other keys are left to `Writer`.

import { joinHalves, varintLength, writeVarint } from "../../../base/index.ts";
import { deleteFlag, fixedBytes } from "../history/history-block.ts";
import { anchorsMask, depthAt, leaseAt, levelOf, modAt, sizeAt, subAt } from "../tree/key-entry.ts";
import { keyTag, modTag, pairFieldTag } from "../history/key-value-codec.ts";
import { headerBytes, hiddenFlag } from "../tree/page-layout.ts";
import { imageLength } from "../tree/page.ts";
import type { ReplacedImages } from "./replaced-images.ts";
import type { StoreState } from "../state.ts";

/** `Event.type` with the value DELETE. */
const deleteField = 0x0801;

/**
 * Deletes the keys from the slot `first` on, in the page that was located last, and returns the
 * slot at which it has stopped. Their events follow one of the open transaction.
 */
export function deleteInBulk(
  { keys, history }: StoreState,
  replaced: ReplacedImages,
  first: number,
  beyond: number,
): number {
  const { page } = keys;
  const { prefixBytes, payloadBytes } = page;
  const { tail } = history;
  const { bytes, count, recordBytes, lastRevision: revision } = tail;
  const [entries, events] = [viewOf(page.bytes), viewOf(bytes)];
  const revisionHigh = Math.floor(revision / 2 ** 32);
  const modFieldBytes = 1 + varintLength(revision);
  let slot = first;
  for (; slot < beyond; slot++) {
    const image = page.imageAt(slot);
    // The length of the suffix stands before the flags.
    const head = entries.getInt32(image - 3);
    const flags = head & 0xff;
    if ((flags & hiddenFlag) !== 0) {
      continue;
    }
    const depth = (entries.getUint32(image + depthAt) + 1) >>> 0;
    const leaseBits = entries.getInt32(image + leaseAt) | entries.getInt32(image + leaseAt + 4);
    const keyBytes = prefixBytes + (head >>> 8);
    const pairBytes = 1 + varintLength(keyBytes) + keyBytes + modFieldBytes;
    const bodyBytes = 3 + varintLength(pairBytes) + pairBytes;
    if (leaseBits !== 0 || levelOf(depth) > 0 || !tail.hasSpace(0, bodyBytes)) {
      break;
    }
    const mod = joinHalves(entries.getUint16(image + modAt), entries.getUint32(image + modAt + 2));
    const start = tail.end;
    const sub = tail.lastSub + 1;
    bytes[start] = deleteFlag;
    putPosition(events, start + 1, revisionHigh, revision, sub);
    let at = writeVarint(bytes, start + fixedBytes, depth);
    at = writeVarint(bytes, at, revision - mod);
    at = writeVarint(bytes, at, entries.getUint32(image + subAt));
    at = writeVarint(bytes, at, entries.getUint32(image + sizeAt));
    events.setUint16(at, deleteField);
    bytes[at + 2] = pairFieldTag;
    at = writeVarint(bytes, at + 3, pairBytes);
    bytes[at] = keyTag;
    at = writeVarint(bytes, at + 1, keyBytes);
    at = copyWords(events, at, entries, headerBytes, prefixBytes);
    at = copyWords(events, at, entries, image + imageLength(payloadBytes, flags), head >>> 8);
    bytes[at] = modTag;
    tail.end = writeVarint(bytes, at + 1, revision);

    replaced.pushFlags(flags);
    entries.setUint8(image, (flags & anchorsMask) | hiddenFlag);
    putPosition(entries, image + modAt, revisionHigh, revision, sub);
    entries.setUint32(image + depthAt, depth);
    entries.setUint32(image + sizeAt, tail.enter(start, revision, sub));
  }
  keys.noteHidden(tail.count - count, revision);
  history.noteAppended(tail.count - count, tail.recordBytes - recordBytes);
  history.cache.pairs.forgetAll();
  return slot;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function putPosition(view: DataView, at: number, high: number, low: number, sub: number): void {
  view.setUint16(at, high);
  view.setUint32(at + 2, low);
  view.setUint32(at + 6, sub);
}

/**
 * Returns where the copy ends. It reads and writes up to three bytes more: a page has its slots
 * there, and a block has space for its table.
 */
function copyWords(
  to: DataView,
  at: number,
  from: DataView,
  start: number,
  length: number,
): number {
  for (let i = 0; i < length; i += 4) {
    to.setInt32(at + i, from.getInt32(start + i, true), true);
  }
  return at + length;
}
