// Topics: messages for every subscriber, with history.
//
//   const topic = new Topic<{ price: number }>(store, "prices", { historyMax: 10_000 });
//   const { offset } = await topic.publish({ price: 3 });
//   for await (const { offset, value } of topic.subscribe({ after: 41 })) { ... }
//
// Guarantees:
// - Messages have the offsets 1, 2, 3, ... in the order in which they were published, the same
//   for all subscribers. A published message exists exactly once, also if an answer was lost.
// - A subscriber gets each message once and in order, also after failures and after a compaction
//   of the store, because messages are keys. Only messages that `historyMax` removed before they
//   were read are missing; `missed` is their number.
// - A subscriber that stores the offset of its last message can continue from there later.
//
// Costs: a publication is one write of the messages and two small keys, repeated if another
// process was faster. Messages that are published during a write go together in the next one, up
// to 50 or half a mebibyte. A subscriber takes one watch, and reads the history in pages. Every
// message within `historyMax` takes space in the store.

import { must } from "../../base/index.ts";
import { CompactedError, optionCheck } from "../transport/index.ts";
import {
  bytes,
  type Codec,
  type Entry,
  json,
  type Listing,
  orInvalid,
  type Quorate,
  text,
} from "../sdk/index.ts";
import type { AnyStore } from "./contender.ts";
import { isDirectlyBelow } from "./nested-names.ts";
import { OnceWriter } from "./once-writer.ts";
import { inTime, withRetry } from "./retry.ts";
import { padNumber } from "./sortable.ts";

export interface TopicOptions<V> {
  /** How messages are encoded; by default JSON without a check (`schema(...)` checks). */
  readonly codec?: Codec<V> | undefined;
  /**
   * How many of the newest messages are kept; all by default. The setting of the publisher applies.
   * Up to 50 messages that were published together are kept until the next publication.
   */
  readonly historyMax?: number | undefined;
}

export interface PublishOptions {
  /** Stops waiting. Messages that are being written may still be published. */
  readonly signal?: AbortSignal | undefined;
}

export interface SubscribeOptions {
  /** Begins after this offset; 0 for the whole history. By default only new messages are given. */
  readonly after?: number | undefined;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
}

const checkOptions = optionCheck<TopicOptions<never>>("Topic", { codec: true, historyMax: true });
const checkSubscribeOptions = optionCheck<SubscribeOptions>("subscribe", {
  after: true,
  signal: true,
});

export interface Message<V> {
  /** The number of the message, from 1 on. */
  readonly offset: number;
  readonly value: V;
  /**
   * The number of messages just before this one that were removed from the history before they
   * could be read.
   */
  readonly missed: number;
}

interface Waiting {
  /** The value as it was when `publish` was called. */
  readonly encoded: Promise<Uint8Array>;
  readonly resolve: (published: { readonly offset: number }) => void;
  readonly reject: (error: unknown) => void;
}

const offsetDigits = 16;
/** The character after the digits. */
const offsetsEnd = ":";
const messagesPerWriteMax = 50;
/** Servers take requests of 1.5 MiB. */
const writeBytesMax = 512 * 1024;
const pageSize = 200;
const lastKey = "last";

/** Calls reject with InvalidValueError, or with ClientError if waiting cannot help. */
export class Topic<V = unknown> implements AsyncDisposable {
  readonly #store: Quorate;
  readonly #codec: Codec<V>;
  readonly #messages: Quorate<V>;
  readonly #encoded: Quorate<Uint8Array>;
  readonly #historyMax: number;
  readonly #writer: OnceWriter;
  readonly #waiting = new Set<Waiting>();
  #isWriting = false;
  /** What is known of the key that holds the last offset. */
  #last: Pick<Entry<string>, "value" | "modRevision"> = { value: "0", modRevision: 0 };

