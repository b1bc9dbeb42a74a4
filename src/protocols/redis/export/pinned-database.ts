// Reads one database at a pinned revision, chunk by chunk.

import type { PinnedReader, ReadSteps } from "../../../state/records/contract.ts";
import { type Database, KeySpace } from "../../../state/keyspace/index.ts";
import type { SavedFileWriter } from "../rdb/file-writer.ts";
import type { Visit } from "../../../state/keyspace/index.ts";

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
