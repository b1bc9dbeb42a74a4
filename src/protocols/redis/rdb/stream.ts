// The RDB encoding of streams: nodes of entries, then the stream's state and its groups.

import { ByteWriter, concatBytes, emptyBytes } from "../../../base/index.ts";
import {
  type Consumer,
  deliveriesOf,
  formatStreamId,
  type GroupPosition,
  type StreamEntry,
  type StreamId,
  type StreamState,
  streamId,
  timeOfId,
} from "../../../state/keyspace/index.ts";
import { integerOf, latin1 } from "../commands/arguments/arguments.ts";
import { type RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { type Elements, readElements } from "./elements.ts";
import { listpackBytes, readListpack } from "./packed-elements.ts";
import {
  lengthBytes,
  longBytes,
  readLong,
  readMany,
  readNodes,
  readPacked,
  readString,
  stringBytes,
} from "./strings.ts";

/** The first byte of a value: of Redis 5, 7.0, 7.2, 8.6 and 8.8. */
export const streamKinds = {
  first: 15,
  withCounters: 19,
  withActiveTimes: 21,
  withProducers: 26,
  withReleased: 27,
} as const;

const idSizeBytes = 16;

export interface RdbConsumer {
  readonly name: Uint8Array;
  readonly seenMs: number;
  readonly activeMs: number;
  readonly pending: readonly StreamId[];
}

export interface RdbPending {
  readonly id: StreamId;
  readonly deliveredMs: number;
  readonly deliveries: number;
}

export interface RdbGroup extends GroupPosition {
  readonly name: Uint8Array;
  readonly pending: readonly RdbPending[];
  readonly consumers: readonly RdbConsumer[];
}

type GroupHead = Omit<RdbGroup, "pending" | "consumers">;

export interface RdbStream {
  readonly type: "stream";
  readonly entries: Elements<StreamEntry>;
  readonly state: StreamState;
  readonly groups: readonly RdbGroup[];
  /** Whether it says how many entries the groups have read. */
  readonly hasCounters: boolean;
}

const unknownCount = 2n ** 64n - 1n;
const sixtyFourBits = 2n ** 64n - 1n;
export const nodeEntries = 100;
const deletedFlag = 1n;
const sameFieldsFlag = 2n;
const outOfOrder = "the entries of a stream are out of order";

/** Of a number that is kept with 64 bits but counts something, or a time. */
function safe(value: bigint): number {
  if (value < 0n || value > Number.MAX_SAFE_INTEGER) {
    throw new RdbFormatError("a count or a time is out of range");
  }
  return Number(value);
}

/** Clients can set a count to 2^63 - 1, and XNACK does so for an entry that cannot be processed. */
function countOf(value: bigint): number {
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER);
}

function readId(reader: RdbReader): StreamId {
  const time = readLong(reader);
  return streamId(time, readLong(reader));
}

/** 16 bytes, the highest first. */
function idOf(bytes: Uint8Array): StreamId {
  if (bytes.length !== idSizeBytes) {
    throw new RdbFormatError("an id has another length");
  }
  return bytes.reduce((id, byte) => id * 256n + BigInt(byte), 0n);
}

/** Ids count from that of the node; entries with its fields leave them out. */
function* readNode(reader: RdbReader): Generator<StreamEntry, void> {
  const first = idOf(readString(reader));
  const elements = readListpack(readPacked(reader));
  let next = elements.next();
  const take = () => {
    if (next.done === true) {
      throw new RdbFormatError("a node of a stream ends too early");
    }
    const element = next.value;
    next = elements.next();
    return element;
  };
  const number = () => {
    const value = integerOf(take());
    if (value === undefined) {
      throw new RdbFormatError("a number is expected in a node of a stream");
    }
    return value;
  };
  const many = (count: number) => {
    const taken: Uint8Array[] = [];
    while (taken.length < count) {
      taken.push(take());
    }
    return taken;
  };
  // How many entries it has, and how many deleted ones.
  many(2);
  const shared = many(safe(number()));
  number();
  while (next.done !== true) {
    const flags = number();
    const time = (timeOfId(first) + number()) & sixtyFourBits;
    const id = streamId(time, ((first & sixtyFourBits) + number()) & sixtyFourBits);
    const fields =
      (flags & sameFieldsFlag) === 0n
        ? many(2 * safe(number()))
        : shared.flatMap((field) => [field, take()]);
    number();
    if ((flags & deletedFlag) === 0n) {
      yield { id, fields };
    }
  }
}

