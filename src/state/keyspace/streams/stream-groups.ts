// The consumer groups of a stream: how far each has read, its consumers, and the entries that were
// delivered and not acknowledged yet. Groups and consumers have numbers, which are never used
// again. Beside the entries (stream-entries.ts) the collection of the stream holds:
//
//   g name                      the group: its number, how many entries it has read plus 1 or 0 for
//                               unknown (varints), the last id(16) that was delivered
//   c group(8) name             a consumer: its number, when it was last seen, and when it last got
//                               an entry or 0 for never (varints)
//   n consumer(8)               its name
//   p group(8) id(16)           a pending entry: the number of its consumer, when it was delivered
//                               and how often (varints)
//   o consumer(8) id(16)        nothing: the pending entries of one consumer
//   t group(8) time(8) id(16)   nothing: the pending entries by the time of their delivery
//
// A released entry is pending for `noConsumer`, and has no row under "o". In place of a time it has
// a small rising number, so released entries stand first under "t", in the order of their release.

import {
  concatBytes,
  emptyBytes,
  readU64,
  readVarint,
  readVarints,
  successor,
  varintLength,
  varints,
  writeU64,
} from "../../../base/index.ts";
import type { Collection } from "../collections/collection.ts";
import { elementKeys } from "../collections/scratch-keys.ts";
import type { StreamEntries } from "./stream-entries.ts";
import {
  readStreamId,
  type StreamId,
  streamIdBytes,
  streamIdMax,
  writeStreamId,
} from "./stream-ids.ts";

const groupTag = 0x67;
const consumerTag = 0x63;
const nameTag = 0x6e;
const pendingTag = 0x70;
const ownedTag = 0x6f;
const timeTag = 0x74;

/** Behind a tag and a number. */
const numberedAt = 9;
const timedIdAt = 17;

export interface GroupPosition {
  /** The last entry that was delivered. */
  readonly lastId: StreamId;
  /** How many entries of the stream come up to it, those included that were deleted. */
  readonly read: number | undefined;
}

export interface Consumer {
  readonly name: Uint8Array;
  readonly number: number;
  /** When it last asked for something. */
  readonly seenMs: number;
  /** When it last got an entry; 0 for never. */
  readonly activeMs: number;
}

export interface PendingEntry {
  readonly id: StreamId;
  /** The number of its consumer. */
  readonly consumer: number;
  readonly deliveredMs: number;
  readonly deliveries: number;
}

export type Delivery = Pick<PendingEntry, "id" | "deliveredMs">;

export const noConsumer = 0;
/** Of an entry that cannot be processed. Adding or taking one does not change so large a number. */
export const fatalDeliveries: number = 2 ** 63;

/** As clients see it: 0 for a released entry. */
export function deliveredMsOf({ consumer, deliveredMs }: PendingEntry): number {
  return consumer === noConsumer ? 0 : deliveredMs;
}

/** As clients see it: a signed 64-bit number. */
export function deliveriesOf({ deliveries }: Pick<PendingEntry, "deliveries">): number | bigint {
  return deliveries === fatalDeliveries ? BigInt(fatalDeliveries) - 1n : deliveries;
}

export class StreamGroups {
  readonly #collection: Collection;
  readonly #stream: StreamEntries;

  constructor(collection: Collection, stream: StreamEntries) {
    this.#collection = collection;
    this.#stream = stream;
  }

  get size(): number {
    return this.#collection.count(Uint8Array.of(groupTag), Uint8Array.of(groupTag + 1));
  }

