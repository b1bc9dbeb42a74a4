// Reads a log without changing it: its contents, where it must be cut, and why it is refused.
//
// The end of the last segment may be an interrupted write. Any other damage, or a missing file,
// makes the log invalid: a member that forgot a vote or an entry must not vote again.

import { basename } from "node:path";
import { CorruptionError, adviceToRejoin, copyBytes, idToHex } from "../../base/index.ts";
import type { Entry, HardState, SnapshotMeta } from "../../base/index.ts";
import type { SegmentInfo } from "./file-wal.ts";
import { LogImage } from "./log-image.ts";
import { logStart } from "./wal-codec.ts";
import type { SegmentHeader, SegmentVersion, WritePosition } from "./wal-codec.ts";
import type { WalIdentity } from "./wal-contract.ts";
import { judgeDamagedStart, readSegmentStart, scanSegment } from "./wal-scan.ts";
import type { SegmentEnd } from "./wal-scan.ts";
import { listSegments, readSegment, segmentPath } from "./wal-segments.ts";

/** Bytes of a segment, and where they begin. */
export interface Piece {
  readonly path: string;
  readonly from: number;
  readonly bytes: Uint8Array;
}

/** What a log that holds was found to be. */
export interface ReadLog {
  readonly identity: WalIdentity;
  readonly salt: number;
  /** Ascending; at least one. */
  readonly segments: SegmentInfo[];
  /** Of the last of them. */
  readonly version: SegmentVersion;
  readonly position: WritePosition;
  readonly nextIsPrepared: boolean;
  /** What the crash of the last write left; it is to be cut before anything is written. */
  readonly tornTail: Piece | undefined;
  /**
   * The last write that left whole records. It may be in the page cache alone: it is to be written
   * again before anybody relies on what was read.
   */
  readonly lastBatch: Piece;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | undefined;
  readonly entries: readonly Entry[];
}

/** Reads a log. Throws CorruptionError, naming file and offset, when it cannot be trusted. */
export function readLog(directory: string): Promise<ReadLog> {
  return new LogReader(directory).run();
}

class LogReader {
  readonly #directory: string;
  readonly #image = new LogImage();
  readonly #segments: SegmentInfo[] = [];
  /** Of the last segment that has one. */
  #header: SegmentHeader | undefined;
  #position = logStart;
  /** The first segment that nothing follows, when a torn write or an unused segment showed it. */
  #ended = false;
  #nextIsPrepared = false;
  #tornTail: Piece | undefined;
  #lastBatch: Piece | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async run(): Promise<ReadLog> {
    for (const sequence of await listSegments(this.#directory)) {
      await this.#read(sequence);
    }
    const header = this.#header;
    const lastBatch = this.#lastBatch;
    if (header === undefined || lastBatch === undefined || this.#segments.length === 0) {
      throw new CorruptionError(
        `no segment with a log is in ${this.#directory}. ${adviceToRejoin}`,
      );
    }
    return {
      identity: header.identity,
      salt: header.salt,
      segments: this.#segments,
      version: header.version,
      position: this.#position,
      nextIsPrepared: this.#nextIsPrepared,
      tornTail: this.#tornTail,
      lastBatch,
      ...this.#finish(),
    };
  }

  #finish(): ReturnType<LogImage["finish"]> {
    try {
      return this.#image.finish();
    } catch (error) {
      throw withAdvice(this.#directory, error);
    }
  }

  async #read(sequence: number): Promise<void> {
    const path = segmentPath(this.#directory, sequence);
    const bytes = await readSegment(path);
    const previous = this.#header;
    const isNext = previous === undefined || sequence === previous.sequence + 1;
    const start = readSegmentStart(bytes, isNext ? previous : undefined);
    if (start.kind === "unused") {
      this.#ended = true;
      this.#nextIsPrepared = true;
      return;
    }
    if (this.#nextIsPrepared) {
      throw refusal(path, 0, "the segment before it was never written");
    }
    if (!isNext) {
      throw refusal(path, 0, `segment ${previous.sequence + 1} is missing before it`);
    }
    if (start.kind === "damaged") {
      this.#readDamagedStart(path, bytes);
      return;
    }
    this.#checkHeader(path, sequence, bytes, start.header);
    this.#header = start.header;
    const segment = { sequence, sizeBytes: bytes.length, lastIndex: 0 };
    const end = this.#replay(path, bytes, start.header, segment);
    this.#settle(path, bytes, end);
    this.#segments.push(segment);
  }

  #replay(
    path: string,
    bytes: Uint8Array,
    header: SegmentHeader,
    segment: SegmentInfo,
  ): SegmentEnd {
    try {
      return scanSegment(bytes, header, (record) => {
        this.#image.apply(record);
        if (record.kind === "entry") {
          segment.lastIndex = Math.max(segment.lastIndex, record.entry.index);
        }
      });
    } catch (error) {
      throw withAdvice(path, error);
    }
  }

  #checkHeader(path: string, sequence: number, bytes: Uint8Array, header: SegmentHeader): void {
    if (header.sequence !== sequence) {
      throw refusal(path, 0, `its header says that it is segment ${header.sequence}`);
    }
    if (bytes.length < header.sizeBytes) {
      throw refusal(
        path,
        bytes.length,
        `the file has lost its end (it had ${header.sizeBytes} bytes)`,
      );
    }
    const previous = this.#header;
    if (previous === undefined) {
      return;
    }
    const { clusterId, memberId } = header.identity;
    if (clusterId !== previous.identity.clusterId || memberId !== previous.identity.memberId) {
      const whose = `member ${idToHex(memberId)} of cluster ${idToHex(clusterId)}`;
      throw refusal(path, 0, `it belongs to another log (${whose})`);
    }
    if (this.#ended || header.previousChain !== this.#position.chain) {
      const before = basename(segmentPath("", sequence - 1));
      throw refusal(path, 0, `${before} does not end where this segment begins`);
    }
  }

  /** The header goes in the first write, so it may be torn; but not if anything came after. */
  #readDamagedStart(path: string, bytes: Uint8Array): void {
    const previous = this.#header;
    if (previous === undefined || this.#ended) {
      throw refusal(path, 0, "its header is damaged");
    }
    this.#settle(path, bytes, judgeDamagedStart(bytes, previous));
    this.#nextIsPrepared = true;
  }

  #settle(path: string, bytes: Uint8Array, end: SegmentEnd): void {
    if (end.kind === "damaged") {
      const proof = `the record at offset ${end.provenBy} was written after it was durable`;
      throw refusal(path, end.at, `a record is damaged: ${proof}`);
    }
    if (end.kind === "torn") {
      const from = end.position.offset;
      this.#tornTail = { path, from, bytes: copyBytes(bytes.subarray(from, end.to)) };
      this.#ended = true;
    }
    const to = end.position.offset;
    if (to > 0) {
      this.#position = end.position;
      this.#lastBatch = {
        path,
        from: end.batchAt,
        bytes: copyBytes(bytes.subarray(end.batchAt, to)),
      };
    }
  }
}

function refusal(path: string, offset: number, what: string): CorruptionError {
  return new CorruptionError(`${path} at offset ${offset}: ${what}. ${adviceToRejoin}`);
}

function withAdvice(path: string, error: unknown): unknown {
  if (error instanceof CorruptionError) {
    return new CorruptionError(`${path}: ${error.message}. ${adviceToRejoin}`, { cause: error });
  }
  return error;
}