  constructor(store: AnyStore, name: string, options: TopicOptions<V> = {}) {
    checkOptions(options as TopicOptions<never>);
    const { codec = json<V>(), historyMax = Number.POSITIVE_INFINITY } = options;
    const isWhole = Number.isInteger(historyMax) || historyMax === Number.POSITIVE_INFINITY;
    if (!isWhole || historyMax < 1) {
      throw new RangeError(`historyMax must be a whole number of 1 or more (not ${historyMax})`);
    }
    this.#store = store.namespace(`${name}/`).withCodec(text);
    this.#codec = codec;
    this.#messages = this.#store.namespace("messages/").withCodec(codec);
    this.#encoded = this.#messages.withCodec(bytes);
    this.#historyMax = historyMax;
    this.#writer = new OnceWriter(this.#store, "writers/");
  }

  /**
   * Publishes a message and returns its offset. Waits while members do not answer. A ClientError
   * that is `uncertain` means that the message may have been published.
   */
  publish(value: V, { signal }: PublishOptions = {}): Promise<{ readonly offset: number }> {
    let waiting: Waiting | undefined;
    const published = this.#writer.during(
      () =>
        new Promise<{ readonly offset: number }>((resolve, reject) => {
          signal?.throwIfAborted();
          const encoded = this.#encode(value);
          // Heard when its turn comes, which may be never.
          encoded.catch(() => undefined);
          waiting = { encoded, resolve, reject };
          this.#waiting.add(waiting);
          void this.#write();
        }),
    );
    return inTime(published, signal).catch((error: unknown) => {
      if (waiting !== undefined && this.#waiting.delete(waiting)) {
        waiting.reject(error);
      }
      throw error;
    });
  }

  /** The offset of the newest message; 0 if there is none. */
  async lastOffset(options: { readonly signal?: AbortSignal | undefined } = {}): Promise<number> {
    const entry = await withRetry((call) => this.#store.get(lastKey, call), options.signal);
    return Number(entry?.value ?? 0);
  }

  /**
   * Gives the requested part of the history, and then new messages as they are published. Without
   * `after` these are the ones that follow the beginning of the iteration.
   */
  async *subscribe(options: SubscribeOptions = {}): AsyncGenerator<Message<V>, undefined> {
    checkSubscribeOptions(options);
    const { after = 0, signal } = options;
    if (!Number.isSafeInteger(after) || after < 0) {
      throw new RangeError(`after must be a whole number of 0 or more (not ${after})`);
    }
    try {
      let offset = options.after ?? (await this.lastOffset({ signal }));
      for (;;) {
        let revision = 0;
        for await (const page of this.#pages(offset, signal)) {
          revision = page.revision;
          for await (const message of this.#messagesOf(page.entries, offset)) {
            signal?.throwIfAborted();
            offset = message.offset;
            yield message;
          }
        }
        for await (const message of this.#newMessages(offset, revision, signal)) {
          signal?.throwIfAborted();
          offset = message.offset;
          yield message;
        }
        signal?.throwIfAborted();
      }
    } catch (error) {
      if (signal?.aborted !== true) {
        throw error;
      }
    }
  }

  /** Resolves when all requested publications have ended. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#writer[Symbol.asyncDispose]();
  }

  /** The history after an offset, page by page; the last page's revision is the newest. */
  async *#pages(
    after: number,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Listing<Uint8Array>> {
    for (let from = padNumber(after + 1, offsetDigits); ;) {
      const range = { from, to: offsetsEnd };
      const { value } = await withRetry(
        (call) =>
          this.#encoded
            .range(range, { pageSize, ...call })
            .batches()
            .next(),
        signal,
      );
      const page = must(value, "even an empty range has a page");
      yield page;
      const last = page.entries.at(-1);
      if (last === undefined) {
        return;
      }
      // Behind the key, or behind all keys of a nested topic.
      from = last.key.includes("/") ? last.key.replace(/\/.*/s, "0") : `${last.key}\0`;
    }
  }

  /** Messages put after a revision; ends when the store's history does not reach back to it. */
  async *#newMessages(
    after: number,
    revision: number,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Message<V>> {
    const range = { from: "0", to: offsetsEnd };
    await using watch = this.#encoded.watch(range, { fromRevision: revision + 1, signal });
    let offset = after;
    try {
      for await (const { events } of watch.batches()) {
        const puts = events.flatMap((event) => (event.kind === "put" ? [event.entry] : []));
        for await (const message of this.#messagesOf(puts, offset)) {
          offset = message.offset;
          yield message;
        }
      }
    } catch (error) {
      if (!(error instanceof CompactedError)) {
        throw error;
      }
    }
  }

  /** Writes what waits, until nothing does. Never rejects. */
  async #write(): Promise<void> {
    if (this.#isWriting) {
      return;
    }
    this.#isWriting = true;
    while (this.#waiting.size > 0) {
      const batch = await this.#nextBatch();
      if (batch.length === 0) {
        continue;
      }
      try {
        const first = await this.#append(batch.map(({ value }) => value));
        batch.forEach(({ waiting }, index) => waiting.resolve({ offset: first + index }));
      } catch (error) {
        this.#last = { value: "0", modRevision: 0 };
        batch.forEach(({ waiting }) => waiting.reject(error));
      }
    }
    this.#isWriting = false;
  }

  /** As many of those that wait as fit in one write. Those whose codec refuses them are told. */
  async #nextBatch(): Promise<{ readonly waiting: Waiting; readonly value: Uint8Array }[]> {
    const batch: { readonly waiting: Waiting; readonly value: Uint8Array }[] = [];
    let sizeBytes = 0;
    for (const waiting of this.#waiting) {
      const value = await waiting.encoded.catch((error: unknown) => {
        waiting.reject(error);
        return undefined;
      });
      sizeBytes += value?.length ?? 0;
      const isFull = batch.length === messagesPerWriteMax || sizeBytes > writeBytesMax;
      if (isFull && batch.length > 0) {
        break;
      }
      // False when its caller has left meanwhile.
      if (this.#waiting.delete(waiting) && value !== undefined) {
        batch.push({ waiting, value });
      }
    }
    return batch;
  }

  /** Begins at once, so that what becomes of the value afterwards does not matter. */
  async #encode(value: V): Promise<Uint8Array> {
    const { request } = await this.#messages.op.put(lastKey, value).request();
    return request?.kind === "requestPut" ? request.value.value : new Uint8Array(0);
  }

  /** The offset of the first of the messages. */
  async #append(values: readonly Uint8Array[]): Promise<number> {
    for (;;) {
      const before = Number(this.#last.value);
      const after = before + values.length;
      const key = (offset: number): string => padNumber(offset, offsetDigits);
      const operations = [
        this.#store.op.put(lastKey, String(after)),
        ...values.map((value, index) => this.#encoded.op.put(key(before + 1 + index), value)),
        ...this.#trim(before, after, key),
      ];
      const conditions = [this.#store.when(lastKey).modRevision("=", this.#last.modRevision)];
      const result = await this.#writer.commit({ conditions, operations, otherwise: lastKey });
      if (result.done) {
        this.#last = { value: String(after), modRevision: result.revision };
        return before + 1;
      }
      this.#last = result.entry ?? { value: "0", modRevision: 0 };
    }
  }

  /** Deletes what has become too old; nothing that this very write puts. */
  #trim(before: number, after: number, key: (offset: number) => string) {
    const kept = Math.min(after - this.#historyMax, before);
    return kept < 1 ? [] : [this.#messages.op.delete({ from: key(0), to: key(kept + 1) })];
  }

  /** In order, without those that were read before, and those of topics "<name>/messages/...". */
  async *#messagesOf(
    entries: readonly Entry<Uint8Array>[],
    after: number,
  ): AsyncGenerator<Message<V>> {
    let offset = after;
    const own = entries.filter(({ key }) => isDirectlyBelow("", key));
    for (const { key, value } of own.sort((a, b) => Number(a.key) - Number(b.key))) {
      const next = Number(key);
      if (next > offset) {
        const decoded = await orInvalid(key, "read", () => this.#codec.decode(value));
        yield { offset: next, value: decoded, missed: next - offset - 1 };
        offset = next;
      }
    }
  }
}
