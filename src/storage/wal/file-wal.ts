// The write-ahead log on segment files (wal-contract.ts).
//
// An append is one O_DSYNC write on the thread pool, durable when it returns. The next segment is
// preallocated in the background. Its header is written together with its first batch, so rolling
// over costs no extra write.

import { rename, rm, stat } from "node:fs/promises";
import { StorageError, assert } from "../../base/index.ts";
import type { HardState, LogIndex, SnapshotMeta } from "../../base/index.ts";
import { storageFailure, syncDirectory } from "../durable-files.ts";
import { WalArchive } from "./wal-archive.ts";
import {
  BatchEncoder,
  batchSizeBytes,
  markSizeBytes,
  recordSizeBytes,
  segmentHeaderBytes,
} from "./wal-codec.ts";
import type { SegmentVersion, WritePosition } from "./wal-codec.ts";
import type { Wal, WalBatch, WalIdentity } from "./wal-contract.ts";
import { hardStateBodyBytes } from "./wal-records.ts";
import {
  archiveFilesIn,
  asidePath,
  checkSegmentsInPlace,
  closeSegment,
  nextSegmentSizeBytes,
  openSegment,
  prepareSegment,
  prepareSparseSegment,
  segmentPath,
  writeDurably,
} from "./wal-segments.ts";

/** A segment on disk and the highest entry that was ever written to it. */
export interface SegmentInfo {
  readonly sequence: number;
  readonly sizeBytes: number;
  lastIndex: number;
}

export interface FileWalState {
  readonly directory: string;
  readonly identity: WalIdentity;
  readonly salt: number;
  readonly segmentSizeBytesMax: number;
  /** Ascending and at least one; the last one is in use. */
  readonly segments: SegmentInfo[];
  /** Of the segment in use, and of all later ones: the next file may have stale bytes already. */
  readonly version: SegmentVersion;
  /** Of the segment in use. */
  readonly file: number;
  /** Offset 0 means that the segment in use has no header yet. */
  readonly position: WritePosition;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | undefined;
  /** Whether the segment after the one in use is on disk already. */
  readonly nextIsPrepared: boolean;
}

/** The next segment is made when the one in use is this full: early, yet idle logs stay small. */
const prepareAtFraction = 0.25;
/** Where writes are so large on average, the next segment gets no zeros. */
const sparseBatchBytesMin = 256 * 1024;
const checkEveryMs = 1_000;
const hardStateRecordBytes = recordSizeBytes(hardStateBodyBytes);
const closedRecordBytes = recordSizeBytes(0);

export class FileWal implements Wal {
  readonly archive: WalArchive;
  readonly #directory: string;
  readonly #identity: WalIdentity;
  readonly #segmentSizeBytesMax: number;
  readonly #encoder = new BatchEncoder();
  readonly #salt: number;
  readonly #segments: SegmentInfo[];
  readonly #version: SegmentVersion;
  #file: number;
  #position: WritePosition;
  #hardState: HardState;
  #snapshot: SnapshotMeta | undefined;
  #preparing: Promise<void> | undefined;
  #prepared: boolean;
  /** Ends with the write under way or the last one; never rejects. */
  #last: Promise<void> = Promise.resolve();
  /** Under way or waiting. */
  #taskCount = 0;
  /** Ends with the last removal of segments, which appends do not wait for. */
  #removing: Promise<void> = Promise.resolve();
  #failure: StorageError | undefined;
  #closed = false;
  #checkedAtMs = performance.now();

  #writtenBytes = 0;
  /** Of the write under way or the last one. Infinity hurries a segment that a write waits for. */
  #batchBytes = 0;
  /** Writes since a segment was last made. */
  #recent = { count: 0, sizeBytes: 0 };

  constructor(state: FileWalState) {
    this.archive = new WalArchive(archiveFilesIn(state.directory));
    this.#directory = state.directory;
    this.#identity = state.identity;
    this.#segmentSizeBytesMax = state.segmentSizeBytesMax;
    this.#salt = state.salt;
    this.#segments = state.segments;
    this.#version = state.version;
    this.#file = state.file;
    this.#position = state.position;
    this.#hardState = state.hardState;
    this.#snapshot = state.snapshot;
    this.#prepared = state.nextIsPrepared;
  }