function readIds(reader: RdbReader): StreamId[] {
  return [...readMany(reader, () => idOf(reader.bytes(idSizeBytes)))];
}

function readConsumer(reader: RdbReader, kind: number): RdbConsumer {
  const name = readString(reader);
  const seenMs = safe(reader.signed(8));
  const active = kind >= streamKinds.withActiveTimes ? reader.signed(8) : BigInt(seenMs);
  return { name, seenMs, activeMs: active < 0n ? 0 : safe(active), pending: readIds(reader) };
}

function readPending(reader: RdbReader): RdbPending {
  return {
    id: idOf(reader.bytes(idSizeBytes)),
    deliveredMs: safe(reader.signed(8)),
    deliveries: countOf(readLong(reader)),
  };
}

function readGroup(reader: RdbReader, kind: number): RdbGroup {
  const name = readString(reader);
  const lastId = readId(reader);
  const read = kind === streamKinds.first ? unknownCount : readLong(reader);
  const pending = [...readMany(reader, readPending)];
  const consumers = [...readMany(reader, () => readConsumer(reader, kind))];
  const released = kind >= streamKinds.withReleased ? readIds(reader) : [];
  return {
    name,
    lastId,
    read: read === unknownCount ? undefined : countOf(read),
    pending,
    consumers: released.length === 0 ? consumers : withReleased(consumers, released),
  };
}

/**
 * Entries that XNACK has released are pending without a consumer, which Redis shows as one with an
 * empty name. In our dumps that consumer has them, since Redis before 8.8 demands one. Their time
 * of delivery is 0, so anybody can claim them.
 */
export function withReleased(
  consumers: readonly RdbConsumer[],
  ids: readonly StreamId[],
): RdbConsumer[] {
  const unnamed = consumers.find(({ name }) => name.length === 0);
  const owner = unnamed ?? { name: emptyBytes, seenMs: 0, activeMs: 0, pending: [] };
  return [
    ...consumers.filter((consumer) => consumer !== unnamed),
    { ...owner, pending: owner.pending.concat(ids) },
  ];
}

/** What XADD with IDMP remembers to tell repeated entries. Dumps do not bring it over. */
function skipProducers(reader: RdbReader): void {
  // For how long and how many.
  readLong(reader);
  readLong(reader);
  const readProducer = (): Iterable<unknown> => {
    readString(reader);
    return readMany(reader, () => [readString(reader), readId(reader)]);
  };
  for (const _ of readNodes(reader, readProducer)) {
    // Walking them moves the reader.
  }
  // How many were added, and how many repeated.
  readLong(reader);
  readLong(reader);
}

/** Reads a stream behind its kind: the entries, then the rest. Throws RdbFormatError. */
export class StreamReader {
  readonly #reader: RdbReader;
  readonly #kind: number;
  #lastId = 0n;
  #count = 0;

  constructor(reader: RdbReader, kind: number) {
    this.#reader = reader;
    this.#kind = kind;
  }

