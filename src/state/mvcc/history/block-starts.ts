// Tracks where recent blocks begin and how many events and bytes follow each, to estimate the cost
// of a redo.

import type { HistoryBlock } from "./history-block.ts";

/** Whether one position of history is another one or behind it. */
export function isAtOrAfter(revision: number, sub: number, than: number, thanSub: number): boolean {
  return revision > than || (revision === than && sub >= thanSub);
}

interface BlockStart {
  readonly revision: number;
  readonly sub: number;
  /** The events before the block and their bytes, from wherever counting began. */
  readonly atEvents: number;
  readonly atBytes: number;
}

export interface HistoryAmount {
  readonly events: number;
  readonly bytes: number;
}

export class BlockStarts {
  /** All events so far, and their bytes. */
  endEvents = 0;
  endBytes = 0;
  #starts: BlockStart[] = [];
  readonly #marked = { starts: 0, events: 0, bytes: 0 };

  /** A block has its first event, which `add` has not counted yet. */
  note(block: HistoryBlock): void {
    this.#starts.push({
      revision: block.firstRevision,
      sub: block.firstSub,
      atEvents: this.endEvents,
      atBytes: this.endBytes,
    });
  }

  add(events: number, bytes: number): void {
    this.endEvents += events;
    this.endBytes += bytes;
  }

  /** Where `rollback` goes back to. */
  mark(): void {
    const marked = this.#marked;
    marked.starts = this.#starts.length;
    marked.events = this.endEvents;
    marked.bytes = this.endBytes;
  }

  rollback(): void {
    const marked = this.#marked;
    this.#starts.length = marked.starts;
    this.endEvents = marked.events;
    this.endBytes = marked.bytes;
  }

  /**
   * Where a redo after `redoRevision` must begin to read: at a block that begins with a revision,
   * since the next checkpoint may ask for that whole revision again. Forgets older positions.
   */
  redoStart(redoRevision: number): { readonly revision: number; readonly sub: number } {
    const starts = this.#starts;
    let found = 0;
    for (let at = 0; at < starts.length; at++) {
      const { revision, sub } = starts[at] as BlockStart;
      if (revision > redoRevision + 1) {
        break;
      }
      found = sub === 0 ? at : found;
    }
    starts.splice(0, found);
    return starts[0] ?? { revision: redoRevision + 1, sub: 0 };
  }

  /** What there is from the start of the block that holds `revision` on. */
  since(revision: number): HistoryAmount {
    const starts = this.#starts;
    let low = 0;
    let high = starts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((starts[middle] as BlockStart).revision > revision) {
        high = middle - 1;
      } else {
        low = middle;
      }
    }
    const { atEvents = this.endEvents, atBytes = this.endBytes } = starts[low] ?? {};
    return { events: this.endEvents - atEvents, bytes: this.endBytes - atBytes };
  }
}
