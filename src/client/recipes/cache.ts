// A local copy of a range, kept up to date by a watch. Reading it needs no round trip.
//
//   await using cache = await Cache.open(store, { prefix: "config/" });
//   cache.get("config/a")?.value
//   cache.freshness.ageMs                     // the copy was certainly current this long ago
//   await cache.reached(revision)             // after a write of one's own, for example
//
// Guarantees:
// - The copy is always the whole range at one revision. The revision grows as the store's does, and
//   a transaction appears as a whole.
// - `ageMs` ago, a linearizable read would have returned exactly this copy.
// - While the store cannot be reached, the copy stays and `ageMs` grows.
// - No change is missed. If history was compacted meanwhile, the range is read again and
//   listeners get the differences.
// - If a check finds the store at an earlier revision, as after a restore, the copy goes back too.
//
// Costs: one read and one watch for the range, a read of one entry every `checkIntervalMs`, and
// memory for all entries.

import {
  ClientClosedError,
  elapsedMs,
  type Moment,
  momentNow,
  optionCheck,
} from "../transport/index.ts";
import type { Entry, KeyRange, Quorate, ResyncEvent, Watch } from "../sdk/index.ts";
import { pause } from "./retry.ts";
import { notifyAll } from "./notify.ts";

export interface CacheOptions {
  /** How often the cache checks whether its copy is current, milliseconds; 1,000 by default. */
  readonly checkIntervalMs?: number | undefined;
  /** Stops waiting for the first copy. Later it closes the cache. */
  readonly signal?: AbortSignal | undefined;
}

export interface Freshness {
  /** The revision of the copy. */
  readonly revision: number;
  /** The copy was certainly current this many milliseconds ago; Infinity until that is known. */
  readonly ageMs: number;
}

/** The change of one key. */
export interface CacheChange<V> {
  readonly key: string;
  /** The new entry, or undefined if the key was deleted. */
  readonly entry: Entry<V> | undefined;
  readonly before: Entry<V> | undefined;
}

/**
 * Gets changes that took effect together, at least one. Errors that it throws become process
 * warnings.
 */
export type CacheListener<V> = (changes: readonly CacheChange<V>[], revision: number) => void;

const checkOptions = optionCheck<CacheOptions>("Cache.open", {
  checkIntervalMs: true,
  signal: true,
});

const checkIntervalMsDefault = 1_000;
const probeTimeoutMs = 2_000;

export class Cache<V> implements AsyncDisposable {
  readonly #store: Quorate<V, never>;
  readonly #range: KeyRange;
  readonly #checkIntervalMs: number;
  readonly #stop = new AbortController();
  readonly #entries = new Map<string, Entry<V>>();
  readonly #listeners = new Set<CacheListener<V>>();
  readonly #waiters = new Set<() => void>();
  #sorted: readonly string[] | undefined;
  #revision = 0;
  /** The newest check whose revision the copy has not reached yet. */
  #probed: { readonly askedAt: Moment; readonly revision: number } | undefined;
  #heardAt: Moment | undefined;
  #failure: Error | undefined;
  #watch: Pick<Watch<V>, "close" | "requestProgress"> | undefined;
  /** The revisions of the copy mean nothing in the store any more. */
  #isSetBack = false;

  private constructor(store: Quorate<V, never>, range: KeyRange, options: CacheOptions) {
    checkOptions(options);
    this.#store = store;
    this.#range = range;
    this.#checkIntervalMs = options.checkIntervalMs ?? checkIntervalMsDefault;
  }

