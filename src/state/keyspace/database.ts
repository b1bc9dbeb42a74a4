// One of the numbered databases, within a transaction or a read.

import { emptyBytes, release03Level } from "../../base/index.ts";
import type { Collection, CollectionStore } from "./collections/collection.ts";
import { copyElements } from "./collections/collection-copy.ts";
import type { DataReader } from "./data-store.ts";
import { expiredCount } from "./expiry/due-keys.ts";
import { HashFields } from "./collections/hash-fields.ts";
import { KeyEntry } from "./key-entry.ts";
import type { CollectionType, DataType } from "./key-record.ts";
import { type NamePattern, scanInLog, scanInPlace, type ScannedKeys } from "./key-scan.ts";
import type { StringPart } from "./strings/long-string.ts";
import { notPlain, plainText } from "./strings/plain-text.ts";
import {
  hashEnd,
  hashOf,
  hashOfHead,
  headBound,
  headKey,
  nameOfHead,
  spaceOfHead,
  spaceRange,
} from "./records.ts";
import type { Cas, StringMetadata } from "./strings/string-metadata.ts";
import type { Merge } from "./trash/trash-bin.ts";

/** A key in use takes the memory of so many elements. */
const elementsPerKey = 3;

/** A key holds another type than what was asked for. */
export class WrongTypeError extends Error {
  override name = "WrongTypeError";
}

/** Called for each key that is used, with whether it exists. */
export type OnUse = (hash: number, exists: boolean, key: Uint8Array, databaseIndex: number) => void;

export class Database {
  /** The prefix of its keys in the store; during a merge, of those that have not moved yet. */
  readonly space: number;
  readonly merge: Merge | undefined;
  readonly #store: CollectionStore;
  readonly #reader: DataReader;
  /** Keys with a deadline up to this are gone. */
  readonly #expiredMs: number;
  /** Keys in use, by their hash. Most reads need none. */
  #entries: Map<number, KeyEntry> | undefined;
  /** Those used since keys were last counted or listed; undefined before that. */
  #usedSince: Set<KeyEntry> | undefined;
  readonly #index: number;
  readonly #onUse: OnUse | undefined;
  /** A command asks several times for the same key. */
  #lastKey: Uint8Array | undefined;
  #last: KeyEntry | undefined;
  #lastHash = 0;
  #isLastTold = false;

  constructor(
    store: CollectionStore,
    index: number,
    place: number | Merge,
    expiredMs: number,
    onUse?: OnUse,
  ) {
    this.#index = index;
    this.#onUse = onUse;
    this.#store = store;
    this.#reader = store.reader;
    this.merge = typeof place === "number" ? undefined : place;
    this.space = typeof place === "number" ? place : place.newer;
    this.#expiredMs = expiredMs;
  }

  /** That of the keys with this hash. */
  spaceOf(hash: number): number {
    const { merge } = this;
    return merge !== undefined && hash < merge.boundary ? merge.older : this.space;
  }

  /** Whether the record is that of one of its keys. */
  owns(head: Uint8Array): boolean {
    return this.spaceOf(hashOfHead(head)) === spaceOfHead(head);
  }

  /** Another command begins. In a script it may name a key by the same array as the last one. */
  beginUse(): void {
    this.#isLastTold = false;
  }

