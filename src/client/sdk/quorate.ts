// The `Quorate` class: the store as a program uses it.

import {
  type CallOptions,
  type Client,
  clientOptionNames,
  connect,
  optionCheck,
  type Balancing,
  type TlsOptions,
  type UserOptions,
} from "../transport/index.ts";
import { type Codec, codecOf, json, text } from "./codecs.ts";
import type { Entry } from "./entry.ts";
import { KeyExistsError, RevisionMismatchError } from "./errors.ts";
import { type KeyRange, Keyspace } from "./keys.ts";
import { grantLease, type Lease, type LeaseOptions } from "./lease.ts";
import { type MemoryOptions, type MemoryResult, type MemoryView, runInMemory } from "./stm.ts";
import {
  checkDeleteOptions,
  type DeleteOptions,
  type DeleteResult,
  Operations,
  type PutOptions,
  putRequest,
  type PutResult,
  When,
} from "./operations.ts";
import { checkReadOptions, EntryRange, type RangeOptions, type ReadOptions } from "./range.ts";
import { callOptionsOf, type Connection, Scope } from "./scope.ts";
import { checkCacheOptions, SharedCache, type SharedCacheOptions } from "./shared-cache.ts";
import type { SchemaInput, SchemaOutput, StandardSchema } from "./standard-schema.ts";
import { TimedPuts } from "./timed-puts.ts";
import { Transaction } from "./transaction.ts";
import { type EventOf, Watch, type WatchOptions } from "./watch.ts";

export interface QuorateOptions<Out = string, In = Out> {
  /** "host:port", with or without "http://"; "https://host:port" for TLS. At least one. */
  readonly endpoints: readonly string[];
  readonly tls?: TlsOptions | undefined;
  readonly auth?: UserOptions | undefined;
  /** A prefix that is added to every key and removed from every result. */
  readonly namespace?: string | undefined;
  /** How values are encoded; text by default. */
  readonly codec?: Codec<Out, In> | undefined;
  /** Time limit of a call, milliseconds; 5,000 by default. */
  readonly callTimeoutMs?: number | undefined;
  /** How long a call waits for a connection to any endpoint, milliseconds; 2,000 by default. */
  readonly dialTimeoutMs?: number | undefined;
  /** "spread" (the default) uses all endpoints in turn. "first" uses one until it fails. */
  readonly balancing?: Balancing | undefined;
  /** See ClientOptions. */
  readonly pingIntervalMs?: number | undefined;
  readonly pingTimeoutMs?: number | undefined;
}

export interface UpdateOptions extends CallOptions, Omit<PutOptions, "previous"> {}

const checkOptions = optionCheck<QuorateOptions>("Quorate", {
  ...clientOptionNames,
  namespace: true,
  codec: true,
});

function connectionOf(options: QuorateOptions<never, never>): Connection {
  const { endpoints, tls, auth, balancing = "spread" } = options;
  const { callTimeoutMs, dialTimeoutMs, pingIntervalMs, pingTimeoutMs } = options;
  const client = connect({
    ...{ endpoints, tls, auth, balancing },
    ...{ callTimeoutMs, dialTimeoutMs, pingIntervalMs, pingTimeoutMs },
  });
  return { client, writes: new TimedPuts(client), leases: new Set() };
}

/**
 * A store, or a namespace of one. Reads return `Out`, writes take `In`. Calls reject with
 * InvalidValueError, or with ClientError, which has a subclass for each error of etcd.
 */
export class Quorate<Out = string, In = Out> implements AsyncDisposable {
  /** Operations for transactions. */
  readonly op: Operations<Out, In>;
  readonly #scope: Scope<Out, In>;
  readonly #owner: boolean;

