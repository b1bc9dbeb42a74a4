// The send queue of a stream. Small parts are coalesced, since each may keep a larger buffer
// alive. No byte is copied twice, however often a long answer has to wait.

import { emptyBytes, totalLength } from "../../base/index.ts";

/** Parts that may wait as they are: events are shared by the streams that they wait in. */
const partsWaitingMax = 64;
/** Pieces that more are put together to: larger ones would cost a mapping of memory each. */
const pieceBytesMax = 64 * 1024;

export interface WaitingParts {
  /** The first `partOffset` bytes of the first part have gone. */
  readonly parts: Uint8Array[] | undefined;
  partOffset: number;
  /** So many of the first parts have been through `compact`. */
  compactedCount: number;
}

export function compact(queue: WaitingParts): void {
  const { parts, partOffset, compactedCount } = queue;
  if (parts === undefined || parts.length - compactedCount <= partsWaitingMax) {
    return;
  }
  if (compactedCount === 0) {
    parts[0] = (parts[0] as Uint8Array).subarray(partOffset);
    queue.partOffset = 0;
  }
  let small: Uint8Array[] = [];
  for (const part of parts.splice(compactedCount)) {
    if (part.length >= pieceBytesMax && 2 * part.length >= part.buffer.byteLength) {
      pushJoined(parts, small);
      small = [];
      parts.push(part);
    } else {
      small.push(part);
    }
  }
  pushJoined(parts, small);
  queue.compactedCount = parts.length;
}

function pushJoined(pieces: Uint8Array[], parts: readonly Uint8Array[]): void {
  let piece: Uint8Array = emptyBytes;
  let at = 0;
  let left = totalLength(parts);
  for (let rest of parts) {
    while (rest.length > 0) {
      if (at === piece.length) {
        piece = Buffer.allocUnsafeSlow(Math.min(left, pieceBytesMax));
        pieces.push(piece);
        at = 0;
      }
      const fits = rest.subarray(0, piece.length - at);
      piece.set(fits, at);
      at += fits.length;
      left -= fits.length;
      rest = rest.subarray(fits.length);
    }
  }
}
