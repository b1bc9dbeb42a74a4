// quorate/keyv: a storage adapter for Keyv 5 and 6.
//
//   import { Keyv } from "keyv";
//   import { KeyvQuorate } from "quorate/keyv";
//
//   const keyv = new Keyv({ store: new KeyvQuorate({ endpoints: ["127.0.0.1:2379"] }) });
//   await keyv.set("page", "text", 60_000);   // milliseconds, as everywhere in Keyv
//
// Keyv itself knows when a value is over and returns it no longer. The store removes it within a
// second or a thousandth of its time. Give each Keyv an adapter of its own: the adapter is told the
// namespace of one.

import { EventEmitter } from "node:events";
import { type Quorate, type SharedCache, text } from "../../sdk/index.ts";
import { type AdapterStore, type StoreOrOptions, storeOf } from "./store-of.ts";

export interface KeyvQuorateOptions {
  /** A prefix for all keys; "keyv/" by default. */
  readonly prefix?: string | undefined;
}

/** A value as Keyv has encoded it. */
interface KeyvEntry {
  readonly key: string;
  readonly value: string;
  /** Milliseconds. */
  readonly ttl?: number | undefined;
}

const secondsOf = (ttlMs: number | undefined): number | undefined =>
  ttlMs === undefined ? undefined : ttlMs / 1000;

/** Calls reject with ClientError. Keyv emits it as "error", and takes a failed read for a miss. */
export class KeyvQuorate extends EventEmitter {
  /** Keyv 5 iterates only over stores whose dialect it knows. */
  readonly opts: Record<string, unknown> = { dialect: "etcd", url: "" };
  /** Set by Keyv 5, whose keys then begin with it. Keyv 6 looks whether the property exists. */
  declare namespace?: string | undefined;
  readonly #adapter: AdapterStore;
  readonly #keys: Quorate;
  readonly #cache: SharedCache<string>;

  constructor(store: StoreOrOptions, options: KeyvQuorateOptions = {}) {
    super();
    const { prefix = "keyv/" } = options;
    this.#adapter = storeOf(store);
    this.#keys = this.#adapter.store.namespace(prefix).withCodec(text);
    this.#cache = this.#adapter.store.cache({ prefix, codec: text });
  }

  async get(key: string): Promise<string | undefined> {
    try {
      return await this.#cache.get(key);
    } catch (error) {
      // Keyv 5 says nothing of reads that fail, and Keyv 6 would tell of them twice.
      if ("namespace" in this && this.listenerCount("error") > 0) {
        this.emit("error", error);
      }
      throw error;
    }
  }

  getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    return this.#cache.getMany(keys);
  }

  async set(key: string, value: string, ttl?: number): Promise<boolean> {
    await (ttl !== undefined && ttl < 0
      ? this.#cache.delete(key)
      : this.#cache.set(key, value, { ttl: secondsOf(ttl) }));
    return true;
  }

  async setMany(entries: readonly KeyvEntry[]): Promise<boolean[]> {
    return await Promise.all(entries.map(({ key, value, ttl }) => this.set(key, value, ttl)));
  }

  delete(key: string): Promise<boolean> {
    return this.#cache.delete(key);
  }

  /** Deletes all keys of the namespace, if there is one. */
  async clear(): Promise<void> {
    await this.#keys.delete({ prefix: prefixOf(this.namespace) });
  }

  async *iterator(namespace?: string): AsyncGenerator<[key: string, value: string], void> {
    for await (const { key, value } of this.#keys.range({ prefix: prefixOf(namespace) })) {
      yield [key, value];
    }
  }

  disconnect(): Promise<void> {
    this.#adapter.close();
    return Promise.resolve();
  }
}

/** Keyv 5 writes "namespace:key" and Keyv 6 "namespace::key". */
function prefixOf(namespace: string | undefined): string {
  return namespace === undefined || namespace === "" ? "" : `${namespace}:`;
}