  append(batch: WalBatch): Promise<void> {
    return this.#serially(async () => {
      const size = batchSizeBytes(batch);
      if (size > 0) {
        const start = await this.#writeBatch(size, (encoder) => encoder.batch(batch));
        this.#remember(batch);
        this.archive.wrote(batch, this.#segmentInUse.sequence, start, this.#position.offset);
      }
      if (performance.now() - this.#checkedAtMs >= checkEveryMs) {
        await this.#checkInPlace();
      }
    });
  }

  #checkInPlace(): Promise<void> {
    this.#checkedAtMs = performance.now();
    const paths = this.#segments.map(({ sequence }) => segmentPath(this.#directory, sequence));
    return checkSegmentsInPlace(paths, this.#file);
  }

  markSnapshot(meta: SnapshotMeta, keepFrom: LogIndex): Promise<void> {
    assert(keepFrom <= meta.index + 1, "a log may be cut only below its snapshot mark");
    let obsolete: readonly SegmentInfo[] = [];
    const marked = this.#serially(async () => {
      await this.#writeBatch(markSizeBytes(meta), (encoder) => encoder.mark(meta));
      this.#snapshot = meta;
      // Chosen between two writes: the segment in use then has term, vote and mark on the disk.
      obsolete = this.#takeBelow(keepFrom);
    });
    this.#removing = Promise.allSettled([this.#removing, marked]).then(async () => {
      await marked;
      await this.#unlessFailed(() => this.#remove(obsolete));
    });
    return this.#removing;
  }

  writtenBytes(): number {
    return this.#writtenBytes;
  }

  sizeBytes(): number {
    // Asked after every batch: nothing is made for it.
    let total = this.#position.offset - this.#segmentInUse.sizeBytes;
    for (const { sizeBytes } of this.#segments) {
      total += sizeBytes;
    }
    return total;
  }

  /** Waits for what is under way, and marks the log as closed in order unless it had failed. */
  async close(): Promise<void> {
    if (this.#closed) {
      await Promise.allSettled([this.#last, this.#removing]);
      return;
    }
    const marked = this.#serially(async () => {
      if (this.#position.offset > 0) {
        await this.#writeBatch(closedRecordBytes, (encoder) => encoder.closed());
      }
    });
    this.#closed = true;
    try {
      await (this.#failure === undefined ? marked : marked.catch(() => undefined));
    } finally {
      await Promise.allSettled([this.#preparing, this.#removing]);
      await this.archive.close();
      await closeSegment(this.#file);
    }
  }

  /**
   * Runs `task` after the one before it; the first failure is the answer to all that follow. If
   * there is none it begins within this call, so the disk works while the caller applies entries.
   */
  #serially(task: () => Promise<void>): Promise<void> {
    if (this.#closed) {
      return Promise.reject(new StorageError("the write-ahead log is closed"));
    }
    const run = (): Promise<void> => this.#unlessFailed(task);
    const result = this.#taskCount++ === 0 ? run() : this.#last.then(run);
    this.#last = result.then(this.#endTask, this.#endTask);
    return result;
  }

  readonly #endTask = (): void => {
    this.#taskCount--;
  };

  async #unlessFailed(task: () => Promise<void>): Promise<void> {
    try {
      if (this.#failure !== undefined) {
        throw this.#failure;
      }
      await task();
    } catch (error) {
      this.#failure ??= storageFailure(`write-ahead log in ${this.#directory}`, error);
      throw this.#failure;
    }
  }

  #remember(batch: WalBatch): void {
    this.#hardState = batch.hardState ?? this.#hardState;
    this.#snapshot = batch.snapshot ?? this.#snapshot;
    const last = batch.entries.at(-1);
    if (last !== undefined) {
      const segment = this.#segmentInUse;
      segment.lastIndex = Math.max(segment.lastIndex, last.index);
    }
  }

  get #segmentInUse(): SegmentInfo {
    return this.#segments.at(-1) as SegmentInfo;
  }

  /**
   * Resolves with where its records begin, when they are durable. A batch beyond a segment makes
   * its file grow: slow but right.
   */
  async #writeBatch(
    sizeBytes: number,
    encode: (encoder: BatchEncoder) => void,
  ): Promise<WritePosition> {
    const { offset } = this.#position;
    if (offset > segmentHeaderBytes && offset + sizeBytes > this.#segmentInUse.sizeBytes) {
      this.#batchBytes = Number.POSITIVE_INFINITY;
      await this.#rollOver();
    }
    this.#batchBytes = sizeBytes;
    const encoder = this.#encoder;
    encoder.begin(this.#position, this.#carriedBytes() + sizeBytes);
    if (this.#position.offset === 0) {
      this.#encodeHead(encoder);
    }
    const start = encoder.position;
    encode(encoder);
    const { bytes, next } = encoder.end();
    await writeDurably(this.#file, bytes, this.#position.offset);
    this.#writtenBytes += bytes.length;
    this.#recent.count++;
    this.#recent.sizeBytes += bytes.length;
    this.#position = next;
    if (next.offset > this.#segmentInUse.sizeBytes * prepareAtFraction) {
      this.#prepareNext();
    }
    return start;
  }

  /** What opens a segment: its header, and what older segments may take with them when removed. */
  #encodeHead(encoder: BatchEncoder): void {
    const { sequence, sizeBytes } = this.#segmentInUse;
    encoder.segmentHeader({
      version: this.#version,
      sequence,
      identity: this.#identity,
      salt: this.#salt,
      previousChain: this.#position.chain,
      sizeBytes,
    });
    encoder.hardState(this.#hardState);
    if (this.#snapshot !== undefined) {
      encoder.mark(this.#snapshot);
    }
  }

  #carriedBytes(): number {
    const mark = this.#snapshot === undefined ? 0 : markSizeBytes(this.#snapshot);
    return segmentHeaderBytes + hardStateRecordBytes + mark;
  }

  async #rollOver(): Promise<void> {
    this.#prepareNext();
    await this.#preparing;
    const { sequence } = this.#segmentInUse;
    if (!this.#prepared) {
      // The background attempt failed, perhaps for want of space that is there now. Another file
      // holds no page that a failed write has marked clean, so this is not the forbidden retry.
      await this.#makeNext();
    }
    const path = segmentPath(this.#directory, sequence + 1);
    // An older release may have preallocated it in another size.
    const { size } = await stat(path);
    const previous = this.#file;
    this.#file = await openSegment(path);
    await closeSegment(previous);
    this.#segments.push({ sequence: sequence + 1, sizeBytes: size, lastIndex: 0 });
    this.#position = { ...this.#position, offset: 0 };
    this.#prepared = false;
  }

  #prepareNext(): void {
    if (this.#prepared || this.#preparing !== undefined) {
      return;
    }
    this.#preparing = this.#makeNext().then(
      () => {
        this.#prepared = true;
        this.#preparing = undefined;
      },
      () => {
        this.#preparing = undefined;
      },
    );
  }

  async #makeNext(): Promise<void> {
    const { sequence, sizeBytes } = this.#segmentInUse;
    const nextBytes = nextSegmentSizeBytes(this.#segmentSizeBytesMax, sizeBytes);
    const areLarge = this.#recent.sizeBytes > this.#recent.count * sparseBatchBytesMin;
    this.#recent = { count: 0, sizeBytes: 0 };
    await (areLarge
      ? prepareSparseSegment(this.#directory, sequence + 1, nextBytes)
      : prepareSegment(this.#directory, sequence + 1, nextBytes, () => this.#batchBytes));
  }

  #takeBelow(keepFrom: LogIndex): readonly SegmentInfo[] {
    const isKept = (segment: SegmentInfo): boolean =>
      segment === this.#segmentInUse || segment.lastIndex >= keepFrom;
    return this.#segments.splice(0, this.#segments.findIndex(isKept));
  }

  /** Oldest first, so that a crash on the way leaves no hole. */
  async #remove(segments: readonly SegmentInfo[]): Promise<void> {
    for (const { sequence, sizeBytes } of segments) {
      await this.archive.retire(sequence, sizeBytes, (isKept) => this.#retire(sequence, isKept));
    }
  }

  async #retire(sequence: number, isKept: boolean): Promise<void> {
    const path = segmentPath(this.#directory, sequence);
    await (isKept ? rename(path, asidePath(this.#directory, sequence)) : rm(path));
    await syncDirectory(this.#directory);
  }
}
