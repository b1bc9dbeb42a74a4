// Reads entries back from the log's segments for members that lag, and keeps segments for them
// after the log was cut (docs/architecture/consensus.md).
//
// It knows the entries that this process has written, since the last one that replaced another or
// followed a snapshot. So they have no gaps and no older versions. Segments that are kept here are
// no part of the log: a start removes them unread.

import { CorruptionError, must } from "../../base/index.ts";
import type { Entry, LogIndex, LogSlice, Term } from "../../base/index.ts";
import type { WritePosition } from "./wal-codec.ts";
import type { LogArchive, WalBatch } from "./wal-contract.ts";
import { scanRecords } from "./wal-scan.ts";

/** What is read and checked at a time, or more if a single write was larger. */
const extentBytesTarget = 4 * 1024 * 1024;
/**
 * The leader asks for the next slice when the member has acknowledged the last one. So a slice must
 * fill the window of replication, or the member would be slower than those that keep up.
 */
const sliceExtentsMax = 4;
/** Large writes make a slice full with fewer extents. */
const fullSliceBytes = (sliceExtentsMax - 1) * extentBytesTarget;
/** Segments are kept while the disk has as much free as they take, and at least this. */
const freeBytesMin = 256 * 1024 * 1024;

/** Segments by their numbers, in the log or set aside. */
export interface ArchiveFiles {
  read(sequence: number, from: number, to: number): Promise<Uint8Array>;
  /** Of one that was set aside. */
  remove(sequence: number): Promise<void>;
  freeBytes(): Promise<number>;
}

/** Writes that follow each other in one segment. */
interface Extent {
  readonly sequence: number;
  readonly start: WritePosition;
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  /** Bytes of all extents before it, also of those that are gone. */
  readonly bytesBefore: number;
  end: number;
  lastIndex: LogIndex;
  lastTerm: Term;
}

export class WalArchive implements LogArchive {
  readonly #files: ArchiveFiles;
  #extents: Extent[] = [];
  /** Oldest first. */
  readonly #aside: { readonly sequence: number; readonly sizeBytes: number }[] = [];
  #asideBytes = 0;
  readonly #neededAfter = { members: Infinity, backup: Infinity };
  #removing: Promise<void> = Promise.resolve();

  constructor(files: ArchiveFiles) {
    this.#files = files;
  }

