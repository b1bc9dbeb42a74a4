// Remembers when deleted keys were last written, for WATCH of a key that is missing: it must fail
// if the key was there in between. The table has a fixed size, and may answer a later revision than
// the true one. That takes two other keys of the same bucket which are written and deleted while
// the transaction is on its way to the log.
//
//   bucket := hash of its newest key u32 | revision of that u48 | newest of all others u48

import { CorruptionError, writeU32 } from "../../base/index.ts";
import { getU32, getU48, hashOfPart, setU48 } from "../paging/index.ts";

const bucketCount = 4096;
const bucketBytes = 16;
const revisionAt = 4;
const othersAt = 10;

export class Deletions {
  /** Nothing is known of keys that were deleted up to this revision. */
  since: number;
  #table: Uint8Array | undefined;
  #isDirty = false;

  /** Throws CorruptionError. */
  constructor(since: number, stored: Uint8Array | undefined) {
    if (stored !== undefined && stored.length !== bucketCount * bucketBytes) {
      throw new CorruptionError("the deleted keys of the data store do not parse");
    }
    this.since = since;
    this.#table = stored;
  }

  /** `revision` has written the key that is deleted now. */
  note(hash: number, revision: number): void {
    const table = (this.#table ??= new Uint8Array(bucketCount * bucketBytes));
    const at = bucketOf(hash);
    const newest = getU48(table, at + revisionAt);
    const isSame = getU32(table, at) === hash >>> 0;
    if (!isSame) {
      const others = Math.max(getU48(table, at + othersAt), Math.min(newest, revision));
      setU48(table, at + othersAt, others);
    }
    if (revision > newest) {
      writeU32(table, at, hash);
      setU48(table, at + revisionAt, revision);
    }
    this.#isDirty = true;
  }

  /** No earlier than the revision that has last written a missing key. */
  lastWriteOf(key: Uint8Array): number {
    const table = this.#table;
    if (table === undefined) {
      return this.since;
    }
    const hash = hashOfPart(key, 0, key.length);
    const at = bucketOf(hash);
    const isNewest = getU32(table, at) === hash >>> 0;
    return Math.max(this.since, getU48(table, at + (isNewest ? revisionAt : othersAt)));
  }

  /** The record, if it has changed since the last call. */
  collectChanges(): Uint8Array | undefined {
    const record = this.#isDirty ? this.#table?.slice() : undefined;
    this.#isDirty = false;
    return record;
  }
}

function bucketOf(hash: number): number {
  return ((hash >>> 0) % bucketCount) * bucketBytes;
}
