// The write-ahead log on bytes in memory (virtual-segment.ts), by the real codec. Segments outlive
// processes.
//
// Every second log is one that 0.2.0 has left: its segments are of version 2, and their files have
// stale records. A real one has only two such files. Here all are, so that crashes meet them.

import { CorruptionError, assert, compareBytes, must } from "../../../src/base/index.ts";
import type { Entry, HardState, LogIndex, SnapshotMeta } from "../../../src/base/index.ts";
import {
  BatchEncoder,
  LogImage,
  batchSizeBytes,
  judgeDamagedStart,
  logStart,
  markSizeBytes,
  readSegmentStart,
  scanSegment,
  segmentHeaderBytes,
  WalArchive,
} from "../../../src/storage/index.ts";
import type {
  SegmentEnd,
  SegmentHeader,
  SegmentVersion,
  Wal,
  WalBatch,
  WalIdentity,
  WalRecord,
  WalRecovered,
  WritePosition,
} from "../../../src/storage/index.ts";
import { nameDurably } from "../../../src/storage/durable-files.ts";
import type { Device, EffectKind } from "./device.ts";
import { DurableLog } from "../checks/durable-log.ts";
import type { Names } from "../names.ts";
import { sectorBytes, writeBytes } from "./virtual-segment.ts";
import type { Segment, Write } from "./virtual-segment.ts";

/** More than the records that open a segment take. */
const headRoomBytes = 2048;

/** The files of a log. */
export interface WalFiles {
  readonly segmentBytes: number;
  readonly salt: number;
  readonly segments: Segment[];
  /** Where the newest write began: damage from there on looks like a torn write. */
  lastWrite: { sequence: number; offset: number };
  /** What a reader of the files would find, kept up to date for the checks. */
  durable: DurableLog;
  readonly names: Names;
  /** Hears of every batch that has become durable, and what term and vote were before. */
  onWrote: (entries: readonly Entry[], before: HardState | undefined) => void;
}

interface OpenSegment {
  readonly file: Segment;
  lastIndex: number;
}

interface WalState {
  readonly identity: WalIdentity;
  readonly segments: OpenSegment[];
  readonly version: SegmentVersion;
  readonly position: WritePosition;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | undefined;
}

/** Files of a founding member's log. */
export function createWalFiles(
  identity: WalIdentity,
  hardState: HardState,
  snapshot: SnapshotMeta | undefined,
  segmentBytes: number,
  salt: number,
  names: Names,
): WalFiles {
  const encoder = new BatchEncoder();
  encoder.begin(logStart, 64 * 1024);
  encoder.segmentHeader({
    version: salt % 2 === 0 ? 1 : 2,
    sequence: 1,
    identity,
    salt,
    previousChain: 0,
    sizeBytes: segmentBytes,
  });
  encoder.batch({ hardState, entries: [], snapshot });
  const segment = { sequence: 1, bytes: new Uint8Array(segmentBytes) };
  segment.bytes.set(encoder.end().bytes);
  const durable = new DurableLog();
  durable.apply({ hardState, entries: [], snapshot });
  return {
    segmentBytes,
    salt,
    segments: [segment],
    lastWrite: { sequence: 1, offset: 0 },
    durable,
    names,
    onWrote: () => {},
  };
}

/** The files as a copy finds them, all of it on the disk. */
export function copyWalFiles(files: WalFiles, names: Names): WalFiles {
  const segments = files.segments.map(({ sequence, bytes }) => ({
    sequence,
    bytes: bytes.slice(),
  }));
  const copy = { ...files, segments, lastWrite: { ...files.lastWrite }, names, onWrote: () => {} };
  return { ...copy, durable: DurableLog.of(replayFiles(copy).recovered) };
}

interface Replayed {
  readonly state: WalState;
  readonly recovered: WalRecovered;
  /** The last write that left whole records. */
  readonly lastBatch: Write;
  readonly torn:
    | { readonly segment: Segment; readonly from: number; readonly to: number }
    | undefined;
}

