// Segment files: naming, creating and reading them.
//
// A new file is created under a temporary name, filled with zeros, synced and then renamed. All its
// blocks are then allocated, so a later write changes only data and needs no file-system journal.
// It is synced after each mebibyte. That keeps the log's own writes at 0.7 ms (99th percentile);
// one large fsync would delay them by 16 ms. Beside large batches, which a slow disk brings about,
// it is synced less often. Otherwise the log would outrun it, and stand still for all its syncs.
//
// Linux may cache a file in folios as large as the writes that made it, and a later write of a few
// bytes then looks at every block of its folio. So a log of small batches gets its zeros in small
// pieces. Each takes an event loop tick, as a batch does, so they grow with the batches.
//
// A log of large batches is limited by the disk's throughput instead, and zeros would double its
// bytes. It gets sparse segments. O_DSYNC also makes the blocks durable that a write allocates.

import { constants, close, fdatasync, fstat, open, type Stats } from "node:fs";
import { open as openHandle, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { CorruptionError } from "../../base/index.ts";
import {
  errorCode,
  fileMode,
  freeBytesAt,
  listDirectory,
  nameDurably,
  readFully,
  storageFailure,
  writeFully,
} from "../durable-files.ts";
import type { ArchiveFiles } from "./wal-archive.ts";

const openFile = promisify(open);
const closeFile = promisify(close);
const statFile = promisify(fstat);

/**
 * A log begins with a small segment, and each is twice as large as the one before, up to the most:
 * filling 32 MiB would take long in a new member's start, and a store that is hardly written to
 * needs no such space. Two or three segments are there at a time.
 */
const firstSegmentSizeBytes = 8 * 1024 * 1024;
export const segmentSizeBytesMaxDefault = 32 * 1024 * 1024;
const syncedBytes = 1024 * 1024;
const pieceBytesMin = 32 * 1024;
/** A segment is filled with zeros so much faster than the one before it with batches. */
const batchesPerPiece = 8;
const readPieceBytes = 256 * 1024;
const zeroPiece: Buffer = Buffer.alloc(readPieceBytes);
const namePattern = /^([0-9a-f]{16})\.wal$/;
const temporarySuffix = ".tmp";

export function segmentPath(directory: string, sequence: number): string {
  return join(directory, `${sequence.toString(16).padStart(16, "0")}.wal`);
}

/** Of a segment that has left the log. Every release removes a temporary file when it starts. */
export function asidePath(directory: string, sequence: number): string {
  return `${segmentPath(directory, sequence)}.kept${temporarySuffix}`;
}

export function archiveFilesIn(directory: string): ArchiveFiles {
  return {
    read: (sequence, from, to) =>
      readPart(directory, sequence, from, to).catch((error: unknown) => {
        throw storageFailure(`reading ${segmentPath(directory, sequence)}`, error);
      }),
    remove: (sequence) => rm(asidePath(directory, sequence)),
    // Where the system does not tell, nothing is kept.
    freeBytes: async () => (await freeBytesAt(directory)) ?? 0,
  };
}

async function readPart(
  directory: string,
  sequence: number,
  from: number,
  to: number,
): Promise<Uint8Array> {
  // In this order, since it may be set aside at any moment.
  const file = await openHandle(segmentPath(directory, sequence)).catch((error: unknown) => {
    if (errorCode(error) !== "ENOENT") {
      throw error;
    }
    return openHandle(asidePath(directory, sequence));
  });
  try {
    const bytes = new Uint8Array(to - from);
    return bytes.subarray(0, await readFully(file, bytes, from));
  } finally {
    await file.close();
  }
}

/** The size of the segment after one of `previousBytes`, or of the first. */
export function nextSegmentSizeBytes(maxBytes: number, previousBytes?: number): number {
  return Math.min(
    maxBytes,
    previousBytes === undefined ? firstSegmentSizeBytes : 2 * previousBytes,
  );
}

/** Numbers of the segments in `directory`, ascending. */
export async function listSegments(directory: string): Promise<number[]> {
  const sequences: number[] = [];
  for (const entry of (await listDirectory(directory)) ?? []) {
    const match = namePattern.exec(entry.name);
    if (match?.[1] !== undefined) {
      sequences.push(Number.parseInt(match[1], 16));
    }
  }
  return sequences.sort((a, b) => a - b);
}

/** Removes unfinished and archived segments that a crash left, and the spare files of 0.2.0. */
export async function removeUnfinishedSegments(directory: string): Promise<void> {
  for (const entry of (await listDirectory(directory)) ?? []) {
    if (entry.name.endsWith(temporarySuffix)) {
      await rm(join(directory, entry.name), { force: true });
    }
  }
}

/**
 * The whole file, in memory of its own that starts on a word boundary. What is zero in the file,
 * most of a segment as a rule, takes no memory: it is not written to what came zeroed.
 */
export async function readSegment(path: string): Promise<Uint8Array> {
  const file = await openHandle(path, constants.O_RDONLY);
  try {
    const { size } = await file.stat();
    const bytes = new Uint8Array(size);
    const piece = Buffer.alloc(readPieceBytes);
    for (let at = 0; at < size;) {
      const bytesRead = await readFully(file, piece.subarray(0, size - at), at);
      if (bytesRead === 0) {
        return bytes.slice(0, at);
      }
      const read = piece.subarray(0, bytesRead);
      if (!read.equals(zeroPiece.subarray(0, bytesRead))) {
        bytes.set(read, at);
      }
      at += bytesRead;
    }
    return bytes;
  } finally {
    await file.close();
  }
}

/** Makes an unused segment of `sizeBytes` zeros, durably. `batchBytes` is of the log's writes. */
export function prepareSegment(
  directory: string,
  sequence: number,
  sizeBytes: number,
  batchBytes: () => number = () => 0,
): Promise<void> {
  return createSegment(segmentPath(directory, sequence), async (file) => {
    const zeros = new Uint8Array(Math.min(syncedBytes, sizeBytes));
    let syncedTo = 0;
    for (let offset = 0; offset < sizeBytes; offset += zeros.length) {
      const end = Math.min(offset + zeros.length, sizeBytes);
      for (let at = offset; at < end;) {
        const pieceBytes =
          pieceBytesMin * Math.ceil((1 + batchesPerPiece * batchBytes()) / pieceBytesMin);
        await writeFully(file, zeros.subarray(0, Math.min(pieceBytes, end - at)), at);
        at += pieceBytes;
      }
      if (end === sizeBytes || end - syncedTo >= batchesPerPiece * batchBytes()) {
        await promisify(fdatasync)(file);
        syncedTo = end;
      }
    }
  });
}

/** The same with a hole in place of the zeros. */
export function prepareSparseSegment(
  directory: string,
  sequence: number,
  sizeBytes: number,
): Promise<void> {
  return createSegment(segmentPath(directory, sequence), async (file) => {
    await writeFully(file, new Uint8Array(1), sizeBytes - 1);
    await promisify(fdatasync)(file);
  });
}

async function createSegment(path: string, fill: (file: number) => Promise<void>): Promise<void> {
  const temporary = `${path}${temporarySuffix}`;
  await rm(temporary, { force: true });
  const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL;
  const file = await openFile(temporary, flags, fileMode);
  try {
    await fill(file);
  } finally {
    await closeFile(file);
  }
  await nameDurably(temporary, path);
}

/** Opens a segment for `writeDurably`. */
export function openSegment(path: string): Promise<number> {
  return openFile(path, constants.O_WRONLY | constants.O_DSYNC);
}

/** Writes to a file of `openSegment`, and resolves when the bytes would outlast a power failure. */
export function writeDurably(file: number, bytes: Uint8Array, offset: number): Promise<void> {
  const written = writeFully(file, bytes, offset);
  // On macOS O_DSYNC ends in the drive's cache. Node.js' fdatasync is F_FULLFSYNC there.
  return process.platform === "darwin" ? written.then(() => promisify(fdatasync)(file)) : written;
}

/** Throws unless all are there and the last is `file`: writes to a removed file still succeed. */
export async function checkSegmentsInPlace(paths: readonly string[], file: number): Promise<void> {
  const find = (path: string): Promise<Stats | undefined> =>
    stat(path).catch((error: unknown) => {
      if (errorCode(error) !== "ENOENT") {
        throw error;
      }
      return undefined;
    });
  const [written, ...found] = await Promise.all([statFile(file), ...paths.map(find)]);
  const isReplaced = found.at(-1)?.ino !== written.ino;
  const gone = isReplaced ? paths.at(-1) : paths.find((_, at) => found[at] === undefined);
  if (gone !== undefined) {
    throw new CorruptionError(`${gone} was removed or replaced while in use`);
  }
}

export function closeSegment(file: number): Promise<void> {
  return closeFile(file);
}