  get(name: Uint8Array): StreamGroup | undefined {
    const record = this.#collection.get(groupKey(name));
    return record && new StreamGroup(this.#collection, this.#stream, name, record);
  }

  /** By name. */
  all(): StreamGroup[] {
    const range = [Uint8Array.of(groupTag), Uint8Array.of(groupTag + 1)] as const;
    return this.#collection
      .rows(Number.MAX_SAFE_INTEGER, ...range)
      .map(
        ({ key, value }) => new StreamGroup(this.#collection, this.#stream, key.subarray(1), value),
      );
  }

  /** There must be no group of this name. */
  create(name: Uint8Array, position: GroupPosition): void {
    const number = this.#stream.takeNumber();
    this.#collection.set(groupKey(name), encodeGroup(number, position));
  }
}

export class StreamGroup {
  readonly name: Uint8Array;
  readonly #number: number;
  readonly #collection: Collection;
  readonly #stream: StreamEntries;
  #position: GroupPosition;

  constructor(collection: Collection, stream: StreamEntries, name: Uint8Array, record: Uint8Array) {
    this.#collection = collection;
    this.#stream = stream;
    this.name = name;
    this.#number = readVarint(record, 0);
    const readAt = varintLength(this.#number);
    const read = readVarint(record, readAt);
    this.#position = {
      lastId: readStreamId(record, readAt + varintLength(read)),
      read: read === 0 ? undefined : read - 1,
    };
  }

  /** Of its stream. */
  get collection(): Collection {
    return this.#collection;
  }

  get position(): GroupPosition {
    return this.#position;
  }

  set position(position: GroupPosition) {
    this.#position = position;
    this.#collection.set(groupKey(this.name), encodeGroup(this.#number, position));
  }

  /**
   * Deletes it with all that belongs to it; its number and those of its consumers are not used
   * again.
   */
  destroy(): void {
    for (const { number } of this.consumers()) {
      this.#collection.abandon(numbered(ownedTag, number), numbered(ownedTag, number + 1));
      this.#collection.delete(numbered(nameTag, number));
    }
    for (const tag of [consumerTag, pendingTag, timeTag]) {
      this.#collection.abandon(numbered(tag, this.#number), numbered(tag, this.#number + 1));
    }
    this.#collection.delete(groupKey(this.name));
  }

  get consumerCount(): number {
    return this.#collection.count(...this.#consumerRange);
  }

  get #consumerRange(): readonly [Uint8Array, Uint8Array] {
    return [numbered(consumerTag, this.#number), numbered(consumerTag, this.#number + 1)];
  }

  /** By name: all, or `limit` of those that follow `after`. */
  consumers(limit: number = Number.MAX_SAFE_INTEGER, after?: Consumer): Consumer[] {
    const [first, end] = this.#consumerRange;
    return this.#collection
      .rows(limit, after === undefined ? first : successor(this.#consumerKey(after.name)), end)
      .map(({ key, value }) => decodeConsumer(key.subarray(numberedAt), value));
  }

  consumer(name: Uint8Array): Consumer | undefined {
    const record = this.#collection.get(this.#consumerKey(name));
    return record && decodeConsumer(name, record);
  }

  #consumerKey(name: Uint8Array): Uint8Array {
    return concatBytes([numbered(consumerTag, this.#number), name]);
  }

  /** There must be none of this name. */
  addConsumer(name: Uint8Array, nowMs: number): Consumer {
    const consumer = { name, number: this.#stream.takeNumber(), seenMs: nowMs, activeMs: 0 };
    this.#collection.set(numbered(nameTag, consumer.number), name);
    this.updateConsumer(consumer);
    return consumer;
  }

  updateConsumer(consumer: Consumer): void {
    this.#collection.set(this.#consumerKey(consumer.name), encodeConsumer(consumer));
  }

  /** With its pending entries. */
  removeConsumer({ name, number }: Consumer): void {
    for (const { id } of this.walkPending(0n, number)) {
      this.acknowledge(id);
    }
    this.#collection.delete(numbered(nameTag, number));
    this.#collection.delete(this.#consumerKey(name));
  }

  /** For a name that was read once, and stands in a reply again and again. */
  repeated(name: Uint8Array): Uint8Array {
    this.#collection.work.readKey(name);
    return name;
  }

  nameOfConsumer(number: number): Uint8Array {
    return number === noConsumer
      ? emptyBytes
      : (this.#collection.get(numbered(nameTag, number)) as Uint8Array);
  }

  /** Of one consumer, or of all. */
  pendingCount(consumer?: number, first = 0n, last: StreamId = streamIdMax): number {
    return this.#collection.count(...this.#pendingRange(first, last, consumer));
  }

  /** `first` and `last` are ids. */
  #pendingRange(
    first: StreamId,
    last: StreamId,
    consumer: number | undefined,
  ): readonly [Uint8Array, Uint8Array] {
    const [tag, number] =
      consumer === undefined ? [pendingTag, this.#number] : [ownedTag, consumer];
    return [
      numberedId(tag, number, first).slice(),
      last === streamIdMax ? numbered(tag, number + 1) : numberedId(tag, number, last + 1n).slice(),
    ];
  }

  pending(id: StreamId): PendingEntry | undefined {
    const record = this.#collection.get(numberedId(pendingTag, this.#number, id));
    return record && decodePending(id, record);
  }

  /** The lowest or the highest id that is pending, from `first` on. */
  edgeOfPending(isLast: boolean, first = 0n): StreamId | undefined {
    const range = this.#pendingRange(first, streamIdMax, undefined);
    const [key] = this.#collection.keys(1, ...range, isLast);
    return key && readStreamId(key, numberedAt);
  }

  /** Iterates lazily from an id on, over the entries of one consumer or of all. */
  *walkPending(
    first: StreamId,
    consumer?: number,
    last: StreamId = streamIdMax,
  ): Generator<PendingEntry, void, undefined> {
    const range = this.#pendingRange(first, last, consumer);
    if (first > last) {
      return;
    }
    if (consumer === undefined) {
      for (const { key, value } of this.#collection.walk(...range)) {
        yield decodePending(readStreamId(key, numberedAt), value);
      }
      return;
    }
    for (const key of this.#collection.walkKeys(...range)) {
      yield this.pending(readStreamId(key, numberedAt)) as PendingEntry;
    }
  }

  /** How many were not delivered since that time. */
  countIdle(deliveredMs: number): number {
    return this.#collection.count(...this.#timeRange(deliveredMs));
  }

  /** Those, the longest ago first, or `limit` of those that follow `after`. */
  listIdle(
    deliveredMs: number,
    limit: number = Number.MAX_SAFE_INTEGER,
    after?: PendingEntry,
  ): PendingEntry[] {
    return this.idleDeliveries(deliveredMs, limit, after).map(
      ({ id }) => this.pending(id) as PendingEntry,
    );
  }

  /** The same, without reading their records. */
  idleDeliveries(deliveredMs: number, limit: number, after?: Delivery): Delivery[] {
    const [first, end] = this.#timeRange(deliveredMs);
    const last = after && timedId(this.#number, after.deliveredMs, after.id);
    return this.#collection
      .keys(limit, last === undefined ? first : successor(last), end)
      .map((key) => ({ id: readStreamId(key, timedIdAt), deliveredMs: readU64(key, numberedAt) }));
  }

  #timeRange(deliveredMs: number): readonly [Uint8Array, Uint8Array] {
    return [
      numbered(timeTag, this.#number),
      timedId(this.#number, Math.max(0, deliveredMs + 1), 0n).slice(),
    ];
  }

  /** `old` is what it was before, if it was pending. */
  setPending(entry: PendingEntry, old: PendingEntry | undefined): void {
    const { id, consumer, deliveredMs } = entry;
    this.#collection.set(numberedId(pendingTag, this.#number, id), encodePending(entry));
    if (consumer !== old?.consumer) {
      if (old !== undefined) {
        this.#collection.delete(numberedId(ownedTag, old.consumer, id));
      }
      if (consumer !== noConsumer) {
        this.#collection.set(numberedId(ownedTag, consumer, id), emptyBytes);
      }
    }
    if (deliveredMs !== old?.deliveredMs) {
      if (old !== undefined) {
        this.#collection.delete(timedId(this.#number, old.deliveredMs, id));
      }
      this.#collection.set(timedId(this.#number, deliveredMs, id), emptyBytes);
    }
  }

  /** Makes it pending for whoever claims it first. `old` as for `setPending`. */
  release(id: StreamId, deliveries: number, old: PendingEntry | undefined): void {
    const deliveredMs = this.#stream.takeNumber();
    this.setPending({ id, consumer: noConsumer, deliveredMs, deliveries }, old);
  }

  /** Returns whether it was pending. */
  acknowledge(id: StreamId): boolean {
    const entry = this.pending(id);
    if (entry === undefined) {
      return false;
    }
    this.#collection.delete(numberedId(pendingTag, this.#number, id));
    this.#collection.delete(numberedId(ownedTag, entry.consumer, id));
    this.#collection.delete(timedId(this.#number, entry.deliveredMs, id));
    return true;
  }
}

function groupKey(name: Uint8Array): Uint8Array {
  return concatBytes([Uint8Array.of(groupTag), name]);
}

function numbered(tag: number, number: number): Uint8Array {
  const key = new Uint8Array(numberedAt);
  key[0] = tag;
  writeU64(key, 1, number);
  return key;
}

/** Valid until the next key of an element is made, as is that of `timedId`. */
function numberedId(tag: number, number: number, id: StreamId): Uint8Array {
  const key = elementKeys.make(numberedAt + streamIdBytes);
  key[0] = tag;
  writeU64(key, 1, number);
  writeStreamId(key, numberedAt, id);
  return key;
}

function timedId(group: number, timeMs: number, id: StreamId): Uint8Array {
  const key = elementKeys.make(timedIdAt + streamIdBytes);
  key[0] = timeTag;
  writeU64(key, 1, group);
  writeU64(key, numberedAt, timeMs);
  writeStreamId(key, timedIdAt, id);
  return key;
}

function encodeGroup(number: number, { lastId, read }: GroupPosition): Uint8Array {
  const id = new Uint8Array(streamIdBytes);
  writeStreamId(id, 0, lastId);
  return concatBytes([varints(number, read === undefined ? 0 : read + 1), id]);
}

function encodeConsumer({ number, seenMs, activeMs }: Consumer): Uint8Array {
  return varints(number, seenMs, activeMs);
}

function decodeConsumer(name: Uint8Array, record: Uint8Array): Consumer {
  const [number, seenMs, activeMs] = readVarints(record) as [number, number, number];
  return { name, number, seenMs, activeMs };
}

function encodePending({ consumer, deliveredMs, deliveries }: PendingEntry): Uint8Array {
  return varints(consumer, deliveredMs, deliveries);
}

function decodePending(id: StreamId, record: Uint8Array): PendingEntry {
  const [consumer, deliveredMs, deliveries] = readVarints(record) as [number, number, number];
  return { id, consumer, deliveredMs, deliveries };
}