/** Reads the files as wal/open-wal.ts does. Throws CorruptionError. */
export function replayFiles(files: WalFiles): Replayed {
  const image = new LogImage();
  const segments: OpenSegment[] = [];
  let header: SegmentHeader | undefined;
  let position = logStart;
  let torn: Replayed["torn"];
  let lastBatch: Write | undefined;
  let ended = false;
  const settle = (segment: Segment, end: SegmentEnd): void => {
    if (end.kind === "damaged") {
      throw new CorruptionError(`segment ${segment.sequence}: a record at ${end.at} is damaged`);
    }
    if (end.kind === "torn") {
      torn = { segment, from: end.position.offset, to: end.to };
      ended = true;
    }
    const to = end.position.offset;
    if (to > 0) {
      position = end.position;
      const { batchAt } = end;
      lastBatch = { segment, bytes: segment.bytes.slice(batchAt, to), offset: batchAt };
    }
  };
  for (const segment of files.segments) {
    const start = readSegmentStart(segment.bytes, header);
    if (start.kind === "unused") {
      ended = true;
      continue;
    }
    if (start.kind === "damaged") {
      if (header === undefined || ended) {
        throw new CorruptionError(`segment ${segment.sequence}: its header is damaged`);
      }
      settle(segment, judgeDamagedStart(segment.bytes, header));
      continue;
    }
    if (ended || (header !== undefined && start.header.previousChain !== position.chain)) {
      throw new CorruptionError(`segment ${segment.sequence} does not follow the one before`);
    }
    header = start.header;
    const open = { file: segment, lastIndex: 0 };
    const visit = (record: WalRecord): void => {
      image.apply(record);
      if (record.kind === "entry") {
        open.lastIndex = Math.max(open.lastIndex, record.entry.index);
      }
    };
    settle(segment, scanSegment(segment.bytes, start.header, visit));
    segments.push(open);
  }
  if (header === undefined || lastBatch === undefined) {
    throw new CorruptionError("no segment with a log is there");
  }
  const { hardState, snapshot, entries } = image.finish();
  const { identity, version } = header;
  return {
    state: { identity, segments, version, position, hardState, snapshot },
    recovered: { identity, hardState, snapshot, entries },
    lastBatch,
    torn,
  };
}

/**
 * Opens the log as wal/open-wal.ts does: a torn tail is cut, and the last batch is written again
 * before anybody relies on it. Segments that were never used are made anew later.
 */
export async function openVirtualWal(
  files: WalFiles,
  device: Device,
): Promise<{ wal: VirtualWal; recovered: WalRecovered; tornBytes: number }> {
  await device.read();
  const { state, recovered, lastBatch, torn } = replayFiles(files);
  if (torn !== undefined) {
    const { segment, from, to } = torn;
    const zeros = { segment, bytes: new Uint8Array(to - from), offset: from };
    await writeBytes(device, "wal", zeros, () => {});
  }
  await writeBytes(device, "wal", lastBatch, () => {});
  for (const segment of files.segments) {
    if (segment.durable !== undefined && compareBytes(segment.durable, segment.bytes) === 0) {
      segment.durable = undefined;
    }
  }
  const used = state.segments.length;
  files.segments.length = used;
  files.durable = DurableLog.of(recovered);
  const tornBytes = torn === undefined ? 0 : torn.to - torn.from;
  return { wal: new VirtualWal(files, device, state), recovered, tornBytes };
}

export class VirtualWal implements Wal {
  readonly archive: WalArchive;
  /** For the coverage marks. */
  onRead: () => void = () => {};
  onReuse: () => void = () => {};
  /** By their numbers. No later process looks at them. */
  readonly #aside = new Map<number, Segment>();
  readonly #files: WalFiles;
  readonly #device: Device;
  readonly #encoder = new BatchEncoder();
  readonly #identity: WalIdentity;
  readonly #segments: OpenSegment[];
  /**
   * The contents of files that have left the log. They are written over, as 0.2.0 did, since the
   * reader must tell such a segment's old records from its new ones.
   */
  readonly #spares: Uint8Array[] = [];
  readonly #version: SegmentVersion;
  #position: WritePosition;
  #hardState: HardState;
  #snapshot: SnapshotMeta | undefined;
  #last: Promise<void> = Promise.resolve();
  #writing = 0;