  /**
   * Reads the range and follows its changes. Waits while the store cannot be reached. Rejects with
   * the signal's reason, InvalidValueError, or ClientError if waiting cannot help.
   */
  static async open<V, In>(
    store: Quorate<V, In>,
    range: KeyRange,
    options: CacheOptions = {},
  ): Promise<Cache<V>> {
    const cache = new Cache<V>(store as Quorate<V, never>, range, options);
    // A signal may live longer than many caches: it lets go of one that is closed.
    options.signal?.addEventListener("abort", () => cache.close(), { signal: cache.#stop.signal });
    void cache.#follow();
    try {
      await cache.reached(1, options.signal);
    } catch (error) {
      cache.close();
      throw error;
    }
    return cache;
  }

  get(key: string): Entry<V> | undefined {
    return this.#entries.get(key);
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  get size(): number {
    return this.#entries.size;
  }

  /** All entries in the order of their keys. */
  *entries(): Generator<Entry<V>, undefined> {
    this.#sorted ??= [...this.#entries.keys()].sort();
    for (const key of this.#sorted) {
      yield this.#entries.get(key) as Entry<V>;
    }
  }

  /** The revision of the copy. */
  get revision(): number {
    return this.#revision;
  }

  get freshness(): Freshness {
    const heardAt = this.#heardAt;
    const ageMs = heardAt === undefined ? Number.POSITIVE_INFINITY : elapsedMs(heardAt);
    return { revision: this.#revision, ageMs };
  }

  /** The error that ended the updates for good, or undefined. The copy stays as it is. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /**
   * Calls `listener` after each change of the copy. Returns a function that removes the listener.
   */
  onChange(listener: CacheListener<V>): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Resolves when the copy has reached `revision`, for example that of a write of this program.
   * Rejects with the signal's reason, or with the error that ended the updates.
   */
  async reached(revision: number, signal?: AbortSignal): Promise<void> {
    while (this.#revision < revision) {
      signal?.throwIfAborted();
      if (this.#failure !== undefined) {
        throw this.#failure;
      }
      if (this.#stop.signal.aborted) {
        throw new Error("the cache is closed");
      }
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#waiters.delete(wake);
          signal?.removeEventListener("abort", wake);
          resolve();
        };
        this.#waiters.add(wake);
        signal?.addEventListener("abort", wake, { once: true });
      });
    }
  }

  /** Ends the updates. The copy can still be read, and its age grows. Idempotent. */
  close(): void {
    this.#stop.abort();
    this.#wake();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  /** Watches the range until the cache is closed. Never rejects. */
  async #follow(): Promise<void> {
    const asking = this.#probe();
    try {
      while (!this.#stop.signal.aborted) {
        await this.#copy();
      }
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
      // Before the first copy it is `open` that fails. Who closes the store wants no more of it.
      if (this.#revision > 0 && !(error instanceof ClientClosedError)) {
        const range = JSON.stringify(this.#range);
        process.emitWarning(`a cache of ${range} follows the store no longer: ${String(error)}`);
      }
    }
    this.#stop.abort();
    await asking;
    this.#wake();
  }

  /** Reads the range and follows it, until the watch is closed. */
  async #copy(): Promise<void> {
    const { signal } = this.#stop;
    const watch = this.#store.watch(this.#range, {
      initial: true,
      resync: true,
      progress: true,
      signal,
    });
    this.#watch = watch;
    for await (const { events, revision } of watch.batches()) {
      const changes: CacheChange<V>[] = [];
      for (const event of events) {
        if (event.kind === "resync") {
          this.#replace(event, changes);
        } else if (event.kind === "put") {
          this.#set(event.key, event.entry, changes);
        } else if (event.kind === "delete") {
          this.#set(event.key, undefined, changes);
        }
      }
      this.#advance(revision, changes);
    }
  }

  /**
   * Asks repeatedly for the newest revision by a linearizable read. Once the copy has reached it,
   * the copy was current when the question was sent. The watch alone cannot tell this: members do
   * not report progress while nothing has changed, and a member that is cut off reports only what
   * it knows.
   */
  async #probe(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const askedAt = momentNow();
      const known = this.#revision;
      const newest = this.#isSetBack ? undefined : await this.#newestRevision();
      if (newest !== undefined && newest < known) {
        this.#isSetBack = true;
        this.#probed = undefined;
        this.#watch?.close();
      } else if (newest !== undefined) {
        this.#probed = { askedAt, revision: newest };
        this.#judgeProbe();
        if (this.#probed !== undefined) {
          this.#watch?.requestProgress();
        }
      }
      await pause(this.#checkIntervalMs, signal);
    }
  }

  async #newestRevision(): Promise<number | undefined> {
    const { signal } = this.#stop;
    const options = { limit: 1, pageSize: 1, timeoutMs: probeTimeoutMs, signal };
    try {
      for await (const { revision } of this.#store.range(this.#range, options).pages()) {
        return revision;
      }
    } catch {
      // The store is away: the copy gets older.
    }
    return undefined;
  }

  #judgeProbe(): void {
    if (this.#probed !== undefined && this.#probed.revision <= this.#revision) {
      this.#heardAt = this.#probed.askedAt;
      this.#probed = undefined;
    }
  }

  #replace({ entries, revision }: ResyncEvent<V>, changes: CacheChange<V>[]): void {
    const there = new Set(entries.map(({ key }) => key));
    for (const key of this.#entries.keys()) {
      if (!there.has(key)) {
        this.#set(key, undefined, changes);
      }
    }
    for (const entry of entries) {
      if (this.#isSetBack || this.#entries.get(entry.key)?.modRevision !== entry.modRevision) {
        this.#set(entry.key, entry, changes);
      }
    }
    this.#isSetBack = false;
    this.#revision = revision;
  }

  #set(key: string, entry: Entry<V> | undefined, changes: CacheChange<V>[]): void {
    const before = this.#entries.get(key);
    if (entry === undefined) {
      this.#entries.delete(key);
    } else {
      this.#entries.set(key, entry);
    }
    if ((before === undefined) !== (entry === undefined)) {
      this.#sorted = undefined;
    }
    changes.push({ key, entry, before });
  }

  #advance(revision: number, changes: readonly CacheChange<V>[]): void {
    this.#revision = Math.max(this.#revision, revision);
    this.#judgeProbe();
    if (changes.length > 0) {
      notifyAll(this.#listeners, changes, this.#revision);
    }
    this.#wake();
  }

  #wake(): void {
    for (const wake of [...this.#waiters]) {
      wake();
    }
  }
}
