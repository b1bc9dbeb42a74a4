// The keys of all databases in one transaction, or in one read.
//
// The state has a clock that only the log moves (expiry/clock.ts). So all members agree on what has
// expired, and a key is gone for everybody at the same entry.

import {
  AssertionError,
  concatBytes,
  emptyBytes,
  fromUtf8Exactly,
  readU64,
  utf8,
  writeU64,
} from "../../base/index.ts";
import { readClock, type StateClock } from "./expiry/clock.ts";
import type { CollectionStore } from "./collections/collection.ts";
import type { DataReader, DataWriter } from "./data-store.ts";
import { Database, type OnUse } from "./database.ts";
import { checkDeadline, type ExpiryHorizon } from "./expiry/expiry-horizon.ts";
import {
  deadlineKey,
  emptiedKey,
  hashOf,
  hashOfHead,
  headKey,
  nameOfHead,
  nextIdKey,
  readU48,
  spaceKey,
  spaceRange,
  writeU48,
} from "./records.ts";
import { type Replica, writeReplica } from "./replica.ts";
import { anyHash, discardOf, hasReservations, Reservations } from "./reservations.ts";
import { readDeadline } from "./expiry/stored-deadline.ts";
import {
  type Deletion,
  keyTrash,
  type Merge,
  readRestoration,
  type Restoration,
  type TrashedSpace,
  writeRestoration,
} from "./trash/trash-bin.ts";
import { Work } from "./work.ts";

/** Databases that clients choose by a number. */
export const databasesMax = 16;
/** One more, for clients that know of no databases. */
export const commonDatabase: number = databasesMax;
/** And one for the scripts that clients have loaded: a string for each. */
export const scriptDatabase: number = databasesMax + 1;
/** And one for their libraries of functions. */
export const functionDatabase: number = databasesMax + 2;
/** And one for commands in progress: such as those of blocked clients. */
export const transientDatabase: number = databasesMax + 3;
const databaseCount = databasesMax + 4;

/** The space of a database that is empty for whoever reads it; no database ever gets it. */
const unusedSpace = 2 ** 47 - 2;
/** Added to the stored space of a database while it is merged. Others need not look for a merge. */
const mergeMark = 2 ** 47;
/** In the record of a database, behind its space and the time at which it is cleared. */
const deletionAt = 14;

/**
 * A key is hidden so long after its deadline. That was counted from a time without fractions, and
 * nothing may expire early.
 */
export const roundingMs = 1;

/** The writer of a read. */
const readOnly: DataWriter = {
  put: () => refuse(),
  delete: () => refuse(),
};

function refuse(): never {
  throw new AssertionError("a read writes nothing");
}

export class KeySpace implements StateClock {
  readonly reader: DataReader;
  clockMs: number;
  readonly clockOffsetMs: number;
  /** Unbounded until a caller sets a bound. */
  readonly work: Work;
  /** Called for each expired key, before the transaction removes or replaces it. */
  onExpired: ((databaseIndex: number, key: Uint8Array) => void) | undefined;
  /** What the transaction has discarded, in its order, as `discardOf` names it. */
  discarded: number[] | undefined;
  /** A bit for each database in use that may have reservations. */
  #reservedBits = 0;
  readonly #writer: DataWriter;
  readonly #store: CollectionStore;
  readonly #databases: (Database | undefined)[] = [];
  /** Of databases in use that are to be cleared later. */
  readonly #clearsAtMs: number[] = [];
  readonly #onUse: OnUse | undefined;
  readonly #known: KeySpace | undefined;

