// The format of log segments, and its encoder; wal-scan.ts reads them back. They use no files, so
// the simulator's disk runs the same code.
//
//   segment := header(64) record* unwritten
//   record  := magic u8 | type u8 | entry kind u8 | 0 | body length u32 | batch start u32
//              | body crc u32 | chain u32 | body | zeros to a multiple of 8       (big endian)
//
// Rules:
// - A batch is one write, and `batch start` is its offset. The next write begins only after the
//   last one has ended. So a record of a later batch proves that everything before that batch was
//   durable. This tells damage from an interrupted write.
// - The chain value combines a record's header, which contains the CRC of its body, with the chain
//   value before it, also across segments. A missing, repeated or misplaced record breaks the
//   chain.
// - The CRCs of bodies start from a random salt of the log. So bytes that a client stored can never
//   look like a record.
// - In a segment of version 1, bytes that are not written yet are zero.
// - Version 2 is that of 0.2.0, which reused its files. There they may be stale: what an earlier
//   segment has left in the same file. So each segment has a salt of its own, with which the
//   records of no other are valid. The first four bytes of a record are XORed with it too, so that
//   nearly all stale bytes can be skipped without computing a CRC, whatever clients have stored.
// - A new log has version 1, and a log keeps the version of its last segment.

import type { Entry, HardState, SnapshotMeta } from "../../base/index.ts";
import { checksum } from "../checksum.ts";
import type { WalBatch, WalIdentity } from "./wal-contract.ts";
import {
  encodeEntryBody,
  encodeHardStateBody,
  encodeMetaBody,
  entryBodyBytes,
  entryKindCodes,
  hardStateBodyBytes,
  metaBodyBytes,
  recordTypes,
} from "./wal-records.ts";
import type { RecordType } from "./wal-records.ts";

export const segmentHeaderBytes = 64;
export const recordHeaderBytes = 20;
export const recordAlignment = 8;
export const recordMagic = 0xd7;
/** "QRATEWL"; the version follows. */
const segmentMagic = new Uint8Array([0x51, 0x52, 0x41, 0x54, 0x45, 0x57, 0x4c]);
const segmentVersions = [1, 2] as const;
export type SegmentVersion = (typeof segmentVersions)[number];

export interface SegmentHeader {
  readonly version: SegmentVersion;
  readonly sequence: number;
  readonly identity: WalIdentity;
  /** The same in all segments of a log; see `sealOf`. */
  readonly salt: number;
  /** Chain value at the end of the segment before this one; 0 in the first of a log. */
  readonly previousChain: number;
  /** Size the file was made with; a shorter file has lost its end. */
  readonly sizeBytes: number;
}

/** What ties a record to its log, and from version 2 on to its segment. */
export interface Seal {
  /** Start value of the body's CRC. */
  readonly salt: number;
  /** The first four bytes are XORed with it. */
  readonly mask: number;
}

export function sealOf(segment: Pick<SegmentHeader, "version" | "sequence" | "salt">): Seal {
  if (segment.version === 1) {
    return { salt: segment.salt, mask: 0 };
  }
  // The factor is odd, so 2^32 segments in a row have different salts. The CRCs of the same bytes
  // from different start values always differ.
  const salt = (segment.salt + Math.imul(segment.sequence, 0x9e37_79b1)) >>> 0;
  return { salt, mask: salt | 0 };
}

/** Where an encoder stands in a segment. At offset 0 the coming header decides the seal. */
export interface WritePosition {
  readonly offset: number;
  readonly chain: number;
  readonly seal: Seal;
}

export const logStart: WritePosition = { offset: 0, chain: 0, seal: { salt: 0, mask: 0 } };

/** Bytes of a record in a segment. */
export function recordSizeBytes(bodyBytes: number): number {
  return Math.ceil((recordHeaderBytes + bodyBytes) / recordAlignment) * recordAlignment;
}

/** Bytes that `batch` takes in a segment. */
export function batchSizeBytes(batch: WalBatch): number {
  let size = batch.hardState === undefined ? 0 : recordSizeBytes(hardStateBodyBytes);
  if (batch.snapshot !== undefined) {
    size += recordSizeBytes(metaBodyBytes(batch.snapshot));
  }
  for (const entry of batch.entries) {
    size += recordSizeBytes(entryBodyBytes(entry));
  }
  return size;
}

export function markSizeBytes(meta: SnapshotMeta): number {
  return recordSizeBytes(metaBodyBytes(meta));
}

/** Under load small batches come between the large ones, whose buffer must outlast them. */
const smallBatchesMax = 8;

/** Encodes one batch into a buffer that is used again and again; see `begin`. */
export class BatchEncoder {
  #buffer = new Uint8Array(64 * 1024);
  #view = new DataView(this.#buffer.buffer);
  /** In a row, for which the buffer was far too large. */
  #smallBatchCount = 0;
  #size = 0;
  #start = 0;
  #chain = 0;
  #seal = logStart.seal;

  /** Starts a batch of at most `sizeBytes` bytes that will be written at `position`. */
  begin(position: WritePosition, sizeBytes: number): void {
    const isSmall = this.#buffer.length > 4 * Math.max(sizeBytes, 1024 * 1024);
    this.#smallBatchCount = isSmall ? this.#smallBatchCount + 1 : 0;
    if (this.#buffer.length < sizeBytes || this.#smallBatchCount > smallBatchesMax) {
      this.#buffer = new Uint8Array(Math.max(64 * 1024, 2 ** Math.ceil(Math.log2(sizeBytes))));
      this.#view = new DataView(this.#buffer.buffer);
    }
    this.#size = 0;
    this.#start = position.offset;
    this.#chain = position.chain;
    this.#seal = position.seal;
  }