  /** A batch is durable in a segment: its records begin at `start`, and end before `end`. */
  wrote(
    { entries, snapshot }: WalBatch,
    sequence: number,
    start: WritePosition,
    end: number,
  ): void {
    const first = entries[0];
    let extent = this.#extents.at(-1);
    if (snapshot !== undefined || (first !== undefined && first.index - 1 !== extent?.lastIndex)) {
      this.#forgetBefore(Number.POSITIVE_INFINITY);
      extent = undefined;
    }
    if (first === undefined) {
      return;
    }
    const { index, term } = entries.at(-1) as Entry;
    if (extent?.sequence === sequence && end - extent.start.offset <= extentBytesTarget) {
      extent.end = end;
      extent.lastIndex = index;
      extent.lastTerm = term;
      return;
    }
    this.#extents.push({
      sequence,
      start,
      // The term before the very first entry is not known, so that entry is only its position.
      previousIndex: extent?.lastIndex ?? first.index,
      previousTerm: extent?.lastTerm ?? first.term,
      bytesBefore: extent === undefined ? 0 : bytesThrough(extent),
      end,
      lastIndex: index,
      lastTerm: term,
    });
  }

  /**
   * The oldest segment leaves the log. `leave` is told whether to set it aside instead of removing
   * it.
   */
  async retire(
    sequence: number,
    sizeBytes: number,
    leave: (isKept: boolean) => Promise<void>,
  ): Promise<void> {
    const isKept =
      sequence >= this.#firstNeeded &&
      (await this.#files.freeBytes()) > Math.max(freeBytesMin, this.#asideBytes);
    if (!isKept) {
      this.#forgetBefore(sequence + 1);
    }
    await leave(isKept);
    if (isKept) {
      this.#aside.push({ sequence, sizeBytes });
      this.#asideBytes += sizeBytes;
    }
  }

  keepAfter(index: LogIndex | undefined, reader: "members" | "backup" = "members"): void {
    this.#neededAfter[reader] = index ?? Number.POSITIVE_INFINITY;
    const newestAside = this.#aside.at(-1);
    if (newestAside !== undefined) {
      this.#forgetBefore(Math.min(this.#firstNeeded, newestAside.sequence + 1));
    }
  }

  bytesAfter(index: LogIndex): number | undefined {
    const extent = this.#extentAfter(index);
    return extent && bytesThrough(must(this.#extents.at(-1))) - extent.bytesBefore;
  }

  async readAfter(index: LogIndex, through: LogIndex): Promise<LogSlice | undefined> {
    const first = await this.#readExtent(index, through);
    if (first === undefined) {
      return undefined;
    }
    let { entries } = first;
    for (let count = 1; count < sliceExtentsMax && dataBytes(entries) <= fullSliceBytes; count++) {
      const next = await this.#readExtent((index + entries.length) as LogIndex, through);
      if (next === undefined) {
        break;
      }
      entries = entries.concat(next.entries);
    }
    return { ...first, entries };
  }

  /** Resolves when no segment is left aside. */
  async close(): Promise<void> {
    this.#forgetBefore(Number.POSITIVE_INFINITY);
    await this.#removing;
  }

  /** The rest of the extent in which the entry after `index` is. */
  async #readExtent(index: LogIndex, through: LogIndex): Promise<LogSlice | undefined> {
    const extent = this.#extentAfter(index);
    if (extent === undefined || index >= Math.min(through, extent.lastIndex)) {
      return undefined;
    }
    const { sequence, start, end, lastIndex } = extent;
    let bytes: Uint8Array;
    try {
      bytes = await this.#files.read(sequence, start.offset, end);
    } catch (error) {
      if (this.#extents.includes(extent)) {
        throw error;
      }
      return undefined;
    }
    let { previousTerm } = extent;
    const entries: Entry[] = [];
    const { offset } = scanRecords(bytes, start, (record) => {
      const entry = record.kind === "entry" ? record.entry : undefined;
      if (entry?.index === index) {
        previousTerm = entry.term;
      } else if (entry !== undefined && entry.index > index && entry.index <= through) {
        entries.push(entry);
      }
    });
    if (offset !== end || index + entries.length !== Math.min(through, lastIndex)) {
      throw new CorruptionError(`log segment ${sequence} at offset ${offset}: a record is damaged`);
    }
    return { previousIndex: index, previousTerm, entries };
  }

  /** The number of the oldest segment that somebody needs. */
  get #firstNeeded(): number {
    const extents = Object.values(this.#neededAfter).map((index) => this.#extentAfter(index));
    return Math.min(...extents.map((extent) => extent?.sequence ?? Number.POSITIVE_INFINITY));
  }

  /** The extent in which the entry after `index` is or will be; undefined if it is gone. */
  #extentAfter(index: number): Extent | undefined {
    return Number.isFinite(index)
      ? this.#extents.findLast(({ previousIndex }) => previousIndex <= index)
      : undefined;
  }

  #forgetBefore(sequence: number): void {
    if ((this.#extents[0]?.sequence ?? sequence) < sequence) {
      this.#extents = this.#extents.filter((extent) => extent.sequence >= sequence);
    }
    while ((this.#aside[0]?.sequence ?? sequence) < sequence) {
      const oldest = must(this.#aside.shift());
      this.#asideBytes -= oldest.sizeBytes;
      // What cannot be removed now is removed at the next start.
      this.#removing = this.#removing
        .then(() => this.#files.remove(oldest.sequence))
        .catch(() => undefined);
    }
  }
}

function bytesThrough({ bytesBefore, start, end }: Extent): number {
  return bytesBefore + end - start.offset;
}

function dataBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}
