// Reads one database at a pinned revision, chunk by chunk.

import { totalLength } from "../../../base/index.ts";
import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";
import { type Database, KeySpace } from "../../../state/keyspace/index.ts";
import type { SavedFileWriter } from "../rdb/file-writer.ts";
import type { Visit } from "../../../state/keyspace/index.ts";

const pageKeysMax = 512;
const pageBytesMax = 1024 * 1024;

export interface OpenDatabase {
  readonly keySpace: KeySpace;
  readonly database: Database;
}

export class PinnedDatabase {
  readonly index: number;
  readonly #pinned: PinnedReader;

  constructor(pinned: PinnedReader, index: number) {
    this.index = index;
    this.#pinned = pinned;
  }

  /** Reads one chunk. `read` may be called several times, and must have no side effects. */
  *read<T>(read: (opened: OpenDatabase) => T): ReadSteps<T> {
    let result: T | undefined;
    yield (reader) => {
      const keySpace = new KeySpace(reader);
      result = read({ keySpace, database: keySpace.database(this.index) });
    };
    return result as T;
  }

  /** Gives `take` all keys, page by page. */
  *scan(take: (keys: readonly Uint8Array[]) => ReadSteps<void>): ReadSteps<void> {
    let cursor = 0;
    // Names may have megabytes, so pages grow only while they are short.
    let limit = 1;
    do {
      const page = yield* this.read(({ database }) => database.scan(cursor, limit));
      yield* take(page.keys);
      cursor = page.cursor;
      limit = totalLength(page.keys) > pageBytesMax ? 1 : Math.min(2 * limit, pageKeysMax);
    } while (cursor !== 0);
  }

  /** Makes the visit that `open` returns. */
  *visit(open: (opened: OpenDatabase) => Visit): ReadSteps<void> {
    yield* (yield* this.read(open)).inSteps(this.#pinned);
  }
}

/** A key whose value is written in chunks. */
export interface LargeValue {
  readonly source: PinnedDatabase;
  readonly key: Uint8Array;
  readonly file: SavedFileWriter;
  /** Writes the key, with the kind of its value and what is known of the rest. */
  readonly begin: (value: Uint8Array) => void;
}