  /** A segment's header; only as the first thing of a batch at offset 0. */
  segmentHeader(header: SegmentHeader): void {
    encodeSegmentHeader(header, this.#buffer);
    this.#size = segmentHeaderBytes;
    this.#chain = header.previousChain;
    this.#seal = sealOf(header);
  }

  hardState(hardState: HardState): void {
    encodeHardStateBody(hardState, this.#view, this.#size + recordHeaderBytes);
    this.#finish(recordTypes.hardState, 0, hardStateBodyBytes);
  }

  entry(entry: Entry): void {
    encodeEntryBody(entry, this.#buffer, this.#view, this.#size + recordHeaderBytes);
    this.#finish(recordTypes.entry, entryKindCodes[entry.kind], entryBodyBytes(entry));
  }

  mark(meta: SnapshotMeta): void {
    this.#meta(recordTypes.mark, meta);
  }

  snapshot(meta: SnapshotMeta): void {
    this.#meta(recordTypes.snapshot, meta);
  }

  /** Says that the log was closed in order, which proves all before it durable. */
  closed(): void {
    this.#finish(recordTypes.closed, 0, 0);
  }

  /**
   * The order matters, as a cut batch keeps its first records. A commit index speaks of the log
   * with the batch's entries in it; without them it would commit what they were to overwrite. So
   * the hard state comes last. Entries and snapshots may stand without it: see `LogImage.finish`.
   */
  batch(batch: WalBatch): void {
    if (batch.snapshot !== undefined) {
      this.snapshot(batch.snapshot);
    }
    for (const entry of batch.entries) {
      this.entry(entry);
    }
    if (batch.hardState !== undefined) {
      this.hardState(batch.hardState);
    }
  }

  /** Where the next record goes. */
  get position(): WritePosition {
    return { offset: this.#start + this.#size, chain: this.#chain, seal: this.#seal };
  }

  /** The encoded batch, good until the next `begin`, and where the next one goes. */
  end(): { readonly bytes: Uint8Array; readonly next: WritePosition } {
    return { bytes: this.#buffer.subarray(0, this.#size), next: this.position };
  }

  #meta(type: RecordType, meta: SnapshotMeta): void {
    encodeMetaBody(meta, this.#view, this.#size + recordHeaderBytes);
    this.#finish(type, 0, metaBodyBytes(meta));
  }

  #finish(type: RecordType, entryKind: number, bodyBytes: number): void {
    const at = this.#size;
    const view = this.#view;
    const bodyAt = at + recordHeaderBytes;
    const kindWord = headerWord(type, entryKind);
    const bodyCrc = checksum(this.#buffer.subarray(bodyAt, bodyAt + bodyBytes), this.#seal.salt);
    this.#chain = chainOf(this.#chain, kindWord, bodyBytes, this.#start, bodyCrc);
    view.setInt32(at, kindWord ^ this.#seal.mask);
    view.setUint32(at + 4, bodyBytes);
    view.setUint32(at + 8, this.#start);
    view.setUint32(at + 12, bodyCrc);
    view.setUint32(at + 16, this.#chain);
    this.#size += recordSizeBytes(bodyBytes);
    // A few bytes, for which `fill` costs more than the loop.
    for (let padding = bodyAt + bodyBytes; padding < this.#size; padding++) {
      this.#buffer[padding] = 0;
    }
  }
}

function headerWord(type: number, entryKind: number): number {
  return ((recordMagic << 24) | (type << 16) | (entryKind << 8)) >>> 0;
}

/** MurmurHash3's block and final mix (Austin Appleby, public domain) over four words. */
export function chainOf(seed: number, a: number, b: number, c: number, d: number): number {
  let h = mixWord(mixWord(mixWord(mixWord(seed, a), b), c), d);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

function mixWord(h: number, word: number): number {
  let k = Math.imul(word, 0xcc9e2d51);
  k = Math.imul((k << 15) | (k >>> 17), 0x1b873593);
  const mixed = h ^ k;
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

function encodeSegmentHeader(header: SegmentHeader, into: Uint8Array): void {
  const view = new DataView(into.buffer, into.byteOffset, segmentHeaderBytes);
  into.fill(0, 0, segmentHeaderBytes);
  into.set(segmentMagic);
  into[segmentMagic.length] = header.version;
  view.setBigUint64(8, BigInt(header.sequence));
  view.setBigUint64(16, header.identity.clusterId);
  view.setBigUint64(24, header.identity.memberId);
  view.setUint32(32, header.salt);
  view.setUint32(36, header.previousChain);
  view.setBigUint64(40, BigInt(header.sizeBytes));
  view.setUint32(60, checksum(into.subarray(0, 60)));
}

/** Undefined unless `bytes` begin with a whole header. */
export function decodeSegmentHeader(bytes: Uint8Array): SegmentHeader | undefined {
  if (bytes.length < segmentHeaderBytes) {
    return undefined;
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const version = segmentVersions.find((known) => known === bytes[segmentMagic.length]);
  const isMagic = segmentMagic.every((byte, i) => bytes[i] === byte);
  if (!isMagic || version === undefined || view.getUint32(60) !== checksum(bytes.subarray(0, 60))) {
    return undefined;
  }
  return {
    version,
    sequence: Number(view.getBigUint64(8)),
    identity: {
      clusterId: view.getBigUint64(16) as WalIdentity["clusterId"],
      memberId: view.getBigUint64(24) as WalIdentity["memberId"],
    },
    salt: view.getUint32(32),
    previousChain: view.getUint32(36),
    sizeBytes: Number(view.getBigUint64(40)),
  };
}
