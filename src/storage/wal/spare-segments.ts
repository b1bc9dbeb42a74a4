// Files of segments that have left the log, kept to become later segments. Their blocks are
// allocated, so they need no zeros, and the file system need not free them.

import { rm, stat } from "node:fs/promises";
import { nameDurably, syncDirectory } from "../durable-files.ts";
import { blockBytes } from "./wal-codec.ts";
import {
  closeSegment,
  hasHoles,
  openSegment,
  segmentPath,
  sparePath,
  writeDurably,
} from "./wal-segments.ts";

/** A cut of the log frees one or two segments as a rule. */
const sparesMax = 2;

export class SpareSegments {
  readonly #directory: string;
  readonly #sizeBytes: number;
  readonly #paths: string[] = [];

  /** Only files of `sizeBytes` are kept. */
  constructor(directory: string, sizeBytes: number) {
    this.#directory = directory;
    this.#sizeBytes = sizeBytes;
  }

  /** Takes the oldest segment out of the log, durably, and keeps its file if that is of use. */
  async retire(sequence: number): Promise<void> {
    const path = segmentPath(this.#directory, sequence);
    const stats = await stat(path);
    if (this.#paths.length >= sparesMax || stats.size !== this.#sizeBytes || hasHoles(stats)) {
      await rm(path);
      await syncDirectory(this.#directory);
      return;
    }
    const spare = sparePath(this.#directory, sequence);
    // It is not written to while a power failure could bring its old name back.
    await nameDurably(path, spare);
    this.#paths.push(spare);
  }

  /** Makes a spare the unused segment `sequence`, durably. False if there is none. */
  async reuse(sequence: number): Promise<boolean> {
    // The oldest, so that what was deleted long ago does not stay in it for good.
    const spare = this.#paths.shift();
    if (spare === undefined) {
      return false;
    }
    const file = await openSegment(spare);
    try {
      // Its old header must be gone before it has its new name.
      await writeDurably(file, new Uint8Array(Math.min(blockBytes, this.#sizeBytes)), 0);
    } finally {
      await closeSegment(file);
    }
    await nameDurably(spare, segmentPath(this.#directory, sequence));
    return true;
  }

  /** What cannot be removed now is removed at the next start. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#paths.splice(0).map((path) => rm(path)));
  }
}
