// One key within a transaction. Its record is read once, and written back once if it has changed.
//
// The record of a string that has nothing but its value, or a deadline too, is read only if
// somebody asks for the value: the store knows how it begins (`DataReader.presence`). So a key
// that is not in memory can be overwritten without waiting for the disk.

import {
  CorruptionError,
  emptyBytes,
  readU64,
  release03Level,
  readVarint,
  varintLength,
  writeU64,
  writeVarint,
} from "../../base/index.ts";
import { Collection, type CollectionStore } from "./collections/collection.ts";
import {
  type CollectionType,
  type DataType,
  dataTypes,
  deadlineFlag,
  dueFlag,
  largeFlag,
  metadataFlag,
} from "./key-record.ts";
import { checkDeadline } from "./expiry/expiry-horizon.ts";
import { isHuge, LongString, type StringPart } from "./strings/long-string.ts";
import { deadlineKey, droppedKey, fieldDeadlineKey, isHeadOf, newRecord } from "./records.ts";
import { readDeadline } from "./expiry/stored-deadline.ts";
import {
  metadataSize,
  noMetadata,
  readMetadata,
  type StringMetadata,
  writeMetadata,
} from "./strings/string-metadata.ts";

/** A longer string is stored in chunks once a part of it is written. */
const wholeBytesMax = 8 * 1024;

/** A copy that is dropped again costs an eighth of one that is stored. */
const copyShareBits = 3;

export class KeyEntry {
  /** The key of its record. */
  readonly head: Uint8Array;
  /** The next entry whose key has the same hash. */
  next: KeyEntry | undefined;
  /** Undefined when there is no such key. */
  #type: DataType | undefined;
  #deadlineMs = 0;
  /** Undefined while it is only in the record, which has nothing else then. */
  #text: Uint8Array | undefined = emptyBytes;
  #metadata: StringMetadata = noMetadata;
  /** A collection, or the chunks of a string. */
  #collection: Collection | undefined;
  /** Of a string in chunks, `#text` has what stands in the record: their id, and the length. */
  #isInChunks = false;
  #longString: LongString | undefined;
  #isChanged = false;
  #isCounted = false;
  readonly #store: CollectionStore;
  /** What its record holds now, beside the value. */
  #storedDeadlineMs = 0;
  #storedDueMs = 0;
  #storedId = 0;
  #isStored = false;
  /** Whether there was such a key when `hasAppeared` was asked last. */
  #wasThere = false;
  /** Since the last flush. If it is gone again, WATCH must still learn that it was there. */
  #hasAppeared = false;
  /** Its record is of an expired key, for which no notification was sent yet. */
  #isExpired = false;

