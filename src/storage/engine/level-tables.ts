// Verifies LevelDB's table files: every block against its checksum, which LevelDB does not do. This
// includes rows that are stored twice or are outdated. The format is that of
// leveldb/doc/table_format.md:
//
//   file    blocks | footer (48): handle of the meta index, of the index, padding, magic (8)
//   block   contents | type (1: 0 plain, 1 Snappy) | masked CRC-32C of contents and type (4)
//   handle  offset, size without type and CRC: varints
//   index   entries: shared, unshared, value size as varints | key suffix | handle of a block;
//           then restart offsets (4 each) and their count (4). Numbers are little-endian.

import { open } from "node:fs/promises";
import { join } from "node:path";
import { ByteReader, CorruptionError } from "../../base/index.ts";
import { errorCode, listDirectory } from "../durable-files.ts";
import { hasChecksum } from "./level-coding.ts";
import { readLiveTables } from "./level-manifest.ts";

const footerBytes = 48;
const trailerBytes = 5;
const magic = 0xdb4775248b80fb57n;

interface Handle {
  readonly offset: number;
  readonly sizeBytes: number;
}

const tableName = /\.(?:ldb|sst)$/;

/**
 * The tables that LevelDB uses. Any other is obsolete, or was being written when the process died:
 * LevelDB removes it when it opens the directory, and may give its name to a new one.
 */
export async function tablesIn(directory: string): Promise<string[]> {
  const entries = (await listDirectory(directory)) ?? [];
  const live = await readLiveTables(directory);
  return entries
    .filter(({ name }) => tableName.test(name) && live.has(Number.parseInt(name, 10)))
    .map(({ name }) => join(directory, name));
}

/** Throws CorruptionError naming file and offset. A table that is not there (any more) is fine. */
export async function verifyTable(path: string): Promise<void> {
  const bytes = await readTable(path);
  if (bytes !== undefined) {
    new TableCheck(path, bytes).run();
  }
}

/** Tables are a few MiB; one with a very large row is as large as that. */
async function readTable(path: string): Promise<Uint8Array | undefined> {
  const file = await open(path, "r").catch((error: unknown) => {
    if (errorCode(error) === "ENOENT") {
      return undefined;
    }
    throw error;
  });
  try {
    return await file?.readFile();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CorruptionError(`${path} cannot be read: ${reason}`, { cause: error });
  } finally {
    await file?.close();
  }
}

class TableCheck {
  readonly #path: string;
  readonly #bytes: Uint8Array;

  constructor(path: string, bytes: Uint8Array) {
    this.#path = path;
    this.#bytes = bytes;
  }

  run(): void {
    const footerAt = this.#bytes.length - footerBytes;
    if (footerAt < 0) {
      throw this.#damage(0, "the table is shorter than its footer");
    }
    const footer = this.#bytes.subarray(footerAt);
    const view = new DataView(footer.buffer, footer.byteOffset, footerBytes);
    if (view.getBigUint64(footerBytes - 8, true) !== magic) {
      throw this.#damage(footerAt, "the table's footer is damaged, or its end is cut off");
    }
    const handles = new ByteReader(footer, CorruptionError);
    for (const handle of [readHandle(handles), readHandle(handles)]) {
      for (const block of blocksOf(this.#contents(handle))) {
        this.#checked(block);
      }
    }
  }

  #contents(handle: Handle): Uint8Array {
    const bytes = this.#checked(handle);
    const contents = bytes.subarray(0, handle.sizeBytes);
    return bytes[handle.sizeBytes] === 1 ? unsnap(contents) : contents;
  }

  /** A block as it is stored. Its checksum is of that, so rows need not be uncompressed. */
  #checked({ offset, sizeBytes }: Handle): Uint8Array {
    if (offset + sizeBytes + trailerBytes > this.#bytes.length - footerBytes) {
      throw this.#damage(offset, "a block reaches beyond the end of the table");
    }
    const bytes = this.#bytes.subarray(offset, offset + sizeBytes + trailerBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    if (!hasChecksum(bytes.subarray(0, sizeBytes + 1), view.getUint32(sizeBytes + 1, true))) {
      throw this.#damage(offset, `a block of ${sizeBytes} bytes does not match its checksum`);
    }
    return bytes;
  }

  #damage(offset: number, what: string): CorruptionError {
    return new CorruptionError(`${this.#path} at offset ${offset}: ${what}`);
  }
}

function readHandle(reader: ByteReader): Handle {
  return { offset: reader.varint(), sizeBytes: reader.varint() };
}

/** The blocks that an index names. Its checksum has been looked at. */
function blocksOf(index: Uint8Array): Handle[] {
  const view = new DataView(index.buffer, index.byteOffset, index.length);
  const restarts = view.getUint32(index.length - 4, true);
  const end = index.length - 4 - 4 * restarts;
  const reader = new ByteReader(index, CorruptionError);
  const handles: Handle[] = [];
  while (reader.at < end) {
    reader.varint();
    const unshared = reader.varint();
    const valueBytes = reader.varint();
    const value = new ByteReader(index.subarray(reader.at + unshared), CorruptionError);
    handles.push(readHandle(value));
    reader.at += unshared + valueBytes;
  }
  return handles;
}

/** Snappy (format_description.txt of google/snappy). Its checksum has been looked at. */
function unsnap(compressed: Uint8Array): Uint8Array {
  const reader = new ByteReader(compressed, CorruptionError);
  const bytes = new Uint8Array(reader.varint());
  for (let to = 0; to < bytes.length && reader.at < compressed.length;) {
    const tag = reader.unsigned(1);
    const high = tag >> 2;
    if ((tag & 3) === 0) {
      const length = (high < 60 ? high : reader.unsigned(high - 59)) + 1;
      bytes.set(compressed.subarray(reader.at, reader.at + length), to);
      reader.at += length;
      to += length;
      continue;
    }
    const isShort = (tag & 3) === 1;
    const length = isShort ? (high & 7) + 4 : high + 1;
    const offset = isShort
      ? ((tag >> 5) << 8) + reader.unsigned(1)
      : reader.unsigned((tag & 3) === 2 ? 2 : 4);
    // Byte by byte: a copy may overlap what it makes.
    for (const last = to + length; to < last; to++) {
      bytes[to] = bytes[to - offset] ?? 0;
    }
  }
  return bytes;
}
