// Reads which tables LevelDB uses from its manifest, the file that CURRENT names. A table is synced
// before it is entered there. The formats are those of leveldb/doc/log_format.md and
// leveldb/db/version_edit.cc:
//
//   file      blocks of 32 KiB, each with whole fragments and up to 6 bytes of padding
//   fragment  masked CRC-32C of type and data (4) | length (2) | type (1) | data; little-endian
//   record    the data of its fragments: fields that each begin with a tag
//
// Reading ends at what is torn or damaged. LevelDB tells these apart when it opens the directory.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ByteReader, concatBytes, ReadError } from "../../base/index.ts";
import { errorCode, storageFailure } from "../durable-files.ts";
import { hasChecksum } from "./level-coding.ts";

const blockBytes = 32 * 1024;
const headBytes = 7;
/** The types of a fragment that ends a record: the only one, and the last of several. */
const endingTypes = [1, 4];
const deletedTableTag = 6;
const newTableTag = 7;
/** By its tag, how many varints a field has, and how many strings behind them. */
const fieldForms = new Map<number, readonly [varints: number, strings: number]>([
  [1, [0, 1]], // comparator
  [2, [1, 0]], // log number
  [3, [1, 0]], // next file number
  [4, [1, 0]], // last sequence
  [5, [1, 1]], // compaction pointer: level, key
  [deletedTableTag, [2, 0]], // level, number
  [newTableTag, [3, 2]], // level, number, size, smallest and largest key
  [9, [1, 0]], // previous log number
]);

/** Undefined if CURRENT is missing or names none. */
export async function readManifestName(directory: string): Promise<string | undefined> {
  try {
    return /^MANIFEST-\d+/.exec(await readFile(join(directory, "CURRENT"), "latin1"))?.[0];
  } catch (error) {
    if (errorCode(error) === "ENOENT") {
      return undefined;
    }
    throw error;
  }
}

/** Their numbers; none without a manifest. */
export async function readLiveTables(directory: string): Promise<ReadonlySet<number>> {
  try {
    const name = await readManifestName(directory);
    return name === undefined ? new Set() : liveTablesOf(await readFile(join(directory, name)));
  } catch (error) {
    if (errorCode(error) === "ENOENT") {
      return new Set();
    }
    throw storageFailure(`reading the manifest in ${directory}`, error);
  }
}

export function liveTablesOf(manifest: Uint8Array): ReadonlySet<number> {
  const live = new Set<number>();
  try {
    for (const record of recordsOf(manifest)) {
      for (const reader = new ByteReader(record); reader.left > 0;) {
        applyField(reader, live);
      }
    }
  } catch (error) {
    if (!(error instanceof ReadError)) {
      throw error;
    }
  }
  return live;
}

/** Throws ReadError. */
function applyField(reader: ByteReader, live: Set<number>): void {
  const tag = reader.varint();
  const form = fieldForms.get(tag);
  if (form === undefined) {
    throw new ReadError(`unknown tag ${tag}`);
  }
  const [varints, strings] = form;
  const [, table = 0] = Array.from({ length: varints }, () => reader.varint());
  for (let left = strings; left > 0; left--) {
    reader.skip(reader.varint());
  }
  // A table that moves to another level is deleted first, then added.
  if (tag === newTableTag) {
    live.add(table);
  } else if (tag === deletedTableTag) {
    live.delete(table);
  }
}

function* recordsOf(file: Uint8Array): Generator<Uint8Array> {
  const view = new DataView(file.buffer, file.byteOffset, file.length);
  const fragments: Uint8Array[] = [];
  for (let at = 0; at + headBytes <= file.length;) {
    const typeAt = at + headBytes - 1;
    const end = at + headBytes + view.getUint16(at + 4, true);
    if (end > file.length || !hasChecksum(file.subarray(typeAt, end), view.getUint32(at, true))) {
      return;
    }
    fragments.push(file.subarray(at + headBytes, end));
    if (endingTypes.includes(view.getUint8(typeAt))) {
      yield concatBytes(fragments.splice(0));
    }
    const leftBytes = blockBytes - (end % blockBytes);
    at = leftBytes < headBytes ? end + leftBytes : end;
  }
}