  /**
   * A key whose deadline is up to `expiredMs` is gone, though its record is still there.
   * `wantsValue` saves a second search.
   */
  constructor(store: CollectionStore, head: Uint8Array, expiredMs: number, wantsValue = false) {
    this.#store = store;
    this.head = head;
    const record = wantsValue ? store.reader.value(head) : store.reader.presence(head);
    if (record === "zero") {
      this.#type = "string";
      this.#isStored = true;
      this.#text = undefined;
    } else if (typeof record === "number") {
      this.#type = "string";
      this.#isStored = true;
      this.#deadlineMs = record;
      this.#storedDeadlineMs = record;
      this.#text = undefined;
    } else if (record !== undefined) {
      this.#read(record);
    }
    if (this.#deadlineMs !== 0 && this.#deadlineMs <= expiredMs) {
      this.#clear();
      this.#isExpired = true;
    } else {
      checkDeadline(this.#deadlineMs, store.horizon);
      checkDeadline(this.#storedDueMs, store.horizon);
    }
    this.#wasThere = this.#type !== undefined;
  }

  #read(record: Uint8Array): void {
    const flags = record[0] ?? 0xff;
    const type = dataTypes[flags & 0x0f];
    const dueAt = (flags & deadlineFlag) === 0 ? 1 : 9;
    const metadataAt = dueAt + ((flags & dueFlag) === 0 ? 0 : 8);
    this.#metadata = (flags & metadataFlag) === 0 ? noMetadata : readMetadata(record, metadataAt);
    const valueAt = metadataAt + metadataSize(this.#metadata);
    const isLarge = (flags & largeFlag) !== 0;
    if (type === undefined || record.length < valueAt + (isLarge ? 9 : 0)) {
      throw new CorruptionError("the record of a key does not parse");
    }
    this.#type = type;
    this.#isStored = true;
    this.#deadlineMs = dueAt === 1 ? 0 : readDeadline(record, 1);
    this.#storedDeadlineMs = this.#deadlineMs;
    this.#storedDueMs = metadataAt === dueAt ? 0 : readU64(record, dueAt);
    this.#storedId = isLarge ? readU64(record, valueAt) : 0;
    this.#isInChunks = isLarge && type === "string";
    this.#text = record.subarray(valueAt);
  }

  isOf(name: Uint8Array): boolean {
    return isHeadOf(this.head, name);
  }

  /** Undefined when there is no such key. A key is gone when its last element is. */
  get type(): DataType | undefined {
    return this.#collection?.isChanged === true && !this.#isInChunks && this.#collection.isEmpty
      ? undefined
      : this.#type;
  }

  /**
   * Unlike `type` it reads nothing, and so does not see that a large collection was just emptied.
   */
  get mayExist(): boolean {
    return (this.#collection?.id === 0 ? this.type : this.#type) !== undefined;
  }

  /** Whether it has a record. */
  get isStored(): boolean {
    return this.#isStored;
  }

  hasAppeared(): boolean {
    const wasThere = this.#wasThere;
    this.#wasThere = this.type !== undefined;
    this.#hasAppeared ||= this.#wasThere && !wasThere;
    return this.#wasThere && !wasThere;
  }

  /** 0 for none. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  set deadlineMs(deadlineMs: number) {
    const { work } = this.#store;
    if (work.isBounded && !this.#isChanged) {
      // The record is written anew, with its value.
      work.keep(0, this.#whole()?.length ?? 0);
    }
    this.#isChanged = true;
    this.#deadlineMs = deadlineMs;
  }

  /**
   * Only for a string. Undefined in a dry run that misses it: then the key must look absent, or a
   * caller would cache a wrong value.
   */
  get text(): Uint8Array | undefined {
    if (this.#isInChunks) {
      return this.#chunks().read(0, this.#chunks().length);
    }
    const text = this.#whole();
    this.#store.work.read(0, text?.length ?? 0);
    return text;
  }

  /** Makes it a string without metadata, whatever it was. An existing key keeps its deadline. */
  set text(text: Uint8Array) {
    this.#store.work.keep(0, text.length);
    this.#setText(text);
  }

  /** As `text`, for a caller that reads few of its bytes. */
  get probedText(): Uint8Array | undefined {
    return this.#isInChunks || this.#whole() === undefined ? this.text : this.#loaded();
  }

  /** As setting `text`, to a copy of it in which little differs. Only the last one is kept. */
  amendText(text: Uint8Array): void {
    const isAgain = this.#isChanged && !this.#isInChunks;
    this.#store.work.keep(0, isAgain ? text.length >> copyShareBits : text.length);
    this.#setText(text);
  }

  /** As `text`, of a string that is not in chunks. */
  #whole(): Uint8Array | undefined {
    if (this.#text === undefined) {
      const textAt = this.#storedDeadlineMs === 0 ? 1 : 9;
      this.#text = this.#store.reader.value(this.head, textAt > 1)?.subarray(textAt);
    }
    return this.#text;
  }

  /**
   * As `#whole`, for a caller that uses a part. All of it is in memory from then on, which counts
   * once.
   */
  #loaded(): Uint8Array {
    const text = this.#whole() ?? emptyBytes;
    this.#store.work.read(0, this.#isCounted ? 0 : text.length);
    this.#isCounted = true;
    return text;
  }

  /** Before its record is changed: the removal of expired keys will not find it then. */
  #tellExpiry(): void {
    if (this.#isExpired) {
      this.#isExpired = false;
      this.#store.onExpired?.(this.head);
    }
  }

