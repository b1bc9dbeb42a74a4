// Writes the keys and libraries of a pinned revision as an RDB file, in chunks. A chunk adds a few
// megabytes at most, so memory does not depend on the size of the data or of any key.

import { equalBytes } from "../../../base/index.ts";
import { databasesMax, functionDatabase, toUnixMs } from "../../../state/keyspace/index.ts";
import { valueOf } from "../commands/keys/dump.ts";
import { FunctionLibraries } from "../commands/scripts/libraries.ts";
import { SavedFileWriter, type WrittenKey } from "../rdb/file-writer.ts";
import { libraryBytes } from "../rdb/libraries.ts";
import { rdbValueBytes } from "../rdb/value.ts";
import { isLarge, chunkBytes, writeLargeValue } from "./large-values.ts";
import { type OpenDatabase, PinnedDatabase } from "./pinned-database.ts";
import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";

/** What a chunk loads beyond this might be evicted again before it is used. */
const prefetchedBytesMax = 16 * 1024 * 1024;

interface FoundKey extends WrittenKey {
  /** Undefined for a large one; empty for a hash whose fields have all expired. */
  readonly value: Uint8Array | undefined;
}

export class FileExport {
  readonly file = new SavedFileWriter();
  /** In the file so far. */
  keyCount = 0;
  libraryCount = 0;
  /** Whatever their prefix: how many keys were looked at, of about how many. */
  scannedCount = 0;
  totalCount = 0;
  readonly #prefix: Uint8Array;
  #keys: Uint8Array[] = [];

  /** Libraries come along if `prefix` is empty. */
  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  /** The keys of which something may have been written since the last call. */
  takeKeys(): readonly Uint8Array[] {
    const keys = this.#keys;
    this.#keys = keys.slice(-1);
    return keys;
  }

  *steps(pinned: PinnedReader): ReadSteps<void> {
    const filled: PinnedDatabase[] = [];
    for (let index = 0; index < databasesMax; index++) {
      const source = new PinnedDatabase(pinned, index);
      const count = yield* source.read(({ database }) => database.keyCount);
      this.totalCount += count;
      if (count > 0) {
        filled.push(source);
      }
    }
    if (this.#prefix.length === 0) {
      yield* this.writeLibraries(new PinnedDatabase(pinned, functionDatabase));
    }
    for (const source of filled) {
      yield* this.writeDatabase(source);
    }
  }

  *writeLibraries(source: PinnedDatabase): ReadSteps<void> {
    const names = yield* source.read(({ keySpace }) => new FunctionLibraries(keySpace).names());
    for (const name of names) {
      const code = yield* source.read(({ keySpace }) =>
        new FunctionLibraries(keySpace).codeOf(name),
      );
      this.file.write(libraryBytes([code]));
      this.libraryCount++;
    }
  }

  *writeDatabase(source: PinnedDatabase): ReadSteps<void> {
    const prefix = this.#prefix;
    yield* source.scan((page) => {
      this.scannedCount += page.length;
      const keys = page.filter((key) => equalBytes(key.subarray(0, prefix.length), prefix));
      return this.writeKeys(source, keys);
    });
  }

  /** `onMissing` is called for those that do not exist. */
  *writeKeys(
    source: PinnedDatabase,
    keys: readonly Uint8Array[],
    onMissing?: (key: Uint8Array) => void,
  ): ReadSteps<void> {
    for (let left = keys; left.length > 0;) {
      const found = yield* source.read((opened) => readSome(opened, source.index, left));
      left = left.slice(found.length);
      for (const each of found) {
        const { keyCount } = this;
        yield* this.#writeKey(source, each);
        if (this.keyCount === keyCount) {
          onMissing?.(each.key);
        }
      }
    }
  }

  *#writeKey(source: PinnedDatabase, found: FoundKey): ReadSteps<void> {
    const begin = (value: Uint8Array): void => {
      this.#keys.push(found.key);
      this.file.key(found, value);
      this.keyCount++;
    };
    if (found.value === undefined) {
      yield* writeLargeValue({ source, key: found.key, file: this.file, begin });
    } else if (found.value.length > 0) {
      begin(found.value);
    }
  }
}

/** The first of the keys, one at least. */
function readSome(
  opened: OpenDatabase,
  databaseIndex: number,
  keys: readonly Uint8Array[],
): FoundKey[] {
  const { keySpace, database } = opened;
  const found: FoundKey[] = [];
  let sizeBytes = 0;
  for (const key of keys) {
    const value = isLarge(database, key) ? undefined : smallValueBytes(opened, key);
    const deadlineMs = toUnixMs(keySpace, database.deadlineOf(key));
    found.push({ databaseIndex, key, deadlineMs, value });
    // The record of a long string was loaded all the same.
    sizeBytes += value?.length ?? chunkBytes;
    if (sizeBytes >= chunkBytes || (keySpace.reader.missingBytes ?? 0) > prefetchedBytesMax) {
      break;
    }
  }
  return found;
}

function smallValueBytes(opened: OpenDatabase, key: Uint8Array): Uint8Array {
  const value = valueOf(opened, key);
  const isGone = value === undefined || (value.type === "hash" && value.fields.length === 0);
  return isGone ? new Uint8Array(0) : rdbValueBytes(value);
}
