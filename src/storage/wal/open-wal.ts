// Creates and opens a log. wal-reader.ts decides what is kept and what is refused. This file cuts
// off an interrupted write and keeps its bytes in a `.broken` file.
//
// What can be read may not be on disk yet: the previous process may have been killed during a
// write or stopped after a failed sync, after which the kernel considers its cached pages clean.
// Only writing the last batch again makes it durable, so every opening does that.

import { basename, dirname, join } from "node:path";
import type { HardState, SnapshotMeta } from "../../base/index.ts";
import {
  makeDirectory,
  nameDurably,
  removeTree,
  storageFailure,
  syncDirectory,
  writeNewFile,
} from "../durable-files.ts";
import { FileWal } from "./file-wal.ts";
import { BatchEncoder, logStart } from "./wal-codec.ts";
import type { Wal, WalIdentity, WalRecovered } from "./wal-contract.ts";
import { readLog } from "./wal-reader.ts";
import type { Piece, ReadLog } from "./wal-reader.ts";
import {
  closeSegment,
  nextSegmentSizeBytes,
  openSegment,
  prepareSegment,
  removeUnfinishedSegments,
  segmentPath,
  segmentSizeBytesMaxDefault,
  writeDurably,
} from "./wal-segments.ts";

export interface WalOptions {
  /** What segments made from now on grow to, bytes; 32 MiB unless told. */
  readonly segmentSizeBytesMax?: number | undefined;
}

/** What a new log begins with; a restored member starts at a snapshot. */
export interface WalBeginning {
  readonly identity: WalIdentity;
  /** Any number that a client cannot know. */
  readonly salt: number;
  readonly hardState?: HardState | undefined;
  readonly snapshot?: SnapshotMeta | undefined;
}

/** Makes a log, whole or not at all: it has its name only once everything in it is durable. */
export async function createWal(
  directory: string,
  beginning: WalBeginning,
  options: WalOptions = {},
): Promise<void> {
  const temporary = `${directory}.tmp`;
  const sizeBytes = nextSegmentSizeBytes(options.segmentSizeBytesMax ?? segmentSizeBytesMaxDefault);
  try {
    await removeTree(temporary);
    await makeDirectory(temporary);
    await prepareSegment(temporary, 1, sizeBytes);
    const encoder = new BatchEncoder();
    encoder.begin(logStart, 64 * 1024);
    encoder.segmentHeader({
      version: 1,
      sequence: 1,
      identity: beginning.identity,
      salt: beginning.salt,
      previousChain: 0,
      sizeBytes,
    });
    encoder.batch({
      hardState: beginning.hardState,
      entries: [],
      snapshot: beginning.snapshot,
    });
    const file = await openSegment(segmentPath(temporary, 1));
    await writeDurably(file, encoder.end().bytes, 0);
    await closeSegment(file);
    await nameDurably(temporary, directory);
  } catch (error) {
    throw storageFailure(`making the write-ahead log ${directory}`, error);
  }
}

/** Opens a log. Throws CorruptionError, naming file and offset, when it cannot be trusted. */
export async function openWal(
  directory: string,
  options: WalOptions = {},
): Promise<{ readonly wal: Wal; readonly recovered: WalRecovered }> {
  try {
    return await openReadLog(directory, await readLog(directory), options);
  } catch (error) {
    throw storageFailure(`opening the write-ahead log ${directory}`, error);
  }
}

/** All has been read before anything is changed: a log that is refused stays as it was found. */
async function openReadLog(
  directory: string,
  log: ReadLog,
  options: WalOptions,
): Promise<{ readonly wal: Wal; readonly recovered: WalRecovered }> {
  const { identity, hardState, snapshot, entries, tornTail, lastBatch, ...rest } = log;
  await removeUnfinishedSegments(directory);
  if (tornTail !== undefined) {
    await cutTornTail(tornTail);
  }
  // The process before may also have been killed between naming a segment and syncing its name.
  await syncDirectory(directory);
  await writePiece(lastBatch);
  const last = rest.segments.at(-1)?.sequence ?? 0;
  const file = await openSegment(segmentPath(directory, last));
  const wal = new FileWal({
    directory,
    identity,
    hardState,
    snapshot,
    segmentSizeBytesMax: options.segmentSizeBytesMax ?? segmentSizeBytesMaxDefault,
    file,
    ...rest,
  });
  return { wal, recovered: { identity, hardState, snapshot, entries } };
}

/** Keeps the torn bytes in a file of their own, then makes the place zero again. */
async function cutTornTail({ path, from, bytes }: Piece): Promise<void> {
  const kept = join(dirname(path), `${basename(path)}.${from}.broken`);
  await removeTree(kept);
  await writeNewFile(kept, bytes);
  await syncDirectory(dirname(path));
  await writePiece({ path, from, bytes: new Uint8Array(bytes.length) });
}

/** Durable when it resolves. */
async function writePiece({ path, from, bytes }: Piece): Promise<void> {
  const file = await openSegment(path);
  try {
    await writeDurably(file, bytes, from);
  } finally {
    await closeSegment(file);
  }
}