  /** Connects when first needed. Throws RangeError or TypeError for invalid options. */
  constructor(options: QuorateOptions<Out, In> | Scope<Out, In>) {
    this.#owner = !(options instanceof Scope);
    if (!(options instanceof Scope)) {
      checkOptions(options as QuorateOptions);
    }
    this.#scope =
      options instanceof Scope
        ? options
        : new Scope(
            connectionOf(options as QuorateOptions<never, never>),
            new Keyspace(new Uint8Array(0)).below(options.namespace ?? ""),
            options.codec ?? (text as unknown as Codec<Out, In>),
          );
    this.op = new Operations(this.#scope);
  }

  /**
   * The client on the level of the API's messages, which also has the calls for members, users,
   * backups and compaction.
   */
  get client(): Client {
    return this.#scope.client;
  }

  /**
   * The keys that begin with `prefix`, on the same connection. Closing the result has no effect.
   */
  namespace(prefix: string): Quorate<Out, In> {
    const { connection, space, entries } = this.#scope;
    return new Quorate(new Scope(connection, space.below(prefix), entries.codec));
  }

  /**
   * The same keys with another codec, on the same connection. A schema of zod, valibot or any other
   * library that implements Standard Schema is a codec too (see `schema`).
   */
  withCodec<Schema extends StandardSchema>(
    standard: Schema,
  ): Quorate<SchemaOutput<Schema>, SchemaInput<Schema>>;
  withCodec<Read, Written>(codec: Codec<Read, Written>): Quorate<Read, Written>;
  withCodec(codec: Codec<unknown> | StandardSchema): Quorate<unknown> {
    const { connection, space } = this.#scope;
    return new Quorate(new Scope(connection, space, codecOf(codec)));
  }

  /**
   * Values with a time to live, on the same connection: `cache.set(key, value, { ttl: 60 })`. They
   * are JSON, and their keys begin with "cache/", unless the options say otherwise.
   */
  cache<V = unknown>(options: SharedCacheOptions<V> = {}): SharedCache<V> {
    checkCacheOptions(options as SharedCacheOptions);
    const { prefix = "cache/", ttl, codec = json<V>() } = options;
    return new SharedCache(this.namespace(prefix).withCodec(codec), ttl);
  }

  /** The entry at `key`, or undefined if there is none. */
  async get(key: string, options: ReadOptions = {}): Promise<Entry<Out> | undefined> {
    checkReadOptions(options);
    const { revision = 0, serializable = false } = options;
    const { client, entries, space } = this.#scope;
    const request = { key: space.toWire(key), revision, serializable };
    const { kvs } = await client.range(request, callOptionsOf(options));
    return await entries.decodeSome(kvs[0]);
  }

  async put(
    key: string,
    value: In,
    options: PutOptions & CallOptions = {},
  ): Promise<PutResult<Out>> {
    const request = await putRequest(this.#scope, key, value, options);
    const { header, prevKv } = await this.#scope.connection.writes.put(
      request,
      callOptionsOf(options),
    );
    const previous = await this.#scope.entries.decodeSome(prevKv);
    return { revision: header?.revision ?? 0, previous };
  }

  /**
   * Writes a key that does not exist. Rejects with KeyExistsError, which contains the existing
   * entry.
   */
  async create(
    key: string,
    value: In,
    options: UpdateOptions = {},
  ): Promise<{ readonly revision: number }> {
    const done = await this.txn()
      .if(this.when(key).absent())
      .do(this.op.put(key, value, options))
      .else(this.op.get(key))
      .commit(callOptionsOf(options));
    if (!done.succeeded) {
      throw new KeyExistsError(done.results[0] as Entry<Out>);
    }
    return { revision: done.revision };
  }

  /**
   * Writes a key if its `modRevision` has not changed. Rejects with RevisionMismatchError, which
   * contains the current entry.
   */
  async update(
    key: string,
    value: In,
    modRevision: number,
    options: UpdateOptions = {},
  ): Promise<{ readonly revision: number }> {
    const done = await this.txn()
      .if(this.when(key).modRevision("=", modRevision))
      .do(this.op.put(key, value, options))
      .else(this.op.get(key))
      .commit(callOptionsOf(options));
    if (!done.succeeded) {
      throw new RevisionMismatchError(key, modRevision, done.results[0]);
    }
    return { revision: done.revision };
  }

  /** Deletes a key, or all keys of a range, in any state. */
  async delete(
    range: KeyRange,
    options: DeleteOptions & CallOptions = {},
  ): Promise<DeleteResult<Out>> {
    const { client, entries, space } = this.#scope;
    checkDeleteOptions(options);
    const request = { ...space.deletionToWire(range), prevKv: options.previous ?? false };
    const reply = await client.deleteRange(request, callOptionsOf(options));
    const previous = await entries.decodeAll(reply.prevKvs);
    return { revision: reply.header?.revision ?? 0, deleted: reply.deleted, previous };
  }

  /** Deletes a key if its `modRevision` has not changed. Rejects with RevisionMismatchError. */
  async deleteAt(
    key: string,
    modRevision: number,
    options: CallOptions = {},
  ): Promise<{ readonly revision: number }> {
    const done = await this.txn()
      .if(this.when(key).modRevision("=", modRevision))
      .do(this.op.delete(key))
      .else(this.op.get(key))
      .commit(options);
    if (!done.succeeded) {
      throw new RevisionMismatchError(key, modRevision, done.results[0]);
    }
    return { revision: done.revision };
  }

  /** The entries of a range. Iterate the result, or call `pages`, `keys`, `list` or `first`. */
  range(range: KeyRange, options: RangeOptions = {}): EntryRange<Out, In> {
    return new EntryRange(this.#scope, range, options);
  }

  /** The number of keys in a range. */
  async count(range: KeyRange, options: ReadOptions = {}): Promise<number> {
    checkReadOptions(options);
    const { revision = 0, serializable = false } = options;
    const { client, space } = this.#scope;
    const request = { ...space.rangeToWire(range), revision, serializable, countOnly: true };
    return (await client.range(request, callOptionsOf(options))).count;
  }

  /** A condition on a key or range, for `txn().if(...)`. */
  when(range: KeyRange): When<Out, In> {
    return new When(this.#scope, range);
  }

  /** A transaction: `store.txn().if(...).do(...).else(...).commit()`. */
  txn(): Transaction {
    return new Transaction(this.#scope.connection.writes);
  }

  /**
   * Runs `work` in isolation. It reads at one revision, and its writes take effect together. If
   * anything that it read has changed by then, nothing is written and `work` runs again. So it must
   * have no effects except through the view. Rejects with what `work` throws, with ConflictError,
   * or with ClientError. If that is `uncertain`, the writes may have taken effect, and they are not
   * repeated.
   */
  stm<Result>(
    work: (view: MemoryView<Out, In>) => Promise<Result> | Result,
    options: MemoryOptions = {},
  ): Promise<MemoryResult<Result>> {
    return runInMemory(this.#scope, work, options);
  }

  /** Watches a key or range from now on, or from a revision. The watch begins at once. */
  watch<const Options extends WatchOptions = Record<never, never>>(
    range: KeyRange,
    options?: Options,
  ): Watch<Out, EventOf<Out, Options>> {
    return new Watch(this.#scope as Scope<Out, never>, range, options ?? {});
  }

  /** Grants a lease and renews it until it is revoked or lost, or the store is closed. */
  lease(options: LeaseOptions): Promise<Lease> {
    return grantLease(this.#scope.connection, options);
  }

  /**
   * Ends all calls, watches and renewals. Leases then expire; revoke them before to end them at
   * once. Has no effect on a namespace.
   */
  close(): void {
    if (!this.#owner) {
      return;
    }
    const { connection } = this.#scope;
    for (const lease of [...connection.leases]) {
      lease.abandon();
    }
    connection.client.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}