  entries(): Elements<StreamEntry> {
    const check = ({ id, fields }: StreamEntry): void => {
      if (id <= this.#lastId || fields.length === 0) {
        throw new RdbFormatError(outOfOrder);
      }
      this.#lastId = id;
      this.#count++;
    };
    return readElements(this.#reader, (from) => readNodes(from, readNode), check);
  }

  rest(): Omit<RdbStream, "entries"> {
    const [reader, kind] = [this.#reader, this.#kind];
    readLong(reader);
    const lastId = readId(reader);
    if (this.#lastId > lastId) {
      throw new RdbFormatError(outOfOrder);
    }
    const hasCounters = kind !== streamKinds.first;
    const state = { lastId, maxDeletedId: 0n, added: this.#count };
    if (hasCounters) {
      readId(reader);
      state.maxDeletedId = readId(reader);
      state.added = countOf(readLong(reader));
    }
    const groups = [...readMany(reader, () => readGroup(reader, kind))];
    checkGroups(groups);
    if (kind >= streamKinds.withProducers) {
      skipProducers(reader);
    }
    return { type: "stream", state, groups, hasCounters };
  }
}

/** Behind the kind. Throws RdbFormatError. */
export function readRdbStream(reader: RdbReader, kind: number): RdbStream {
  const stream = new StreamReader(reader, kind);
  return { entries: stream.entries(), ...stream.rest() };
}

/** What the stream relies on. */
function checkGroups(groups: readonly RdbGroup[]): void {
  for (const { pending, consumers } of groups) {
    const owned = new Set(consumers.flatMap((consumer) => consumer.pending.map(formatStreamId)));
    const names = new Set(consumers.map(({ name }) => latin1(name)));
    const isWhole =
      owned.size === pending.length &&
      consumers.reduce((sum, consumer) => sum + consumer.pending.length, 0) === owned.size &&
      names.size === consumers.length;
    if (!isWhole || pending.some(({ id }) => !owned.has(formatStreamId(id)))) {
      throw new RdbFormatError("a pending entry does not have one consumer");
    }
  }
  if (new Set(groups.map(({ name }) => latin1(name))).size !== groups.length) {
    throw new RdbFormatError("two groups have the same name");
  }
}

export function idBytes(id: StreamId): Uint8Array {
  const bytes = new Uint8Array(idSizeBytes);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(0, timeOfId(id));
  view.setBigUint64(8, id & sixtyFourBits);
  return bytes;
}

function idAsLengths(id: StreamId): Uint8Array[] {
  return [longBytes(timeOfId(id)), longBytes(id & sixtyFourBits)];
}

function timeBytes(timeMs: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigInt64(0, BigInt(timeMs), true);
  return bytes;
}

/** Entries keep their fields to themselves: the node has none to share. */
export function nodeBytes(entries: readonly StreamEntry[]): Uint8Array[] {
  const [{ id: first }] = entries as [StreamEntry];
  const elements = entries.flatMap(({ id, fields }) => [
    0n,
    timeOfId(id) - timeOfId(first),
    BigInt.asIntN(64, (id & sixtyFourBits) - (first & sixtyFourBits)),
    BigInt(fields.length / 2),
    ...fields,
    BigInt(fields.length + 4),
  ]);
  const node = listpackBytes([BigInt(entries.length), 0n, 0n, 0n, ...elements]);
  return [...stringBytes(idBytes(first)), ...stringBytes(node)];
}

/** What follows the nodes. Redis from 8.10 on refuses a stream that has more than it ever got. */
export function stateBytes(
  { lastId, maxDeletedId, added }: StreamState,
  count: number,
  firstId: StreamId,
): Uint8Array[] {
  const ids = [lastId, firstId, maxDeletedId].flatMap(idAsLengths);
  return [lengthBytes(count), ...ids, lengthBytes(Math.max(added, count))];
}

/**
 * A client can say that a group has read more entries than were ever added, for which Redis from
 * 8.10 on refuses the whole file. Hence `readMax`.
 */
export function groupHeadBytes({ name, lastId, read }: GroupHead, readMax: number): Uint8Array[] {
  const count = read === undefined ? unknownCount : BigInt(Math.min(read, readMax));
  return [...stringBytes(name), ...idAsLengths(lastId), longBytes(count)];
}

export function pendingBytes({ id, deliveredMs, deliveries }: RdbPending): Uint8Array[] {
  const count = deliveriesOf({ deliveries });
  const countBytes = typeof count === "bigint" ? longBytes(count) : lengthBytes(count);
  return [idBytes(id), timeBytes(deliveredMs), countBytes];
}

/** The ids of its pending entries follow. */
export function consumerHeadBytes({ name, seenMs }: Consumer, pendingCount: number): Uint8Array[] {
  return [...stringBytes(name), timeBytes(seenMs), lengthBytes(pendingCount)];
}

/** Writes a group. Its consumers are told apart by numbers. */
export class RdbGroupWriter {
  readonly #pending = new ByteWriter();
  readonly #owned = new Map<number, ByteWriter>();
  readonly #consumers = new ByteWriter();
  #count = 0;
  #consumerCount = 0;

  addPending(entry: RdbPending): void {
    this.#count++;
    pendingBytes(entry).forEach((part) => this.#pending.bytes(part));
  }

  addOwned(consumer: number, id: StreamId): void {
    const ids = this.#owned.get(consumer) ?? new ByteWriter();
    this.#owned.set(consumer, ids);
    ids.bytes(idBytes(id));
  }

  /** Once its pending entries were added. */
  readonly addConsumer = (consumer: Consumer): void => {
    const ids = this.#owned.get(consumer.number)?.written ?? emptyBytes;
    const parts = consumerHeadBytes(consumer, ids.length / idSizeBytes);
    parts.forEach((part) => this.#consumers.bytes(part));
    this.#consumers.bytes(ids);
    this.#consumerCount++;
  };

  /** Its parts, once everything was added. */
  end(head: GroupHead, readMax: number): Uint8Array[] {
    return [
      ...groupHeadBytes(head, readMax),
      lengthBytes(this.#count),
      this.#pending.written,
      lengthBytes(this.#consumerCount),
      this.#consumers.written,
    ];
  }
}

function groupParts(group: RdbGroup, readMax: number): Uint8Array[] {
  const writer = new RdbGroupWriter();
  const consumers = group.consumers.map((consumer, number) => ({ ...consumer, number }));
  group.pending.forEach((entry) => writer.addPending(entry));
  consumers.forEach(({ number, pending }) => pending.forEach((id) => writer.addOwned(number, id)));
  consumers.forEach(writer.addConsumer);
  return writer.end(group, readMax);
}

/** Writes the kind, then what `readRdbStream` reads. */
export class RdbStreamWriter {
  readonly #nodes = new ByteWriter();
  #entries: StreamEntry[] = [];
  #count = 0;
  #firstId: StreamId = 0n;

  readonly add = (entry: StreamEntry): void => {
    if (this.#count++ === 0) {
      this.#firstId = entry.id;
    }
    if (this.#entries.push(entry) === nodeEntries) {
      this.#endNode();
    }
  };

  #endNode(): void {
    nodeBytes(this.#entries).forEach((part) => this.#nodes.bytes(part));
    this.#entries = [];
  }

  /** The parts of the value, once all entries were added. `groups` are the parts of each. */
  end(state: StreamState, groups: readonly Uint8Array[][]): Uint8Array[] {
    if (this.#entries.length > 0) {
      this.#endNode();
    }
    return [
      Uint8Array.of(streamKinds.withCounters),
      lengthBytes(Math.ceil(this.#count / nodeEntries)),
      this.#nodes.written,
      ...stateBytes(state, this.#count, this.#firstId),
      lengthBytes(groups.length),
      ...groups.flat(),
    ];
  }
}

export function rdbStreamBytes({ entries, state, groups }: RdbStream): Uint8Array {
  const writer = new RdbStreamWriter();
  for (const entry of entries) {
    writer.add(entry);
  }
  return concatBytes(
    writer.end(
      state,
      groups.map((group) => groupParts(group, state.added)),
    ),
  );
}
