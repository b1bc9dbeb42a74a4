// Values with a time to live, shared by all processes that use the store.
//
//   const cache = store.cache();
//   await cache.set("user:42", { name: "Ada" }, { ttl: 60 });   // seconds
//   await cache.get("user:42");                                 // undefined when its time is over
//
// Guarantees:
// - What one process has set, every other one gets from then on: reads are linearizable.
// - A value never ends before its time, and at most a second or a thousandth of it later.
//
// Costs: a call for each value that is read or written. Values that end at nearly the same time
// share a lease on the servers, so a million of them need no more memory there than a thousand.

import { must } from "../../base/index.ts";
import {
  abortedBy,
  type CallOptions,
  callOptionNames,
  optionCheck,
  orAborted,
  takeManyListeners,
} from "../transport/index.ts";
import type { Codec } from "./codecs.ts";
import type { Entry } from "./entry.ts";
import type { KeyRange } from "./keys.ts";
import type { DeleteResult, Operation, Operations, PutOptions, When } from "./operations.ts";
import type { ReadOptions } from "./range.ts";
import type { Transaction } from "./transaction.ts";

export interface SharedCacheOptions<V = unknown> {
  /** A prefix for the keys of the cache; "cache/" by default. */
  readonly prefix?: string | undefined;
  /** The time to live of values that are set without one, seconds. By default they stay. */
  readonly ttl?: number | undefined;
  /** How values are encoded; by default JSON without a check (`schema(...)` checks). */
  readonly codec?: Codec<V> | undefined;
}

export interface SetOptions extends CallOptions {
  /** Seconds, rounded up to whole ones. */
  readonly ttl?: number | undefined;
}

/** What a cache needs of its store. */
interface CacheStore<V> {
  readonly op: Operations<V, V>;
  get(key: string, options: ReadOptions): Promise<Entry<V> | undefined>;
  count(range: KeyRange, options: ReadOptions): Promise<number>;
  put(key: string, value: V, options: PutOptions & CallOptions): Promise<unknown>;
  delete(range: KeyRange, options: CallOptions): Promise<DeleteResult<V>>;
  when(range: KeyRange): When<V, V>;
  txn(): Transaction;
}

export const checkCacheOptions = optionCheck<SharedCacheOptions>("cache", {
  prefix: true,
  ttl: true,
  codec: true,
});

const checkSetOptions = optionCheck<SetOptions>("set", { ...callOptionNames, ttl: true });

/** Values that are read or written together. etcd's servers accept 128 operations by default. */
const keysPerCallMax = 100;

/** All calls reject with ClientError, or with InvalidValueError if the codec refuses a value. */
export class SharedCache<V = unknown> {
  readonly #store: CacheStore<V>;
  readonly #ttl: number | undefined;
  readonly #loading = new Map<string, Promise<V>>();

  /** Made by `Quorate.cache`. `store` has the keys and the codec of the cache. */
  constructor(store: CacheStore<V>, ttl: number | undefined) {
    this.#store = store;
    this.#ttl = ttl;
  }

  /** The value, or undefined if there is none or its time is over. */
  async get(key: string, options: ReadOptions = {}): Promise<V | undefined> {
    return (await this.#store.get(key, options))?.value;
  }

  /** The values of several keys, each in its place. */
  async getMany(keys: readonly string[], options: CallOptions = {}): Promise<(V | undefined)[]> {
    const values: (V | undefined)[] = [];
    for (const some of inParts(keys)) {
      const reads: Operation<Entry<V> | undefined>[] = some.map((key) => this.#store.op.get(key));
      const { results } = await this.#store
        .txn()
        .do(...reads)
        .commit(options);
      values.push(...results.map((entry) => entry?.value));
    }
    return values;
  }

  async has(key: string, options: ReadOptions = {}): Promise<boolean> {
    return (await this.#store.count(key, options)) > 0;
  }

  /** Sets a value, and its time to live anew. */
  async set(key: string, value: V, options: SetOptions = {}): Promise<void> {
    checkSetOptions(options);
    const { ttl = this.#ttl, timeoutMs, signal } = options;
    await this.#store.put(key, value, { ttl, timeoutMs, signal });
  }

  /** Sets several values. If it fails, some of them may have been set. */
  async setMany(
    entries: Iterable<readonly [key: string, value: V]>,
    options: SetOptions = {},
  ): Promise<void> {
    for (const some of inParts([...entries])) {
      await Promise.all(some.map(([key, value]) => this.set(key, value, options)));
    }
  }

  /**
   * The value, or what `load` gives, which is set then unless somebody has set the key meanwhile.
   * While `load` runs, calls of this process for the same key wait for it. A signal ends the wait
   * of its caller, and not the load.
   */
  async getOrSet(key: string, load: () => Promise<V> | V, options: SetOptions = {}): Promise<V> {
    const { signal, ...shared } = options;
    if (signal?.aborted === true) {
      throw abortedBy(signal);
    }
    if (signal !== undefined) {
      takeManyListeners(signal);
    }
    const loading =
      this.#loading.get(key) ??
      this.#load(key, load, shared).finally(() => this.#loading.delete(key));
    this.#loading.set(key, loading);
    return await orAborted(loading, signal, abortedBy);
  }

  /** False if there was none. */
  async delete(key: string, options: CallOptions = {}): Promise<boolean> {
    return (await this.#store.delete(key, options)).deleted > 0;
  }

  /** Deletes everything in this cache. */
  async clear(options: CallOptions = {}): Promise<void> {
    await this.#store.delete({ prefix: "" }, options);
  }

  async #load(key: string, load: () => Promise<V> | V, options: SetOptions): Promise<V> {
    const found = await this.get(key, { timeoutMs: options.timeoutMs });
    if (found !== undefined) {
      return found;
    }
    const value = await load();
    checkSetOptions(options);
    const { ttl = this.#ttl, timeoutMs } = options;
    const store = this.#store;
    const done = await store
      .txn()
      .if(store.when(key).absent())
      .do(store.op.put(key, value, { ttl }))
      .else(store.op.get(key))
      .commit({ timeoutMs });
    return done.succeeded ? value : must(done.results[0]).value;
  }
}

function* inParts<T>(all: readonly T[]): Generator<readonly T[], void> {
  for (let from = 0; from < all.length; from += keysPerCallMax) {
    yield all.slice(from, from + keysPerCallMax);
  }
}
