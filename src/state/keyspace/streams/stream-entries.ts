// A stream: entries in the order of their ids, and consumer groups (stream-groups.ts). What lies in
// its collection:
//
//   e id(16)   the entry: its fields and values in turn, each behind its length (varint)
//   s          last id(16), highest deleted id(16), the id(16) up to which entries were trimmed,
//              how many were ever added, and what `takeNumber` gives next (varints)
//
// The second one is there as long as the key is, so that a stream may be without entries.

import {
  copyOfPart,
  newBytes,
  putBytes,
  readVarint,
  varintLength,
  writeVarint,
} from "../../../base/index.ts";
import type { RowVisitor } from "../../records/contract.ts";
import type { Collection, CollectionState } from "../collections/collection.ts";
import {
  readStreamId,
  type StreamId,
  streamIdBytes,
  streamIdMax,
  writeStreamId,
} from "./stream-ids.ts";
import { emptyVisit, type Visit } from "../collections/visit.ts";

const entryTag = 0x65;
const stateKey = Uint8Array.of(0x73);
/** In the state. */
const idsBytes = 3 * streamIdBytes;

export interface StreamEntry {
  readonly id: StreamId;
  /** Fields and values in turn. */
  readonly fields: readonly Uint8Array[];
}

export interface StreamState {
  /** No new entry gets this id or a lower one. */
  readonly lastId: StreamId;
  /** The highest id that was deleted by name, 0 for none. */
  readonly maxDeletedId: StreamId;
  /** Entries that were ever added. */
  readonly added: number;
}

interface StoredState extends StreamState {
  /** No entry has this id or a lower one, whatever the collection still holds. */
  readonly trimmedId: StreamId;
  readonly nextNumber: number;
}

const initialState: StoredState = {
  lastId: 0n,
  maxDeletedId: 0n,
  trimmedId: 0n,
  added: 0,
  nextNumber: 1,
};

export class StreamEntries implements CollectionState {
  readonly #collection: Collection;
  #state: StoredState;
  #exists: boolean;
  #isStored = true;
  /** Computed lazily. */
  #length: number | undefined;

  private constructor(collection: Collection) {
    this.#collection = collection;
    const stored = collection.get(stateKey);
    this.#exists = stored !== undefined;
    this.#state = stored === undefined ? initialState : decodeState(stored);
  }

  /** The same for all commands of a transaction: most add an entry to the same few streams. */
  static of(collection: Collection): StreamEntries {
    const { state } = collection;
    const entries = state instanceof StreamEntries ? state : new StreamEntries(collection);
    collection.state = entries;
    return entries;
  }

  get exists(): boolean {
    return this.#exists;
  }

  get state(): StreamState {
    return this.#state;
  }

  /** `lastId` must not become lower than this. */
  get trimmedId(): StreamId {
    return this.#state.trimmedId;
  }

  /** Makes the stream if there is none. */
  update(changes: Partial<StreamState>): void {
    this.#change({ ...this.#state, ...changes });
  }