  /**
   * `known` is of an earlier read at the same revision, so that this one need not read it again.
   */
  constructor(reader: DataReader, writer: DataWriter = readOnly, onUse?: OnUse, known?: KeySpace) {
    this.#known = known;
    this.#onUse = onUse;
    this.reader = reader;
    this.#writer = writer;
    this.work = new Work(writer.onWork);
    const { clockMs, clockOffsetMs } = known ?? readClock(reader);
    this.clockMs = clockMs;
    this.clockOffsetMs = clockOffsetMs;
    const isReadOnly = writer === readOnly;
    this.#store = {
      reader,
      writer,
      isReadOnly,
      work: this.work,
      horizon: undefined,
      sparedBits: 0,
      nextId: () => this.takeId(),
      onExpired: isReadOnly ? undefined : (head) => this.#tellExpired(head),
      onDiscarded: isReadOnly ? undefined : (index, hash) => this.discard(index, hash),
    };
  }

  /** Unlike `indexOf` it reads no record, which would count towards the bounds of a command. */
  #tellExpired(head: Uint8Array): void {
    const index = this.#databases.findIndex((database) => database?.owns(head) === true);
    this.discard(index, hashOfHead(head));
    this.onExpired?.(index, nameOfHead(head));
  }

  /** A key of a database in use is deleted or replaced as a whole, whether it exists or not. */
  discard(index: number, hash: number): void {
    if (index < 0 || index >= databasesMax) {
      return;
    }
    this.discarded ??= [];
    this.discarded.push(discardOf(index, hash));
    if ((this.#reservedBits & (1 << index)) !== 0) {
      this.reservationsOf(index).discard(hash);
    }
  }

  /** `index` is below `databasesMax`. */
  reservationsOf(index: number): Reservations {
    return new Reservations(this.reader, this.#writer, index, this.#storedSpace(index));
  }

  /** Returns the id of the reservation. */
  reserve(index: number, key: Uint8Array): number {
    const id = this.takeId();
    this.reservationsOf(index).add(hashOf(key), id);
    this.#reservedBits |= 1 << index;
    return id;
  }

  /** For a linearizable read, before it begins: it may throw ClockBehind from then on. */
  within(horizon: ExpiryHorizon | undefined): this {
    this.#store.horizon = horizon;
    return this;
  }

  /** Before any database is used: keys that have expired since then exist again. */
  rewind(toMs: number): this {
    this.clockMs = Math.min(this.clockMs, toMs);
    return this;
  }

  setReplica(replica: Replica | undefined): void {
    writeReplica(this.#writer, replica);
  }

  /** For other clients than the owner of a replica: their reads remove no expired key there. */
  spare(databases: Replica["databases"]): void {
    this.#store.sparedBits = databases;
  }

  /** For such a client that is about to write to one of its databases: whether it may. */
  takeOver({ owner }: Replica): boolean {
    if (owner === "") {
      this.#store.sparedBits = 0;
      this.setReplica(undefined);
    }
    return owner === "";
  }

  get isReadOnly(): boolean {
    return this.#store.isReadOnly;
  }

  /** `index` is below `databasesMax`, or one of the databases above. */
  database(index: number): Database {
    let database = this.#databases[index];
    if (database === undefined) {
      const stored = this.#known ? this.#known.#storedSpace(index) : this.#spaceOf(index);
      checkDeadline((this.#known ?? this).#clearsAtMs[index] ?? 0, this.#store.horizon);
      const expiredMs = this.clockMs - roundingMs;
      const place = stored < mergeMark ? stored : this.#merge;
      database = new Database(this.#store, index, place, expiredMs, this.#onUse);
      this.#databases[index] = database;
    }
    return database;
  }

  get #merge(): Merge {
    return readRestoration(this.reader)?.merge as Merge;
  }

  #storedSpace(index: number): number {
    const { space, merge } = this.database(index);
    return merge === undefined ? space : space + mergeMark;
  }

  /** The keys of a space that is in the trash. Nobody is told of changes. */
  trashed(space: number): Database {
    const store = { ...this.#store, onExpired: undefined, onDiscarded: undefined };
    return new Database(store, databaseCount, space, this.clockMs - roundingMs);
  }

  #spaceOf(index: number): number {
    const record = this.reader.value(spaceKey(index));
    const space = record === undefined ? index : readU48(record, 0);
    if (record !== undefined && index < databasesMax && hasReservations(record)) {
      this.#reservedBits |= 1 << index;
    }
    const clearedMs = record === undefined || record.length === 6 ? 0 : readDeadline(record, 6);
    const isCleared = clearedMs !== 0 && clearedMs + roundingMs <= this.clockMs;
    if (clearedMs !== 0 && !isCleared) {
      this.#clearsAtMs[index] = clearedMs;
    }
    return isCleared ? this.#leave(index, space, record as Uint8Array) : space;
  }

  /** The number of the database that has the key with this record; undefined for none. */
  indexOf(head: Uint8Array): number | undefined {
    for (let index = 0; index < databaseCount; index++) {
      if (this.database(index).owns(head)) {
        return index;
      }
    }
    return undefined;
  }

  /**
   * Deletes all keys of databases, at a cost that does not depend on their number. With a
   * `deletion` they go to the trash.
   */
  clear(indexes: readonly number[], deletion?: Deletion): void {
    const spaces = indexes.flatMap((index) => {
      const { keyCount, merge } = this.database(index);
      const stored = this.#storedSpace(index);
      // A time to clear it, or reservations.
      const hasMore = (this.reader.value(spaceKey(index))?.length ?? 6) > 6;
      const isLeft = keyCount > 0 || merge !== undefined;
      const left = isLeft ? this.#spacesIn(index, stored) : [];
      // Before the new space is written: members of release 0.2 compare the order of writes.
      if (deletion === undefined) {
        this.#dispose(left, deletion);
      }
      if (isLeft || hasMore) {
        this.#place(index, isLeft ? this.takeId() : stored);
      }
      this.discard(index, anyHash);
      return left;
    });
    if (deletion !== undefined) {
      this.#dispose(spaces, deletion);
    }
  }

  /** Of a database that has left them. That ends its merge. */
  #spacesIn(databaseIndex: number, stored: number): TrashedSpace[] {
    if (stored < mergeMark) {
      return [{ databaseIndex, space: stored }];
    }
    const { id, merge } = readRestoration(this.reader) as Restoration;
    const { newer, older } = merge as Merge;
    writeRestoration(this.#writer, { id });
    return [newer, older].map((space) => ({ databaseIndex, space }));
  }

  #dispose(spaces: readonly TrashedSpace[], deletion: Deletion | undefined): void {
    if (deletion === undefined) {
      spaces.forEach(({ space }) => this.#writer.put(emptiedKey(space), emptyBytes));
    } else if (spaces.some(({ space }) => this.reader.count(...spaceRange(space)) > 0)) {
      keyTrash.put(this.#writer, { ...deletion, id: this.takeId(), spaces });
    }
  }

  /**
   * The same once the clock has reached `atMs`, for the keys that are there by then. Only the last
   * call for a database has an effect, and none if `clear` follows.
   */
  clearLater(index: number, atMs: number, deletion?: Deletion): void {
    const record = new Uint8Array(deletionAt);
    writeU48(record, 0, this.#storedSpace(index));
    writeU64(record, 6, atMs);
    const later = deletion ? utf8(JSON.stringify({ ...deletion, clockMs: atMs })) : emptyBytes;
    this.#writer.put(spaceKey(index), concatBytes([record, later]));
    // Without a key that expires then nothing would move the clock.
    const nameless = headKey(this.database(index).space, 0, emptyBytes);
    this.#writer.put(deadlineKey(atMs, nameless), emptyBytes);
  }

  /** Clears a database whose time has come, and returns the space that it has now. */
  #leave(index: number, stored: number, record: Uint8Array): number {
    if (this.#writer === readOnly) {
      return unusedSpace;
    }
    const next = this.takeId();
    const later = fromUtf8Exactly(record.subarray(deletionAt));
    const deletion = later === "" ? undefined : (JSON.parse(later) as Deletion);
    this.#dispose(this.#spacesIn(index, stored), deletion);
    this.#writeSpace(index, next);
    return next;
  }

  swap(first: number, second: number): void {
    if (first !== second) {
      const stored = this.#storedSpace(first);
      this.#place(first, this.#storedSpace(second));
      this.#place(second, stored);
      this.discard(first, anyHash);
      this.discard(second, anyHash);
    }
  }

  /** For a restoration, which has stored its merge. No database may be used afterwards. */
  beginMerge(index: number): void {
    this.#replaceSpace(index, this.database(index).space + mergeMark);
  }

  /** The same before it removes the merge. The database may have been swapped meanwhile. */
  endMerge({ newer, older }: Merge): void {
    for (let index = 0; index <= commonDatabase; index++) {
      if (this.database(index).space === newer) {
        this.#replaceSpace(index, older);
      }
    }
  }

  #replaceSpace(index: number, stored: number): void {
    this.#writeSpace(index, stored, this.reader.value(spaceKey(index))?.subarray(6));
  }

  #place(index: number, stored: number): void {
    this.#writeSpace(index, stored);
    this.database(index).flush();
    this.#databases[index] = undefined;
    this.#reservedBits &= ~(1 << index);
  }

  #writeSpace(index: number, stored: number, rest: Uint8Array = emptyBytes): void {
    const record = new Uint8Array(6 + rest.length);
    writeU48(record, 0, stored);
    record.set(rest, 6);
    this.#writer.put(spaceKey(index), record);
  }

  /** As that of `DataWriter`. */
  expect(reads: number, writes: number): void {
    this.#writer.expect?.(reads, writes);
  }

  /** Writes all changes; to be called once, in the end. */
  flush(): void {
    for (const database of this.#databases) {
      database?.flush();
    }
  }

  /** A number above all that were taken before. */
  takeId(): number {
    const record = this.reader.value(nextIdKey);
    // Databases begin with their own numbers as ids.
    const id = record === undefined ? databaseCount : readU64(record, 0);
    const next = new Uint8Array(8);
    writeU64(next, 0, id + 1);
    this.#writer.put(nextIdKey, next);
    return id;
  }
}
