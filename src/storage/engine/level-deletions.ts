// Writes batches so that LevelDB cannot bring a deleted row back (docs/decisions/leveldb.md).
//
// It may do so if it merges the deletion while an older snapshot is open. Such a deletion is
// *unsettled*: it is written again, with the first batch that no snapshot outlasts. Until then a
// snapshot of our own keeps LevelDB from dropping it, and a journal names it for the next start.
//
//   journal row 0   the number of the last batch link u64 | how many rows follow u32
//   further rows    for each key: 1 if it was deleted, 0 if it was put again | length u32 | key

import {
  CorruptionError,
  equalBytes,
  readU32,
  readU64,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import { checksumBytes, journalKey, openValue, sealValue } from "./engine-records.ts";
import { keyOf, nameOf } from "./key-names.ts";
import type { Database, Snapshot, StoredRow } from "./level-reader.ts";

type Batch = ReturnType<Database["batch"]>;
type Change = readonly [name: string, isDeleted: boolean];

const headBytes = 12;
const changeHeadBytes = 5;

/** One batch at a time: `put` and `delete` fill it, `write` ends it. */
export class GuardedDeletions {
  readonly #database: Database;
  /** Keys, with a character for each byte. */
  readonly #unsettled = new Set<string>();
  /** Of those, by the batch that is being filled. */
  #changes: Change[] = [];
  /** Older than all unsettled deletions. */
  #guard: Snapshot | undefined;
  /** Rows of the journal that are in force, and those that are stored. */
  #rowCount = 0;
  #storedRowCount = 0;
  #openHolds = 0;
  #begunHolds = 0;
  readonly #lookups = new Set<Promise<unknown>>();

  constructor(database: Database) {
    this.#database = database;
  }

  /**
   * Takes what the last process has left. These rows may be back until the next `write`. Earlier
   * versions keep no journal, so it counts only if it is as new as the last link.
   */
  load(journal: readonly StoredRow[], linkNumber: number | undefined): void {
    // One that is missing may have told that a key was put again.
    const rowAt = (number: number): Uint8Array => {
      const [key, stored] = journal[number] ?? [];
      if (key === undefined || !equalBytes(key, journalKey(number))) {
        throw new CorruptionError(`row ${number} of the journal of deletions is missing`);
      }
      return openValue(key, stored as Uint8Array);
    };
    const head = journal.length === 0 ? undefined : rowAt(0);
    this.#storedRowCount = head === undefined ? 0 : readU32(head, 8);
    if (head === undefined || readU64(head, 0) !== linkNumber) {
      return;
    }
    while (this.#rowCount < this.#storedRowCount) {
      decodeChanges(rowAt(++this.#rowCount)).forEach(this.#take);
    }
  }

  isUnsettled(key: Uint8Array): boolean {
    return this.#unsettled.size > 0 && this.#unsettled.has(nameOf(key));
  }

  /**
   * Nothing is settled until the returned function is called. For views and scans, and for merges
   * on demand, which take a deletion out of the write buffer before the next batch.
   */
  hold(): () => void {
    let isOpen = true;
    this.#openHolds++;
    this.#begunHolds++;
    return () => {
      this.#openHolds -= isOpen ? 1 : 0;
      isOpen = false;
    };
  }

  /** For a read that ends by itself. It has a snapshot too, which a batch waits for. */
  async lookUp<T>(lookup: Promise<T>): Promise<T> {
    this.#lookups.add(lookup);
    try {
      return await lookup;
    } finally {
      this.#lookups.delete(lookup);
    }
  }

  put(batch: Batch, key: Uint8Array, stored: Uint8Array): void {
    batch.put(key, stored);
    if (this.isUnsettled(key)) {
      this.#note([nameOf(key), false]);
    }
  }

  delete(batch: Batch, key: Uint8Array): void {
    batch.del(key);
    this.#note([nameOf(key), true]);
  }

  /** `linkNumber` is that of the last link once the batch is written. */
  async write(batch: Batch, linkNumber: number): Promise<void> {
    const isQuiet = this.#openHolds === 0;
    const begunHolds = this.#begunHolds;
    if (isQuiet && this.#rowCount > 0) {
      this.#unsettled.forEach((name) => batch.del(keyOf(name)));
    }
    this.#addJournal(batch, linkNumber);
    if (this.#rowCount > 0) {
      this.#guard ??= this.#database.snapshot();
    }
    await batch.write({ sync: false });
    if (this.#guard !== undefined && isQuiet && begunHolds === this.#begunHolds) {
      await Promise.allSettled(this.#lookups);
      await this.#guard.close();
      this.#guard = undefined;
      this.#unsettled.clear();
      this.#rowCount = 0;
    }
  }

  #note(change: Change): void {
    this.#changes.push(change);
    this.#take(change);
  }

  readonly #take = ([name, isDeleted]: Change): void => {
    if (isDeleted) {
      this.#unsettled.add(name);
    } else {
      this.#unsettled.delete(name);
    }
  };

  /** A row beyond the count has no meaning, so it may come back. */
  #addJournal(batch: Batch, linkNumber: number): void {
    if (this.#changes.length > 0) {
      putJournalRow(batch, ++this.#rowCount, encodeChanges(this.#changes));
      this.#changes = [];
    }
    if (this.#rowCount + this.#storedRowCount === 0) {
      return;
    }
    for (let number = this.#rowCount + 1; number <= this.#storedRowCount; number++) {
      batch.del(journalKey(number));
    }
    this.#storedRowCount = this.#rowCount;
    const head = new Uint8Array(headBytes);
    writeU64(head, 0, linkNumber);
    writeU32(head, 8, this.#rowCount);
    putJournalRow(batch, 0, head);
  }
}

function putJournalRow(batch: Batch, number: number, value: Uint8Array): void {
  const key = journalKey(number);
  const stored = new Uint8Array(checksumBytes + value.length);
  sealValue(key, value, stored);
  batch.put(key, stored);
}

function encodeChanges(changes: readonly Change[]): Uint8Array {
  const row = Buffer.alloc(changes.reduce((sum, [name]) => sum + changeHeadBytes + name.length, 0));
  let at = 0;
  for (const [name, isDeleted] of changes) {
    row[at] = isDeleted ? 1 : 0;
    writeU32(row, at + 1, name.length);
    at += changeHeadBytes + row.write(name, at + changeHeadBytes, "latin1");
  }
  return row;
}

function decodeChanges(row: Uint8Array): Change[] {
  const changes: Change[] = [];
  for (let at = 0; at < row.length;) {
    const end = at + changeHeadBytes + readU32(row, at + 1);
    changes.push([nameOf(row.subarray(at + changeHeadBytes, end)), row[at] === 1]);
    at = end;
  }
  return changes;
}