  #change(state: StoredState): void {
    this.#state = state;
    this.#isStored = false;
    this.#collection.isChanged = true;
    if (!this.#exists) {
      this.#exists = true;
      this.store();
    }
  }

  store(): void {
    if (!this.#isStored) {
      this.#isStored = true;
      this.#collection.set(stateKey, encodeState(this.#state));
    }
  }

  /** For a group, a consumer or a release: no other one of this stream ever has the same. */
  takeNumber(): number {
    const { nextNumber } = this.#state;
    this.#change({ ...this.#state, nextNumber: nextNumber + 1 });
    return nextNumber;
  }

  get length(): number {
    this.#length ??= this.#exists ? this.count(0n, streamIdMax) : 0;
    return this.#length;
  }

  /** How many entries have ids from `first` to `last`. */
  count(first: StreamId, last: StreamId): number {
    return last <= this.#state.trimmedId
      ? 0
      : this.#collection.count(this.#startKey(first), endKey(last));
  }

  /** Where the entries from this id on begin. */
  #startKey(id: StreamId): Uint8Array {
    const { trimmedId } = this.#state;
    return id > trimmedId ? entryKey(id) : endKey(trimmedId);
  }

  /** 0 without entries. */
  get firstId(): StreamId {
    return this.idAt(0, 0n);
  }

  /** As `fieldsBytes` counts; 0 without entries. */
  firstEntryBytes(): number {
    const [first] = this.#collection.rows(1, this.#startKey(0n), endKey(streamIdMax), false);
    return first?.value.length ?? 0;
  }

  /** Of the entry behind `rank` others from `first` on; 0 if there is none. */
  idAt(rank: number, first: StreamId): StreamId {
    const key = this.#collection.keyAt(rank, this.#startKey(first), endKey(streamIdMax));
    return key === undefined ? 0n : readStreamId(key, 1);
  }

  /** From `first` to `last`, which must not be trimmed. */
  ids(first: StreamId, last: StreamId): StreamId[] {
    return this.#collection
      .keys(Number.MAX_SAFE_INTEGER, this.#startKey(first), endKey(last))
      .map((key) => readStreamId(key, 1));
  }

  /** 0 without entries. */
  get lastPresentId(): StreamId {
    const [key] = this.#collection.keys(1, this.#startKey(0n), endKey(streamIdMax), true);
    return key === undefined ? 0n : readStreamId(key, 1);
  }

  has(id: StreamId): boolean {
    return id > this.#state.trimmedId && this.#collection.has(entryKey(id));
  }

  /** Undefined when there is none. */
  fieldsOf(id: StreamId): readonly Uint8Array[] | undefined {
    const record = id > this.#state.trimmedId ? this.#collection.get(entryKey(id)) : undefined;
    return record === undefined ? undefined : this.#keptFields(record);
  }

  /** A field may have one byte in the record, and takes a hundred while it is kept. */
  #keptFields(record: Uint8Array): Uint8Array[] {
    const fields = decodeFields(record);
    this.#collection.work.unpack(fields.length, 0);
    return fields;
  }

  /** The id must be above the last one. */
  add({ id, fields }: StreamEntry): void {
    this.#collection.set(entryKey(id), encodeFields(fields));
    this.#addToLength(1);
    const { maxDeletedId, trimmedId, added, nextNumber } = this.#state;
    this.#change({ lastId: id, maxDeletedId, trimmedId, added: added + 1, nextNumber });
  }

  /** Returns whether it was there. */
  delete(id: StreamId): boolean {
    const isDeleted = this.trimEntry(id);
    if (isDeleted && id > this.#state.maxDeletedId) {
      this.update({ maxDeletedId: id });
    }
    return isDeleted;
  }

  /** The same for trimming, which leaves `maxDeletedId`. */
  trimEntry(id: StreamId): boolean {
    const isDeleted = id > this.#state.trimmedId && this.#collection.delete(entryKey(id));
    if (isDeleted) {
      this.#addToLength(-1);
    }
    return isDeleted;
  }

  #addToLength(count: number): void {
    if (this.#length !== undefined) {
      this.#length += count;
    }
  }

  /** Deletes the first ones; there must be as many. */
  trim(count: number): void {
    if (count === 0) {
      return;
    }
    const start = this.#startKey(0n);
    const last = this.#collection.keyAt(count - 1, start, endKey(streamIdMax)) as Uint8Array;
    const trimmedId = readStreamId(last, 1);
    if (!this.#collection.abandon(start, endKey(trimmedId))) {
      this.#change({ ...this.#state, trimmedId });
    }
    this.#addToLength(-count);
  }

  /** Up to `limit` entries with ids from `first` to `last`, or the last ones backwards. */
  list(first: StreamId, last: StreamId, limit: number, isReverse = false): StreamEntry[] {
    return first > last || last <= this.#state.trimmedId
      ? []
      : this.#collection
          .rows(limit, this.#startKey(first), endKey(last), isReverse)
          .map(({ key, value }) => ({ id: readStreamId(key, 1), fields: this.#keptFields(value) }));
  }

  /** A visitor that passes the same entries to `take`. */
  visitOf(
    first: StreamId,
    last: StreamId,
    limit: number,
    isReverse: boolean,
    take: (entry: StreamEntry) => void,
  ): Visit {
    if (first > last || last <= this.#state.trimmedId) {
      return emptyVisit;
    }
    const show: RowVisitor = (key, keyStart, keyEnd, value, start, end) => {
      const fields = decodeFields(copyOfPart(value, start, end));
      this.#collection.countRead(keyEnd - keyStart, fields.length);
      take({ id: readStreamId(key, keyStart + 1), fields });
    };
    const [start, end] = [this.#startKey(first), endKey(last)];
    return this.#collection.visitRows(show, { start, end, limit, isReverse });
  }
}

function entryKey(id: StreamId): Uint8Array {
  const key = new Uint8Array(1 + streamIdBytes);
  key[0] = entryTag;
  writeStreamId(key, 1, id);
  return key;
}

/** Behind the entry of this id. */
function endKey(id: StreamId): Uint8Array {
  return id === streamIdMax ? Uint8Array.of(entryTag + 1) : entryKey(id + 1n);
}

/** Of the record of an entry. */
export function fieldsBytes(fields: readonly Uint8Array[]): number {
  return fields.reduce((sum, { length }) => sum + varintLength(length) + length, 0);
}

export function encodeFields(fields: readonly Uint8Array[]): Uint8Array {
  const record = newBytes(fieldsBytes(fields));
  let at = 0;
  for (const field of fields) {
    at = writeVarint(record, at, field.length);
    putBytes(record, at, field);
    at += field.length;
  }
  return record;
}

function decodeFields(record: Uint8Array): Uint8Array[] {
  const fields: Uint8Array[] = [];
  for (let at = 0; at < record.length;) {
    const length = readVarint(record, at);
    const from = at + varintLength(length);
    at = from + length;
    fields.push(record.subarray(from, at));
  }
  return fields;
}

function encodeState(state: StoredState): Uint8Array {
  const { lastId, maxDeletedId, trimmedId, added, nextNumber } = state;
  const record = new Uint8Array(idsBytes + varintLength(added) + varintLength(nextNumber));
  writeStreamId(record, 0, lastId);
  writeStreamId(record, streamIdBytes, maxDeletedId);
  writeStreamId(record, 2 * streamIdBytes, trimmedId);
  writeVarint(record, writeVarint(record, idsBytes, added), nextNumber);
  return record;
}

function decodeState(record: Uint8Array): StoredState {
  const added = readVarint(record, idsBytes);
  return {
    lastId: readStreamId(record, 0),
    maxDeletedId: readStreamId(record, streamIdBytes),
    trimmedId: readStreamId(record, 2 * streamIdBytes),
    added,
    nextNumber: readVarint(record, idsBytes + varintLength(added)),
  };
}