  #setText(text: Uint8Array): void {
    this.#tellExpiry();
    if (this.type === undefined) {
      this.#deadlineMs = 0;
    }
    this.#isChanged = true;
    this.#type = "string";
    this.#text = text;
    this.#metadata = noMetadata;
    this.#leaveCollection();
  }

  /** Only for a string: how long it is. */
  get textBytes(): number {
    return this.#isInChunks ? this.#chunks().length : this.#loaded().length;
  }

  /** Only for a string: without the parts that were never written. */
  get storedTextBytes(): number {
    return this.#isInChunks ? this.#chunks().storedBytes : this.#loaded().length;
  }

  get chunkCount(): number {
    return this.#isInChunks ? this.#chunks().chunkCount : 0;
  }

  /** The bytes of a string from `start` up to `end`, as far as it has them. */
  textPart(start: number, end: number): Uint8Array {
    if (this.#isInChunks) {
      return this.#chunks().read(start, Math.max(start, Math.min(end, this.#chunks().length)));
    }
    const part = this.#loaded().subarray(start, end);
    this.#store.work.read(0, part.length);
    return part;
  }

  /** The same without what was never written. */
  writtenParts(start: number, end: number): Iterable<StringPart> {
    return this.#isInChunks
      ? this.#chunks().writtenParts(start, end)
      : [{ offset: start, bytes: this.textPart(start, end) }];
  }

  /** Unlike `textBytes` it reads nothing. */
  get isHugeString(): boolean {
    return this.#isInChunks && isHuge(this.#chunks().length, this.#store.work);
  }

  /**
   * Writes a range of a string, which is created or padded with zeros as needed. Its metadata is
   * dropped.
   */
  writeText(offset: number, part: Uint8Array): void {
    if (!this.#isInChunks) {
      // A key without a type may still have the record of a collection that was emptied.
      const whole = (this.type === undefined ? undefined : this.#whole()) ?? emptyBytes;
      const lengthBytes = Math.max(whole.length, offset + part.length);
      if (lengthBytes <= wholeBytesMax) {
        // The copy of what was there replaces it, and takes next to no time.
        this.#store.work.keep(0, lengthBytes - (this.#isChanged ? whole.length : 0));
        const text = new Uint8Array(lengthBytes);
        text.set(whole);
        text.set(part, offset);
        this.#setText(text);
        return;
      }
      this.text = emptyBytes;
      this.#isInChunks = true;
      this.#collection = new Collection(this.#store, emptyBytes, this.#store.nextId(), 0);
      this.#chunks().write(0, whole);
    }
    this.#isChanged = true;
    this.#metadata = noMetadata;
    this.#chunks().write(offset, part);
  }

  /** Only for a string in chunks. */
  #chunks(): LongString {
    this.#longString ??= new LongString(this.#stored(), this.#store.work);
    return this.#longString;
  }

  /** Only for a string. */
  get metadata(): StringMetadata {
    return this.#metadata;
  }

  set metadata(metadata: StringMetadata) {
    this.#isChanged = true;
    this.#metadata = metadata;
  }

  /** What the records of its elements or chunks are stored under; 0 when it is one record. */
  get elementsId(): number {
    return this.#collection?.id ?? this.#storedId;
  }

  /** Whether what is here differs from the record. */
  get isChanged(): boolean {
    return this.#isChanged;
  }

  /** Only for a key of that type, or for none: then it is made with its first element. */
  collection(type: CollectionType): Collection {
    if (this.type === undefined) {
      this.#tellExpiry();
      this.#clear();
      this.#type = type;
      this.#collection = new Collection(this.#store, emptyBytes, 0, 0);
      // Until then there is no such key.
      this.#collection.isChanged = true;
    }
    return this.#stored();
  }

  /** The stored collection, with its changes. */
  #stored(): Collection {
    if (this.#collection === undefined) {
      const [id, dueMs] = [this.#storedId, this.#storedDueMs];
      const stored = this.#text ?? emptyBytes;
      this.#collection = new Collection(this.#store, stored, id, dueMs);
      this.#collection.counter = id === 0 ? 0 : readVarint(stored, 8);
    }
    return this.#collection;
  }

  remove(): void {
    this.#clear();
    this.#isChanged = true;
  }

  #clear(): void {
    this.#type = undefined;
    this.#deadlineMs = 0;
    this.#text = emptyBytes;
    this.#metadata = noMetadata;
    this.#leaveCollection();
  }

  /** What it has written already is swept away, also where no record ever told its id. */
  #leaveCollection(): void {
    this.#collection?.clear();
    this.#collection = undefined;
    this.#isInChunks = false;
    this.#longString = undefined;
  }

  /** Becomes what `from` is, deadline included; `from` is gone then. */
  take(from: KeyEntry): void {
    const { type } = from;
    this.#tellExpiry();
    this.#leaveCollection();
    this.#isChanged = true;
    this.#type = type;
    this.#deadlineMs = from.#deadlineMs;
    this.#isInChunks = from.#isInChunks;
    const isText = type === "string" && !this.#isInChunks;
    this.#text = isText ? from.#whole() : emptyBytes;
    this.#store.work.keep(0, this.#text?.length ?? 0);
    this.#metadata = from.#metadata;
    this.#collection = type === undefined || isText ? undefined : from.#stored();
    this.#longString = from.#longString;
    from.#longString = undefined;
    from.#collection = undefined;
    if (this.#collection?.id === from.#storedId) {
      // Else it was replaced before, and is swept away.
      from.#storedId = 0;
    }
    from.remove();
  }

  /** Writes what has changed. */
  flush(): void {
    if (!this.#isChanged && this.#collection?.isChanged !== true) {
      return;
    }
    const { writer } = this.#store;
    const { type } = this;
    this.#collection?.state?.store();
    const isCollection = type !== undefined && (type !== "string" || this.#isInChunks);
    const id = isCollection ? this.elementsId : 0;
    const deadlineMs = type === undefined ? 0 : this.#deadlineMs;
    const dueMs = isCollection ? (this.#collection?.dueMs ?? this.#storedDueMs) : 0;
    if (this.#storedId !== 0 && this.#storedId !== id) {
      writer.put(droppedKey(this.#storedId), emptyBytes);
    }
    this.#moveRow(deadlineKey, this.#storedDeadlineMs, deadlineMs);
    this.#moveRow(fieldDeadlineKey, this.#storedDueMs, dueMs);
    if (type !== undefined) {
      writer.put(this.head, this.#record(type, deadlineMs, dueMs, id));
    } else if (this.#hasAppeared && this.#store.work.featureLevel >= release03Level) {
      writer.put(this.head, emptyBytes);
      writer.delete(this.head, true);
    } else if (this.#isStored) {
      writer.delete(this.head, true);
    }
    this.#hasAppeared = false;
    this.#isStored = type !== undefined;
    this.#storedId = id;
    this.#storedDeadlineMs = deadlineMs;
    this.#storedDueMs = dueMs;
    this.#isChanged = false;
    if (this.#collection !== undefined) {
      // An empty one goes on to stand for a key that does not exist.
      this.#collection.isChanged = type === undefined;
    }
  }

  /** Updates an index of deadlines. */
  #moveRow(keyOf: typeof deadlineKey, fromMs: number, toMs: number): void {
    const { writer } = this.#store;
    if (fromMs !== toMs && fromMs !== 0) {
      writer.delete(keyOf(fromMs, this.head));
    }
    if (fromMs !== toMs && toMs !== 0) {
      writer.put(keyOf(toMs, this.head), emptyBytes);
    }
  }

  #record(type: DataType, deadlineMs: number, dueMs: number, id: number): Uint8Array {
    const dueAt = deadlineMs === 0 ? 1 : 9;
    const headBytes = dueAt + (dueMs === 0 ? 0 : 8);
    // What was not loaded is written as it was.
    const stored = this.#text ?? emptyBytes;
    const counter = this.#collection?.counter ?? (id === 0 ? 0 : readVarint(stored, 8));
    const idAt = headBytes + metadataSize(this.#metadata);
    const record =
      id === 0 ? this.#value(headBytes) : new Uint8Array(idAt + 8 + varintLength(counter));
    record[0] = dataTypes.indexOf(type);
    if (metadataSize(this.#metadata) > 0) {
      record[0] |= metadataFlag;
    }
    if (deadlineMs !== 0) {
      record[0] |= deadlineFlag;
      writeU64(record, 1, deadlineMs);
    }
    if (dueMs !== 0) {
      record[0] |= dueFlag;
      writeU64(record, dueAt, dueMs);
    }
    if (id !== 0) {
      record[0] |= largeFlag;
      writeU64(record, idAt, id);
      writeVarint(record, idAt + 8, counter);
      if (idAt > headBytes) {
        writeMetadata(record, headBytes, this.#metadata);
      }
    }
    return record;
  }

  #value(headBytes: number): Uint8Array {
    const packed = this.#collection?.encode(headBytes);
    if (packed !== undefined) {
      return packed;
    }
    const textAt = headBytes + metadataSize(this.#metadata);
    const text = this.#whole() ?? emptyBytes;
    const recordBytes = textAt + text.length;
    const record = newRecord(recordBytes);
    record.set(text, textAt);
    if (textAt > headBytes) {
      writeMetadata(record, headBytes, this.#metadata);
    }
    return record;
  }
}
