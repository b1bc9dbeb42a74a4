// Service discovery: instances register themselves, and clients follow the list of them.
//
//   await using registration = await register(store, "orders", { address: "10.0.0.7:8080" });
//
//   await using orders = await follow(store, "orders");
//   orders.instances                          // the current list, without a round trip
//   orders.onChange((instances) => ...)
//
// adapters/grpc-resolver.ts lets a grpc-js client dial `quorate:///orders`.
//
// Guarantees:
// - An instance that closes its registration leaves the list at once. One that dies, or cannot
//   reach the store, leaves it at most a second after its TTL.
// - If the store has no leader at that time, it takes as much longer, and one TTL more, because
//   a new leader gives every lease its full time again.
// - While the store cannot be reached, the list stays as it was.
// - The list of "orders" has no instances of "orders/staging".
// - An instance whose lease was lost registers again by itself.
//
// Keys and values are those of etcd's Go package naming/endpoints: "<service>/<id>" with the
// JSON {"Op":0,"Addr":"...","Metadata":...}. So Go clients with etcd's resolver find these
// instances too.
//
// Costs: registering takes a lease and one write. Renewals, every third of the TTL, are not
// writes. Following costs what a cache costs (cache.ts).

import { randomUUID } from "node:crypto";
import { fromUtf8 } from "../../base/index.ts";
import { ClientClosedError, optionCheck } from "../transport/index.ts";
import { type Codec, type Entry, json, type Lease, type Quorate } from "../sdk/index.ts";
import { Cache, type CacheOptions, type Freshness } from "./cache.ts";
import type { AnyStore } from "./contender.ts";
import { isDirectlyBelow } from "./nested-names.ts";
import {
  anyOf,
  revokeWithRetry,
  revokeInBackground,
  pause,
  withRetry,
  wasLeaseLost,
} from "./retry.ts";

/** One instance of a service. */
export interface Instance<M = unknown> {
  readonly id: string;
  /** "host:port". */
  readonly address: string;
  /** Data that the instance publishes about itself. */
  readonly metadata: M | undefined;
}

export interface RegisterOptions<M = unknown> {
  /** "host:port" at which others can reach the instance. */
  readonly address: string;
  /**
   * Any text without "/"; random by default. A new registration replaces an earlier one with the
   * same id.
   */
  readonly id?: string | undefined;
  /** Any JSON value. */
  readonly metadata?: M | undefined;
  /** Seconds after which a dead instance leaves the list; 5 by default. */
  readonly ttlSeconds?: number | undefined;
  /** Stops waiting. Later it ends the registration. */
  readonly signal?: AbortSignal | undefined;
}

const checkOptions = optionCheck<RegisterOptions>("register", {
  address: true,
  id: true,
  metadata: true,
  ttlSeconds: true,
  signal: true,
});

/** A value as etcd's endpoints manager in Go writes it. */
interface Stored {
  readonly Op: number;
  readonly Addr: string;
  readonly Metadata: unknown;
}

const ttlSecondsDefault = 5;
const retryPauseMs = 200;

const stored: Codec<Stored> = json<Stored>();

/**
 * The codec of followers. An instance that was written by hand and cannot be read must not end the
 * whole list.
 */
const followed: Codec<Stored | undefined, Stored> = {
  encode: stored.encode,
  decode: (bytes) => {
    const value = parsed(fromUtf8(bytes)) as Partial<Stored> | null;
    return typeof value?.Addr === "string" ? (value as Stored) : undefined;
  },
};

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

/** An instance that is registered until it is closed. `await using` closes it. */
export class Registration<M = unknown> implements AsyncDisposable {
  readonly service: string;
  readonly id: string;
  readonly #store: Quorate<Stored>;
  readonly #ttlSeconds: number;
  readonly #stop = new AbortController();
  #value: Stored;
  #lease: Lease | undefined;
  #keeping: Promise<void> = Promise.resolve();

  private constructor(store: AnyStore, service: string, options: RegisterOptions<M>) {
    checkOptions(options);
    const { address, metadata, id = randomUUID(), ttlSeconds = ttlSecondsDefault } = options;
    if (id === "" || id.includes("/")) {
      throw new RangeError(`an instance's id is text without "/" (not ${JSON.stringify(id)})`);
    }
    this.#store = store.withCodec(stored);
    this.service = service;
    this.id = id;
    this.#ttlSeconds = ttlSeconds;
    this.#value = valueOf(address, metadata);
  }