  constructor(files: WalFiles, device: Device, state: WalState) {
    this.archive = new WalArchive({
      read: async (sequence, from, to) => {
        await device.read();
        this.onRead();
        const inLog = files.segments.find((segment) => segment.sequence === sequence);
        return must(inLog ?? this.#aside.get(sequence), "no such segment").bytes.slice(from, to);
      },
      remove: (sequence) => Promise.resolve(void this.#aside.delete(sequence)),
      freeBytes: () => Promise.resolve(Number.POSITIVE_INFINITY),
    });
    this.#files = files;
    this.#device = device;
    this.#identity = state.identity;
    this.#segments = state.segments;
    this.#version = state.version;
    this.#position = state.position;
    this.#hardState = state.hardState;
    this.#snapshot = state.snapshot;
  }

  append(batch: WalBatch): Promise<void> {
    assert(this.#writing === 0, "one append at a time");
    this.#writing++;
    return this.#serially(async () => {
      try {
        const size = batchSizeBytes(batch);
        if (size > 0) {
          const first = batch.entries[0]?.index ?? Number.POSITIVE_INFINITY;
          const start = await this.#writeBatch(
            first <= this.#files.durable.lastIndex ? "overwrite" : "wal",
            size,
            (encoder) => encoder.batch(batch),
            () => {
              const { durable, onWrote } = this.#files;
              const before = durable.hardState;
              durable.apply(batch);
              onWrote(batch.entries, before);
            },
          );
          this.#remember(batch);
          const { sequence } = this.#files.lastWrite;
          this.archive.wrote(batch, sequence, start, this.#position.offset);
        }
      } finally {
        this.#writing--;
      }
    });
  }

  markSnapshot(meta: SnapshotMeta, keepFrom: LogIndex): Promise<void> {
    assert(keepFrom <= meta.index + 1, "a log may be cut only below its snapshot mark");
    return this.#serially(async () => {
      await this.#writeBatch(
        "wal",
        markSizeBytes(meta),
        (encoder) => encoder.mark(meta),
        () => {
          this.#files.durable.mark(meta);
        },
      );
      this.#snapshot = meta;
      await this.#removeBelow(keepFrom);
    });
  }

  writtenBytes(): number {
    return this.sizeBytes();
  }

  sizeBytes(): number {
    return (this.#segments.length - 1) * this.#files.segmentBytes + this.#position.offset;
  }

  async close(): Promise<void> {
    const mark = (encoder: BatchEncoder): void => encoder.closed();
    await this.#serially(() => this.#writeBatch("wal", 64, mark, () => {})).catch(() => {});
  }

  async #serially(task: () => Promise<unknown>): Promise<void> {
    const before = this.#last;
    let end = (): void => {};
    this.#last = new Promise((resolve) => {
      end = resolve;
    });
    await before;
    try {
      await task();
    } finally {
      end();
    }
  }

  #remember(batch: WalBatch): void {
    this.#hardState = batch.hardState ?? this.#hardState;
    this.#snapshot = batch.snapshot ?? this.#snapshot;
    const last = batch.entries.at(-1);
    const segment = this.#segments.at(-1);
    if (last !== undefined && segment !== undefined) {
      segment.lastIndex = Math.max(segment.lastIndex, last.index);
    }
  }

  async #writeBatch(
    kind: EffectKind,
    sizeBytes: number,
    encode: (encoder: BatchEncoder) => void,
    whenDurable: () => void,
  ): Promise<WritePosition> {
    const { offset } = this.#position;
    if (offset > segmentHeaderBytes && offset + sizeBytes > this.#files.segmentBytes) {
      await this.#rollOver();
    }
    const segment = (this.#segments.at(-1) as OpenSegment).file;
    const encoder = this.#encoder;
    encoder.begin(this.#position, sizeBytes + headRoomBytes);
    if (this.#position.offset === 0) {
      encoder.segmentHeader({
        version: this.#version,
        sequence: segment.sequence,
        identity: this.#identity,
        salt: this.#files.salt,
        previousChain: this.#position.chain,
        sizeBytes: this.#files.segmentBytes,
      });
      encoder.hardState(this.#hardState);
      if (this.#snapshot !== undefined) {
        encoder.mark(this.#snapshot);
      }
    }
    const start = encoder.position;
    encode(encoder);
    const { bytes, next } = encoder.end();
    const at = this.#position.offset;
    const device = this.#device;
    await writeBytes(device, kind, { segment, bytes: bytes.slice(), offset: at }, () => {
      this.#files.lastWrite = { sequence: segment.sequence, offset: at };
      whenDurable();
    });
    this.#position = next;
    return start;
  }

  async #rollOver(): Promise<void> {
    const sequence = (this.#segments.at(-1)?.file.sequence ?? 0) + 1;
    const spare = this.#spares.shift()?.fill(0, 0, sectorBytes);
    if (spare !== undefined) {
      this.onReuse();
    }
    const file: Segment = { sequence, bytes: spare ?? new Uint8Array(this.#files.segmentBytes) };
    const { names, segments } = this.#files;
    const make = (): (() => void) => {
      segments.push(file);
      return () => segments.splice(segments.indexOf(file), 1);
    };
    await nameDurably("made", "wal/segment", names.calls(this.#device, "segment", make));
    this.#segments.push({ file, lastIndex: 0 });
    this.#position = { ...this.#position, offset: 0 };
  }

  async #removeBelow(keepFrom: LogIndex): Promise<void> {
    for (;;) {
      const oldest = this.#segments[0];
      if (oldest === undefined || this.#segments.length === 1 || oldest.lastIndex >= keepFrom) {
        return;
      }
      const remove = (): void => {
        this.#files.segments.shift();
      };
      const { sequence, bytes } = oldest.file;
      await this.archive.retire(sequence, bytes.length, (isKept) => {
        if (isKept) {
          this.#aside.set(sequence, oldest.file);
        } else if (this.#version === 2 && bytes.length === this.#files.segmentBytes) {
          this.#spares.push(bytes.slice());
        }
        return this.#device.write("segment", {
          whole: remove,
          torn: (rng) => (rng.below(2) === 0 ? remove() : undefined),
        });
      });
      this.#segments.shift();
    }
  }
}
