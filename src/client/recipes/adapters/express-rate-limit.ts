// quorate/express-rate-limit: a store for express-rate-limit, so that all processes count together.
//
//   import { rateLimit } from "express-rate-limit";
//   import { RateLimitStore } from "quorate/express-rate-limit";
//
//   const store = new RateLimitStore({ endpoints: ["127.0.0.1:2379"] });
//   app.use(rateLimit({ windowMs: 60_000, limit: 100, store }));
//
// Guarantees: no hit of any process is lost, and none is counted twice. If the answer to a write is
// lost, the call fails and its hits may have been counted. `passOnStoreError` lets such requests
// pass.
//
// Without a prefix each limiter counts for itself, and with the same limiter of other processes. It
// is known by its `identifier`, `limit` and `windowMs`; several that agree in these, by the order in
// which the process creates them.
//
// Costs: a read and a write for all hits of a client that a process counts at the same time.
//
// Limits: a window ends by the clocks of the processes, which have to agree.

import { json, type Quorate } from "../../sdk/index.ts";
import { type AdapterStore, type StoreOrOptions, storeOf } from "./store-of.ts";

export interface RateLimitStoreOptions {
  /**
   * A prefix for the keys of clients; limiters with the same one count together. By default each
   * limiter has its own below "rate-limit/".
   */
  readonly prefix?: string | undefined;
}

/** What express-rate-limit asks a store for. */
export interface ClientHits {
  readonly totalHits: number;
  readonly resetTime: Date;
}

/** What is stored for a client, as long as its window lasts. */
interface HitWindow {
  readonly hits: number;
  /** Milliseconds since the Unix epoch. */
  readonly endsAtMs: number;
}

/** Hits that wait for the write before them. */
interface Batch {
  hits: number;
  readonly window: Promise<HitWindow>;
}

/** The options of express-rate-limit that tell limiters apart. The last two may be functions. */
export interface LimiterOptions {
  readonly windowMs: number;
  readonly limit?: unknown;
  readonly identifier?: unknown;
}

const windowMsDefault = 60_000;
const prefixDefault = "rate-limit/";

/** The default prefixes that limiters of this process have. */
const prefixesInUse = new Set<string>();

function claimPrefix({ windowMs, limit, identifier }: LimiterOptions): string {
  const name = typeof identifier === "string" ? `${encodeURIComponent(identifier)}-` : "";
  const policy = `${name}${typeof limit === "number" ? limit : "n"}-in-${windowMs}ms`;
  for (let ordinal = 1; ; ordinal++) {
    const prefix = `${prefixDefault}${policy}-${ordinal}/`;
    if (!prefixesInUse.has(prefix)) {
      prefixesInUse.add(prefix);
      return prefix;
    }
  }
}

/** Calls reject with ClientError. */
export class RateLimitStore {
  /** Other processes count the same clients. */
  readonly localKeys = false;
  readonly #adapter: AdapterStore;
  readonly #givenPrefix: string | undefined;
  readonly #writing = new Map<string, Promise<unknown>>();
  readonly #waiting = new Map<string, Batch>();
  #claimedPrefix: string | undefined;
  #windowMs = windowMsDefault;

  constructor(store: StoreOrOptions, options: RateLimitStoreOptions = {}) {
    this.#givenPrefix = options.prefix;
    this.#adapter = storeOf(store);
  }

  /** Called by express-rate-limit with its options. */
  init(options: LimiterOptions): void {
    this.#windowMs = options.windowMs;
    if (this.#givenPrefix === undefined) {
      this.#claimedPrefix ??= claimPrefix(options);
    }
  }

  get prefix(): string {
    return this.#givenPrefix ?? this.#claimedPrefix ?? prefixDefault;
  }

  async get(key: string): Promise<ClientHits | undefined> {
    const window = (await this.#windows.get(key))?.value;
    return window === undefined || window.endsAtMs <= Date.now()
      ? undefined
      : { totalHits: window.hits, resetTime: new Date(window.endsAtMs) };
  }

  /** Each hit gets a number of its own, also those that are written together. */
  async increment(key: string): Promise<ClientHits> {
    const batch = this.#batchOf(key);
    const place = ++batch.hits;
    const { hits, endsAtMs } = await batch.window;
    return { totalHits: hits - batch.hits + place, resetTime: new Date(endsAtMs) };
  }

  async decrement(key: string): Promise<void> {
    await this.#add(key, -1);
  }

  async resetKey(key: string): Promise<void> {
    await this.#windows.delete(key);
  }

  async resetAll(): Promise<void> {
    await this.#windows.delete({ prefix: "" });
  }

  /** Closes the store if it was opened here. The next such limiter continues this one's counts. */
  shutdown(): void {
    if (this.#claimedPrefix !== undefined) {
      prefixesInUse.delete(this.#claimedPrefix);
      this.#claimedPrefix = undefined;
    }
    this.#adapter.close();
  }

  get #windows(): Quorate<HitWindow> {
    return this.#adapter.store.namespace(this.prefix).withCodec(json<HitWindow>());
  }

  /** The hits of a client that the next write will count. */
  #batchOf(key: string): Batch {
    const waiting = this.#waiting.get(key);
    if (waiting !== undefined) {
      return waiting;
    }
    const before = this.#writing.get(key) ?? Promise.resolve();
    const window = before.then(() => {
      this.#waiting.delete(key);
      return this.#add(key, batch.hits);
    });
    const batch: Batch = { hits: 0, window };
    this.#waiting.set(key, batch);
    const written = window
      .then(
        () => undefined,
        () => undefined,
      )
      .then(() => {
        if (this.#writing.get(key) === written) {
          this.#writing.delete(key);
        }
      });
    this.#writing.set(key, written);
    return batch;
  }

  async #add(key: string, change: number): Promise<HitWindow> {
    const { result } = await this.#windows.stm(async (view) => {
      const nowMs = Date.now();
      const found = (await view.get(key))?.value;
      const current =
        found !== undefined && found.endsAtMs > nowMs
          ? found
          : { hits: 0, endsAtMs: nowMs + this.#windowMs };
      const { endsAtMs } = current;
      const window = { hits: Math.max(0, current.hits + change), endsAtMs };
      await view.put(key, window, { ttl: (endsAtMs - nowMs) / 1000 });
      return window;
    });
    return result;
  }
}