  #entry(key: Uint8Array, wantsValue = this.#store.isReadOnly): KeyEntry {
    if (key !== this.#lastKey || this.#last === undefined) {
      this.#last = this.#find(key, wantsValue);
      this.#lastKey = key;
      this.#isLastTold = false;
      this.#usedSince?.add(this.#last);
    }
    if (!this.#isLastTold) {
      this.#isLastTold = true;
      this.#onUse?.(this.#lastHash, this.#last.mayExist, key, this.#index);
    }
    if (!this.#last.isStored && !this.#store.isReadOnly) {
      // Not when it is written: that is after the command, and would fail the whole entry.
      this.#store.work.checkKey(key);
    }
    return this.#last;
  }

  /** Counts no work for a key in use: whether it is searched for depends on which array it is. */
  #find(key: Uint8Array, wantsValue: boolean): KeyEntry {
    const hash = hashOf(key);
    this.#entries ??= new Map();
    const first = this.#entries.get(hash);
    for (let entry = first; entry !== undefined; entry = entry.next) {
      if (entry.isOf(key)) {
        this.#lastHash = hash;
        return entry;
      }
    }
    this.#store.work.keep(1, key.length);
    this.#store.work.hold(elementsPerKey - 1);
    const head = headKey(this.spaceOf(hash), hash, key);
    const made = new KeyEntry(this.#store, head, this.#expiredMs, wantsValue);
    this.#lastHash = hash;
    made.next = first;
    this.#entries.set(hash, made);
    return made;
  }

  /** The type without the value: that of a string then stays on the disk. */
  typeAlone(key: Uint8Array): DataType | undefined {
    return this.#entry(key, false).type;
  }

  get isReadOnly(): boolean {
    return this.#store.isReadOnly;
  }

  typeOf(key: Uint8Array): DataType | undefined {
    return this.#entry(key).type;
  }

  has(key: Uint8Array): boolean {
    return this.typeOf(key) !== undefined;
  }

  /** Whether the key exists, and did not when this was asked last, or else at the beginning. */
  hasAppeared(key: Uint8Array): boolean {
    return this.#entry(key).hasAppeared();
  }

  /** Throws WrongTypeError. */
  string(key: Uint8Array): Uint8Array | undefined {
    const isFirstUse = this.#store.isReadOnly && key !== this.#lastKey;
    const text = isFirstUse ? this.plainString(key) : notPlain;
    if (text === notPlain) {
      return this.#stringEntry(key)?.text;
    }
    this.#store.work.read(1, text?.length ?? 0);
    return text;
  }

  /** The same for a caller that reads few of its bytes: in a transaction it counts once. */
  stringToProbe(key: Uint8Array): Uint8Array | undefined {
    return this.#stringEntry(key)?.probedText;
  }

  /** Replaces a string that exists by a copy in which little differs. */
  amendString(key: Uint8Array, value: Uint8Array): void {
    this.#entry(key).amendText(value);
  }

  /** Bytes of a string; undefined when there is none. Throws WrongTypeError. */
  stringLength(key: Uint8Array): number | undefined {
    return this.#stringEntry(key)?.textBytes;
  }

  /** About as much as it takes: less than its length where parts were never written. */
  storedStringBytes(key: Uint8Array): number {
    return this.#stringEntry(key)?.storedTextBytes ?? 0;
  }

  /** 0 for a string that is one record. */
  storedChunkCount(key: Uint8Array): number {
    return this.#stringEntry(key)?.chunkCount ?? 0;
  }

  /** What a string has from `start` up to `end`. Throws WrongTypeError. */
  stringPart(key: Uint8Array, start: number, end: number): Uint8Array {
    return this.#stringEntry(key)?.textPart(start, end) ?? emptyBytes;
  }

  /** The same in parts, without those that were never written and so are zero. */
  writtenParts(key: Uint8Array, start: number, end: number): Iterable<StringPart> {
    return this.#stringEntry(key)?.writtenParts(start, end) ?? [];
  }

  /** Whether `string` would throw TooMuchWork for its length. Throws WrongTypeError. */
  isHugeString(key: Uint8Array): boolean {
    return this.#stringEntry(key)?.isHugeString === true;
  }

  /** Replaces the key by a string without a deadline, which is zero beside these parts. */
  setStringParts(key: Uint8Array, lengthBytes: number, parts: Iterable<StringPart>): void {
    this.delete(key);
    this.writeStringPart(key, lengthBytes - 1, Uint8Array.of(0));
    for (const { offset, bytes } of parts) {
      this.writeStringPart(key, offset, bytes);
    }
  }

  /**
   * Writes a part of a string, or makes one. It becomes longer if it must, with zeros between.
   * Costs what is written, however long the string is. Throws WrongTypeError.
   */
  writeStringPart(key: Uint8Array, offset: number, part: Uint8Array): void {
    (this.#stringEntry(key) ?? this.#entry(key)).writeText(offset, part);
  }

  /**
   * The fast path of most reads, which makes no `KeyEntry`. `notPlain` for a key that needs one.
   */
  plainString(key: Uint8Array): Uint8Array | undefined | typeof notPlain {
    const hash = hashOf(key);
    const record = this.#reader.value(headKey(this.spaceOf(hash), hash, key));
    const text = record && plainText(record, this.#expiredMs, this.#store.horizon);
    if (text !== notPlain) {
      this.#onUse?.(hash, text !== undefined, key, this.#index);
    }
    return text;
  }

  /** Undefined when there is no such key. */
  #stringEntry(key: Uint8Array): KeyEntry | undefined {
    const entry = this.#entry(key);
    const { type } = entry;
    if (type !== undefined && type !== "string") {
      throw new WrongTypeError();
    }
    return type === undefined ? undefined : entry;
  }

  /**
   * Replaces the key, whatever it was. Its deadline is `deadlineMs`, 0 for none; unless told it
   * stays as it is.
   */
  setString(key: Uint8Array, value: Uint8Array, deadlineMs?: number): void {
    const entry = this.#entry(key);
    entry.text = value;
    if (deadlineMs !== undefined) {
      entry.deadlineMs = deadlineMs;
    }
  }

  /**
   * The elements of the key. Of a key that does not exist there are none, and the first one makes
   * it. A key whose last element is deleted is gone. Throws WrongTypeError.
   */
  collection(key: Uint8Array, type: CollectionType): Collection {
    const entry = this.#entry(key);
    if (entry.type !== undefined && entry.type !== type) {
      throw new WrongTypeError();
    }
    return entry.collection(type);
  }

  /** The same for a hash, whose fields may have deadlines. */
  hash(key: Uint8Array): HashFields {
    return new HashFields(this.collection(key, "hash"), this.#expiredMs);
  }

  /** Of a string that exists. */
  metadataOf(key: Uint8Array): StringMetadata {
    return this.#entry(key).metadata;
  }

  /** `setString` removes it. */
  setMetadata(key: Uint8Array, metadata: StringMetadata): void {
    this.#entry(key).metadata = metadata;
  }

  /** Returns whether there was such a key. Costs the same for a collection of any size. */
  delete(key: Uint8Array): boolean {
    const existed = this.deleteEmptied(key);
    this.#store.onDiscarded?.(this.#index, this.#lastHash);
    return existed;
  }

  /** The same for a key whose elements were all taken. It is not discarded (reservations.ts). */
  deleteEmptied(key: Uint8Array): boolean {
    const entry = this.#entry(key);
    const existed = entry.type !== undefined;
    if (existed) {
      entry.remove();
    }
    return existed;
  }

  /** For a removal of elements that leaves none: to its client that is a deletion of the key. */
  discardIfEmpty(key: Uint8Array, elements: { readonly size: number }): void {
    // Asking for the size is work, which release 0.2 does not count.
    if (this.#store.work.featureLevel >= release03Level && elements.size === 0) {
      this.#store.onDiscarded?.(this.#index, hashOf(key));
    }
  }

  /** By the clock of the state; 0 for none, and for a key that does not exist. */
  deadlineOf(key: Uint8Array): number {
    const entry = this.#entry(key);
    return entry.type === undefined ? 0 : entry.deadlineMs;
  }

  /** Only for a key that exists. */
  setDeadline(key: Uint8Array, deadlineMs: number): void {
    this.#entry(key).deadlineMs = deadlineMs;
  }

  /** `to` becomes what `from` is, deadline included, and `from` is gone. They differ. */
  rename(from: Uint8Array, to: Uint8Array): void {
    this.move(from, this, to);
  }

  /** The same with a key of another database. */
  move(from: Uint8Array, target: Database, to: Uint8Array): void {
    target.#entry(to).take(this.#entry(from));
    this.#store.onDiscarded?.(this.#index, hashOf(from));
    this.#store.onDiscarded?.(target.#index, hashOf(to));
  }

  /** Costs in proportion to the size. The key exists, and is not the same as the target. */
  copy(from: Uint8Array, target: Database, to: Uint8Array): void {
    const entry = this.#entry(from);
    const { type, deadlineMs } = entry;
    target.delete(to);
    if (entry.isHugeString) {
      target.setStringParts(to, entry.textBytes, entry.writtenParts(0, entry.textBytes));
      target.setDeadline(to, deadlineMs);
      return;
    }
    if (type === undefined || type === "string") {
      target.setString(to, entry.text ?? emptyBytes, deadlineMs);
      target.setMetadata(to, entry.metadata);
      return;
    }
    const source = entry.collection(type);
    source.state?.store();
    const copy = target.#entry(to).collection(type);
    if (type === "stream") {
      source.expectPartialCopy();
    } else {
      source.expectCopy();
    }
    copyElements(source, copy);
    target.setDeadline(to, deadlineMs);
  }

  /**
   * Changes with every change of the key, and is 0 while there is none. Not for keys changed here.
   */
  revisionOf(key: Uint8Array): number {
    const entry = this.#entry(key);
    return entry.type === undefined ? 0 : this.#reader.revisionOf(entry.head);
  }

  /**
   * Whether a key that did not exist at `revision` has not existed since, as far as that is still
   * known. Not for keys changed here.
   */
  isStillMissing(key: Uint8Array, revision: number): boolean {
    const { type, head } = this.#entry(key);
    return type === undefined && this.#reader.isUnchangedSince(head, revision);
  }

  /**
   * Of a string that exists: the one in its metadata, or else the revision that wrote its value,
   * whatever was done to its deadline since. 0 if that was in this transaction.
   */
  casOf(key: Uint8Array): Cas {
    const { metadata, isChanged, head } = this.#entry(key);
    return metadata.cas !== 0 || isChanged ? metadata.cas : this.#reader.revisionOf(head);
  }

  /** The records of the keys in `space`, each of which is written when its key changes. */
  get headRange(): readonly [Uint8Array, Uint8Array] {
    return spaceRange(this.space);
  }

  /** Of the keys that lie in the older space of a merge. */
  get #mergedCount(): number {
    const { merge } = this;
    return merge === undefined
      ? 0
      : this.#reader.count(headBound(merge.older, 0), headBound(merge.older, merge.boundary));
  }

  /** Expired keys count until they are removed. */
  get keyCount(): number {
    this.#flushUsed();
    return this.#mergedCount + this.#reader.count(...this.headRange);
  }

  get liveKeyCount(): number {
    return this.keyCount - expiredCount(this.#store, this.#expiredMs, (head) => this.owns(head));
  }

  /** The key of a rank below `keyCount`, in the order of `scan`; undefined when it has expired. */
  keyAt(rank: number): Uint8Array | undefined {
    const mergedCount = this.#mergedCount;
    const head =
      rank < mergedCount
        ? this.#reader.keyAt(...spaceRange(this.spaceOf(0)), rank)
        : this.#reader.keyAt(...this.headRange, rank - mergedCount);
    this.#store.work.read(1, 0);
    this.#store.work.readKey(head);
    const key = head && nameOfHead(head);
    return key && this.typeAlone(key) && key;
  }

  /**
   * Those that match of about `limit` keys from a cursor on, 0 for the first. Keys that exist from
   * the first call to the last one are returned once. Cursors stay good for ever, on every member.
   * The next one is a multiple of `step`, which is a power of two.
   */
  scan(cursor: number, limit: number, pattern?: NamePattern, step = 1): ScannedKeys {
    this.#flushUsed();
    const exists = (key: Uint8Array): boolean => this.typeAlone(key) !== undefined;
    const space = this.spaceOf(cursor);
    const endHash = space === this.merge?.older ? this.merge.boundary : hashEnd;
    const scanned = { store: this.#store, space, endHash, expiredMs: this.#expiredMs, exists };
    const scan = this.#store.isReadOnly ? scanInPlace : scanInLog;
    return scan(scanned, { cursor, limit, step, pattern });
  }

  get #writesNothing(): boolean {
    const { isReadOnly, sparedBits = 0 } = this.#store;
    return isReadOnly || (sparedBits & (1 << this.#index)) !== 0;
  }

  /** Before the stored keys are read, which a script may do between all its calls. */
  #flushUsed(): void {
    const { work } = this.#store;
    if (this.#writesNothing) {
      return;
    }
    if (this.#usedSince === undefined) {
      this.flush();
    } else {
      work.spend(this.#usedSince.size);
      this.#usedSince.forEach((entry) => entry.flush());
    }
    if (work.isOfRedis) {
      this.#usedSince = new Set();
      this.#last = undefined;
    }
  }

  /** Writes what has changed. In a read, an expired key that was opened only seems changed. */
  flush(): void {
    if (this.#writesNothing) {
      return;
    }
    this.#store.work.spend(this.#entries?.size ?? 0);
    for (const first of this.#entries?.values() ?? []) {
      for (let entry: KeyEntry | undefined = first; entry !== undefined; entry = entry.next) {
        entry.flush();
      }
    }
  }
}