  /** Made by `register`. */
  static async open<M>(
    store: AnyStore,
    service: string,
    options: RegisterOptions<M>,
  ): Promise<Registration<M>> {
    const registration = new Registration<M>(store, service, options);
    const { signal } = options;
    const either = anyOf(signal, registration.#stop.signal);
    registration.#lease = await registration.#enter(either);
    // A signal may live longer than many registrations: it lets go of one that is closed.
    const over = registration.#stop.signal;
    signal?.addEventListener("abort", () => void registration.close(), { signal: over });
    registration.#keeping = registration.#keep();
    return registration;
  }

  /** Whether the instance is on the list, as far as this process can know. */
  get listed(): boolean {
    return this.#lease?.alive === true;
  }

  /**
   * Changes the published data. Calls are executed one after the other. Rejects with ClientError.
   */
  async update(metadata: M | undefined): Promise<void> {
    this.#value = valueOf(this.#value.Addr, metadata);
    await this.#publish();
  }

  async #publish(): Promise<void> {
    const value = this.#value;
    const lease = this.#lease;
    // When the lease is lost it registers anew, with the new value.
    while (lease?.alive === true && this.#value === value) {
      const either = anyOf(lease.signal, this.#stop.signal);
      const there = await withRetry((call) => this.#store.get(this.#key, call), either);
      if (there?.leaseId !== lease.id) {
        return;
      }
      const done = await withRetry(
        (call) =>
          this.#store
            .txn()
            .if(this.#store.when(this.#key).modRevision("=", there.modRevision))
            .do(this.#store.op.put(this.#key, value, { lease }))
            .commit(call),
        either,
      );
      if (done.succeeded) {
        return;
      }
    }
  }

  /**
   * Removes the instance from the list at once. Idempotent. If the store cannot be reached, the
   * instance leaves the list after its TTL.
   */
  async close(): Promise<void> {
    this.#stop.abort();
    if (this.#lease !== undefined) {
      await revokeWithRetry(this.#lease).catch(() => undefined);
    }
    await this.#keeping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #key(): string {
    return `${this.service}/${this.id}`;
  }

  async #enter(signal: AbortSignal): Promise<Lease> {
    const ttlSeconds = this.#ttlSeconds;
    for (;;) {
      const lease = await withRetry((call) => this.#store.lease({ ttlSeconds, ...call }), signal);
      try {
        const both = anyOf(signal, lease.signal);
        // A second time, or late, it does nothing: what it says of itself may have changed by then.
        await withRetry(
          (call) =>
            this.#store
              .txn()
              .if(this.#store.when(this.#key).lease("!=", lease))
              .do(this.#store.op.put(this.#key, this.#value, { lease }))
              .commit(call),
          both,
        );
        return lease;
      } catch (error) {
        const wasLost = wasLeaseLost(lease, error) && !signal.aborted;
        revokeInBackground(lease);
        if (!wasLost) {
          throw error;
        }
      }
    }
  }

  /** Registers again whenever the lease is lost, until the store is closed. Never rejects. */
  async #keep(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#lease?.lost;
      while (!signal.aborted && this.#lease?.alive !== true) {
        try {
          const value = this.#value;
          this.#lease = await this.#enter(signal);
          if (this.#value !== value) {
            await this.#publish();
          }
        } catch (error) {
          if (error instanceof ClientClosedError) {
            return;
          }
          await pause(retryPauseMs, signal);
        }
      }
    }
    await this.#lease?.[Symbol.asyncDispose]();
  }
}

function valueOf(address: string, metadata: unknown): Stored {
  return { Op: 0, Addr: address, Metadata: metadata ?? null };
}

/**
 * Registers an instance and keeps it registered. Waits while the store cannot be reached. Rejects
 * with the signal's reason or ClientError.
 */
export function register<M = unknown>(
  store: AnyStore,
  service: string,
  options: RegisterOptions<M>,
): Promise<Registration<M>> {
  return Registration.open(store, service, options);
}

/** The current instances of a service. `await using` ends the updates. */
export class Instances<M = unknown> implements AsyncDisposable {
  readonly service: string;
  readonly #cache: Cache<Stored | undefined>;

  /** Made by `follow`. */
  constructor(service: string, cache: Cache<Stored | undefined>) {
    this.service = service;
    this.#cache = cache;
    warnOfUnreadable(this.#own(cache.entries()));
    cache.onChange((changes) => warnOfUnreadable(this.#own(changes).map(({ entry }) => entry)));
  }

  /** The instances ordered by id, without a round trip. */
  get instances(): readonly Instance<M>[] {
    const prefix = `${this.service}/`;
    const instances: Instance<M>[] = [];
    for (const { key, value } of this.#own(this.#cache.entries())) {
      if (value !== undefined) {
        const metadata = (value.Metadata ?? undefined) as M | undefined;
        instances.push({ id: key.slice(prefix.length), address: value.Addr, metadata });
      }
    }
    return instances;
  }

  /** See Cache.freshness. */
  get freshness(): Freshness {
    return this.#cache.freshness;
  }

  /** The error that ended the updates for good, or undefined. */
  get failure(): Error | undefined {
    return this.#cache.failure;
  }

  /**
   * Calls `listener` with the whole list after each change. Returns a function that removes the
   * listener.
   */
  onChange(listener: (instances: readonly Instance<M>[]) => void): () => void {
    return this.#cache.onChange((changes) => {
      if (this.#own(changes).length > 0) {
        listener(this.instances);
      }
    });
  }

  close(): void {
    this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #own<T extends { readonly key: string }>(all: Iterable<T>): T[] {
    return [...all].filter(({ key }) => isDirectlyBelow(`${this.service}/`, key));
  }
}

function warnOfUnreadable(entries: Iterable<Entry<Stored | undefined> | undefined>): void {
  for (const entry of entries) {
    if (entry !== undefined && entry.value === undefined) {
      process.emitWarning(`the instance at "${entry.key}" is left out: it is no JSON with an Addr`);
    }
  }
}

/**
 * Follows the instances of a service. Waits while the store cannot be reached. Rejects with the
 * signal's reason or ClientError.
 */
export async function follow<M = unknown>(
  store: AnyStore,
  service: string,
  options: CacheOptions = {},
): Promise<Instances<M>> {
  const entries = store.withCodec(followed);
  return new Instances<M>(service, await Cache.open(entries, { prefix: `${service}/` }, options));
}
