// A position in history to return to when a transaction is undone. One object is reused, since
// every put needs one.

import type { HistoryBlock } from "./history-block.ts";

export class HistoryMark {
  /** Blocks that were sealed and not written. */
  pending = 0;
  tail: HistoryBlock;
  /** Events of the tail, where they end, and where each one lies. */
  count = 0;
  end = 0;
  offsets: number[] | undefined;
  appendedBytes = 0;

  constructor(tail: HistoryBlock) {
    this.tail = tail;
  }

  set(pending: number, tail: HistoryBlock, appendedBytes: number): void {
    this.pending = pending;
    this.tail = tail;
    this.count = tail.count;
    this.end = tail.end;
    this.offsets = tail.offsets;
    this.appendedBytes = appendedBytes;
  }
}
