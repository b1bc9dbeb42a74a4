// What producers have lately added to a stream under an idempotent id, so that a repeated message
// is added once. Beside the entries (stream-entries.ts) the collection of the stream holds:
//
//   i                                    the state, as varints in the order of `stateFields`
//   j generation(8) m producer message   its stamp(16), and the id(16) of its entry
//   j generation(8) p producer stamp     the message: those of one producer, the oldest first
//   j generation(8) t stamp              the producer: all messages, the oldest first
//
// A producer stands behind its length (varint). A stamp is a time(8) and a rising number(8).
// Expired messages count as absent, and later ones remove them.

import {
  concatBytes,
  emptyBytes,
  readU64,
  readVarints,
  varints,
  writeU64,
} from "../../../base/index.ts";
import type { Collection } from "../collections/collection.ts";
import { readStreamId, type StreamId, streamIdBytes, writeStreamId } from "./stream-ids.ts";

const stateKey = Uint8Array.of(0x69);
const rowTag = 0x6a;
const [byMessage, byProducer, byTime] = [0x6d, 0x70, 0x74];
const stampBytes = 16;
const aboveStamps = Uint8Array.of(0xff);
/** With each new message. More than one, so that a backlog shrinks. */
const removedMax = 4;

export interface ProducerSettings {
  /** For how long a message is remembered. */
  readonly durationSeconds: number;
  /** Of each producer. */
  readonly messagesMax: number;
}

export interface ProducedMessage {
  readonly producer: Uint8Array;
  readonly idempotentId: Uint8Array;
}

interface State extends ProducerSettings {
  /** Rises when all messages are forgotten. */
  readonly generation: number;
  readonly producers: number;
  /** Messages since the stream exists. */
  readonly added: number;
  readonly duplicates: number;
}

export interface ProducerFacts extends State {
  readonly messages: number;
}

const stateFields = [
  "durationSeconds",
  "messagesMax",
  "generation",
  "producers",
  "added",
  "duplicates",
] as const;

const initialState: State = {
  durationSeconds: 100,
  messagesMax: 100,
  generation: 0,
  producers: 0,
  added: 0,
  duplicates: 0,
};

/** For one command. Only a stream that exists may be changed. */
export class StreamProducers {
  readonly #collection: Collection;
  readonly #nowMs: number;
  #state: State;

  constructor(collection: Collection, nowMs: number) {
    this.#collection = collection;
    this.#nowMs = nowMs;
    const stored = collection.get(stateKey);
    this.#state = stored === undefined ? initialState : decodeState(stored);
  }

  /** Undefined for a stream that has never had such messages, nor settings for them. */
  facts(): ProducerFacts | undefined {
    if (this.#state === initialState) {
      return undefined;
    }
    const messages = this.#collection.count(this.#expiredEnd, this.#key(byTime, aboveStamps));
    return { ...this.#state, messages, producers: Math.min(messages, this.#state.producers) };
  }

  /** Forgets all messages if a setting changes. */
  configure(settings: Partial<ProducerSettings>): void {
    const before = this.#state;
    const after = { ...before, ...settings };
    const isChanged = stateFields.some((field) => before[field] !== after[field]);
    if (isChanged) {
      this.#collection.abandon(this.#key(0), this.#key(0xff));
    }
    this.#store(isChanged ? { ...after, generation: before.generation + 1, producers: 0 } : after);
  }

  /** The entry that was added for a message, which then counts as a duplicate. */
  recognize({ producer, idempotentId }: ProducedMessage): StreamId | undefined {
    const record = this.#collection.get(this.#key(byMessage, delimited(producer), idempotentId));
    if (record === undefined || readU64(record, 0) < this.#oldestMs) {
      return undefined;
    }
    const id = readStreamId(record, stampBytes);
    this.#store({ ...this.#state, duplicates: this.#state.duplicates + 1 });
    return id;
  }

  /** A message that was not recognized. */
  remember({ producer: name, idempotentId }: ProducedMessage, id: StreamId): void {
    const collection = this.#collection;
    const producer = delimited(name);
    const key = this.#key(byMessage, producer, idempotentId);
    const expired = collection.get(key);
    if (expired !== undefined) {
      this.#expire(expired.subarray(0, stampBytes));
    }
    for (const row of collection.keys(removedMax, this.#key(byTime), this.#expiredEnd)) {
      this.#expire(row.subarray(-stampBytes));
    }
    const { added, producers, messagesMax } = this.#state;
    const range = this.#rangeOf(producer);
    const count = collection.count(...range);
    if (count === messagesMax) {
      this.#forget(producer, (collection.keyAt(0, ...range) as Uint8Array).subarray(-stampBytes));
    }
    const record = new Uint8Array(stampBytes + streamIdBytes);
    writeU64(record, 0, this.#nowMs);
    writeU64(record, 8, added);
    writeStreamId(record, stampBytes, id);
    const stamp = record.subarray(0, stampBytes);
    collection.set(key, record);
    collection.set(this.#key(byProducer, producer, stamp), idempotentId);
    collection.set(this.#key(byTime, stamp), producer);
    this.#store({ ...this.#state, added: added + 1, producers: producers + (count === 0 ? 1 : 0) });
  }

  #expire(stamp: Uint8Array): void {
    const producer = this.#collection.get(this.#key(byTime, stamp)) as Uint8Array;
    if (this.#collection.count(...this.#rangeOf(producer)) === 1) {
      this.#state = { ...this.#state, producers: this.#state.producers - 1 };
    }
    this.#forget(producer, stamp);
  }

  #forget(producer: Uint8Array, stamp: Uint8Array): void {
    const own = this.#key(byProducer, producer, stamp);
    const idempotentId = this.#collection.get(own) as Uint8Array;
    for (const key of [
      own,
      this.#key(byMessage, producer, idempotentId),
      this.#key(byTime, stamp),
    ]) {
      this.#collection.delete(key);
    }
  }

  /** Messages from before have expired. */
  get #oldestMs(): number {
    return Math.max(0, this.#nowMs - this.#state.durationSeconds * 1_000);
  }

  get #expiredEnd(): Uint8Array {
    const time = new Uint8Array(8);
    writeU64(time, 0, this.#oldestMs);
    return this.#key(byTime, time);
  }

  #rangeOf(producer: Uint8Array): readonly [Uint8Array, Uint8Array] {
    return [this.#key(byProducer, producer), this.#key(byProducer, producer, aboveStamps)];
  }

  #key(index: number, first: Uint8Array = emptyBytes, second: Uint8Array = emptyBytes): Uint8Array {
    const key = new Uint8Array(10 + first.length + second.length);
    key[0] = rowTag;
    writeU64(key, 1, this.#state.generation);
    key[9] = index;
    key.set(first, 10);
    key.set(second, 10 + first.length);
    return key;
  }

  #store(state: State): void {
    this.#state = state;
    this.#collection.set(stateKey, varints(...stateFields.map((field) => state[field])));
  }
}

function delimited(producer: Uint8Array): Uint8Array {
  return concatBytes([varints(producer.length), producer]);
}

function decodeState(record: Uint8Array): State {
  const state = { ...initialState };
  const values = readVarints(record);
  for (const [at, field] of stateFields.entries()) {
    state[field] = values[at] as number;
  }
  return state;
}
