// The common part of locks and elections: contenders for one name, of which the oldest holds it.
//
// The keys are those of etcd's package client/v3/concurrency: "<name>/<lease id in hex>". So
// etcd's own tools, its Lock and Election services and its clients in other languages contend in
// the same queue. The create revision of a contender's key is its fencing token: every later
// holder has a larger one. A waiting contender watches only the key before its own, so each
// departure wakes one contender. Keys of nested names, "<name>/other/<lease id>", are passed over.

import { contenderId } from "../../base/index.ts";
import {
  type CallOptions,
  CompactedError,
  findContender,
  onAbort,
  optionCheck,
} from "../transport/index.ts";
import { type Condition, type Lease, type Quorate, text } from "../sdk/index.ts";
import { EventType, type RangeRequest, RangeResponse, type RequestOp } from "../../wire/index.ts";
import { HoldLostError, onHoldLost } from "./hold-lost.ts";
import { anyOf, revokeWithRetry, revokeInBackground, withRetry, wasLeaseLost } from "./retry.ts";

/** A store with any codec. Recipes encode their values themselves. */
export type AnyStore = Quorate<unknown, never>;

export interface ContendOptions {
  /**
   * Seconds after which others take over from a holder that died or cannot reach the store; 10 by
   * default. A holder that is cut off notices this earlier than they do.
   */
  readonly ttlSeconds?: number | undefined;
  /** Stops waiting. */
  readonly signal?: AbortSignal | undefined;
}

/** For all recipes with contenders: locks, elections, barriers. */
export const checkContendOptions = optionCheck<ContendOptions>("a lock or election", {
  ttlSeconds: true,
  signal: true,
});

const ttlSecondsDefault = 10;

/** A contender, whose key exists. It waits or holds. */
export class Contender {
  readonly key: string;
  /** The create revision of the key. */
  readonly token: number;
  readonly lease: Lease;
  readonly #store: Quorate;
  readonly #prefix: string;
  readonly #over = new AbortController();
  /** The revision of the last known value. */
  #modRevision: number;
  #guarding: AsyncDisposable | undefined;

  private constructor(store: Quorate, prefix: string, key: string, token: number, lease: Lease) {
    this.#store = store;
    this.#prefix = prefix;
    this.key = key;
    this.token = token;
    this.#modRevision = token;
    this.lease = lease;
    onAbort(lease.signal, (cause) => this.#end(new HoldLostError(key, "lease", { cause })));
  }

  /** Creates a contender's key. This takes a lease and one write. Rejects with ClientError. */
  static async join(
    anyStore: AnyStore,
    name: string,
    value: string,
    options: ContendOptions,
  ): Promise<Contender> {
    checkContendOptions(options);
    const { ttlSeconds = ttlSecondsDefault, signal } = options;
    const store = anyStore.withCodec(text);
    for (;;) {
      const lease = await withRetry((call) => store.lease({ ttlSeconds, ...call }), signal);
      try {
        return await Contender.#enter(store, name, value, lease, signal);
      } catch (error) {
        const wasLost = wasLeaseLost(lease, error) && signal?.aborted !== true;
        revokeInBackground(lease);
        // The store was away for longer than the TTL: nothing is lost by beginning anew.
        if (!wasLost) {
          throw error;
        }
      }
    }
  }

  /**
   * Joins and waits until no older contender is left. If the store cannot be reached for longer
   * than the TTL, the contender loses its place and joins again at the end. Rejects with the
   * signal's reason, ClientError, or HoldLostError if somebody deleted its key.
   */
  static async win(
    store: AnyStore,
    name: string,
    value: string,
    options: ContendOptions,
  ): Promise<Contender> {
    for (;;) {
      const contender = await Contender.join(store, name, value, options);
      try {
        await contender.untilOldest(options.signal);
        return contender;
      } catch (error) {
        if (!(error instanceof HoldLostError) || error.why !== "lease") {
          throw error;
        }
      }
    }
  }

  static async #enter(
    store: Quorate,
    name: string,
    value: string,
    lease: Lease,
    signal: AbortSignal | undefined,
  ): Promise<Contender> {
    const prefix = `${name}/`;
    const key = `${prefix}${contenderId(lease.id)}`;
    // Nobody else has this lease: a key that is there already is the one of a lost answer.
    const token = await withRetry(
      async (call) => {
        const done = await store
          .txn()
          .if(store.when(key).absent())
          .do(store.op.put(key, value, { lease }))
          .else(store.op.get(key))
          .commit(call);
        return done.succeeded ? done.revision : (done.results[0]?.createRevision ?? 0);
      },
      anyOf(signal, lease.signal),
    );
    return new Contender(store, prefix, key, token, lease);
  }

  /** Whether no older contender is left. Rejects with ClientError. */
  async isOldest(signal?: AbortSignal): Promise<boolean> {
    const either = anyOf(signal, this.#over.signal);
    return (await withRetry((call) => this.#older(call), either)).next === undefined;
  }

  /**
   * Waits until no older contender is left, then watches its own key. If it rejects (with
   * ClientError, HoldLostError or the signal's reason), the contender has left.
   */
  async untilOldest(signal: AbortSignal | undefined): Promise<void> {
    const either = anyOf(signal, this.#over.signal);
    try {
      for (;;) {
        const { next, revision } = await withRetry((call) => this.#older(call), either);
        if (next === undefined) {
          break;
        }
        await this.#untilGone(next, revision, either);
        either.throwIfAborted();
      }
      this.throwIfLost();
      this.#guard();
    } catch (error) {
      // Whoever gives up must not wait for that as well.
      this.leave().catch(() => undefined);
      throw error;
    }
  }

  /** Whether the contender has its place, by the clock at this moment. */
  get held(): boolean {
    return this.lease.alive && !this.#over.signal.aborted;
  }

  /** Aborts when the place is lost or given up. The reason is a HoldLostError. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  throwIfLost(): void {
    if (!this.held) {
      this.#over.signal.throwIfAborted();
      throw new HoldLostError(this.key, "lease");
    }
  }

  /** A condition that holds only while this contender's key exists. */
  condition(): Condition {
    return this.#store.when(this.key).createRevision("=", this.token);
  }

  /**
   * Changes the value if the place is still held. The write requires the previous value, so a
   * delayed request cannot restore an old one. Rejects with HoldLostError or ClientError.
   */
  async setValue(value: string, signal?: AbortSignal): Promise<void> {
    const either = anyOf(signal, this.#over.signal);
    const { key, lease } = this;
    for (;;) {
      const done = await withRetry(
        (call) =>
          this.#store
            .txn()
            .if(this.#store.when(key).modRevision("=", this.#modRevision))
            .do(this.#store.op.put(key, value, { lease }))
            .else(this.#store.op.get(key))
            .commit(call),
        either,
      );
      if (done.succeeded) {
        this.#modRevision = done.revision;
        return;
      }
      const [there] = done.results;
      if (there?.createRevision !== this.token) {
        this.#end(new HoldLostError(key, "deleted"));
        this.throwIfLost();
        return;
      }
      this.#modRevision = there.modRevision;
      if (there.value === value) {
        return;
      }
    }
  }

  /**
   * Gives up the place, so that the next contender gets it at once. Idempotent. It is repeated
   * while members do not answer, for as long as the lease may live. Rejects with ClientError if
   * that did not help.
   */
  async leave(): Promise<void> {
    this.#end(new HoldLostError(this.key, "released"));
    await revokeWithRetry(this.lease);
  }

  #end(reason: HoldLostError): void {
    if (!this.#over.signal.aborted) {
      this.#over.abort(reason);
      void this.#guarding?.[Symbol.asyncDispose]();
    }
  }

  /** The key of the next older contender, as the API encodes it. */
  async #older(
    call: CallOptions,
  ): Promise<{ readonly next: Uint8Array | undefined; readonly revision: number }> {
    const own = await this.condition().compare();
    const { key: prefix } = await this.#store.when({ prefix: this.#prefix }).exists().compare();
    const readWhileHeld = async (value: RangeRequest): Promise<RangeResponse> => {
      const range: RequestOp = { request: { kind: "requestRange", value } };
      const reply = await this.#store.client.txn({ compare: [own], success: [range] }, call);
      if (!reply.succeeded) {
        this.#end(new HoldLostError(this.key, this.lease.alive ? "deleted" : "lease"));
        this.throwIfLost();
      }
      const found = reply.responses[0]?.response;
      const response = found?.kind === "responseRange" ? found.value : {};
      return RangeResponse.create({ ...response, header: reply.header });
    };
    const { contender, header } = await findContender(readWhileHeld, prefix, this.token);
    return { next: contender?.key, revision: header?.revision ?? 0 };
  }

  /**
   * Resolves when the key is deleted, when this cannot be excluded because history was compacted,
   * or when the signal aborts.
   */
  async #untilGone(key: Uint8Array, revision: number, signal: AbortSignal): Promise<void> {
    const { client } = this.#store;
    await using watcher = client.watch({ key, startRevision: revision + 1 }, { signal });
    try {
      for await (const { events } of watcher) {
        if (events.some(({ type }) => type === EventType.DELETE)) {
          return;
        }
      }
    } catch (error) {
      if (!(error instanceof CompactedError)) {
        throw error;
      }
    }
  }

  /** Watches for a deletion of the key until the place is lost or given up. */
  #guard(): void {
    const watch = this.#store.watch(this.key, {
      fromRevision: this.token + 1,
      resync: true,
      signal: this.#over.signal,
    });
    this.#guarding = watch;
    const look = async (): Promise<void> => {
      for await (const event of watch) {
        if (event.kind === "delete" || (event.kind === "resync" && event.entries.length === 0)) {
          this.#end(new HoldLostError(this.key, "deleted"));
          return;
        }
      }
    };
    // A watch that ends for good leaves the lease to tell: that is what holding rests on.
    look().catch(() => undefined);
  }
}

/** A lock or a leadership that was acquired. */
export abstract class Holding {
  protected readonly contender: Contender;

  constructor(contender: Contender) {
    this.contender = contender;
  }

  /** The key in the store. */
  get key(): string {
    return this.contender.key;
  }

  /**
   * The fencing token, which is larger than that of every earlier holder. Pass it to other
   * services.
   */
  get token(): number {
    return this.contender.token;
  }

  /** Whether it is still held, by the clock at this moment. */
  get held(): boolean {
    return this.contender.held;
  }

  /**
   * Aborts when it is lost or released. Pass it to whatever must end with it. The reason is a
   * HoldLostError, whose `released` tells whether this program released it.
   */
  get signal(): AbortSignal {
    return this.contender.signal;
  }

  /**
   * Calls `listener` if it is lost, but not if it is released. Returns a function that removes the
   * listener.
   */
  onLost(listener: (error: HoldLostError) => void): () => void {
    return onHoldLost(this.contender.signal, listener);
  }

  /** Resolves when it is lost or released. Never rejects. */
  get lost(): Promise<HoldLostError> {
    return new Promise((resolve) => {
      onAbort(this.contender.signal, (reason) => resolve(reason as HoldLostError));
    });
  }

  /** Throws HoldLostError if it is no longer held. */
  throwIfLost(): void {
    this.contender.throwIfLost();
  }

  /**
   * A condition for `txn().if(...)` that is true only for the current holder. The store refuses
   * writes with this condition once somebody else holds the lock or leadership.
   */
  condition(): Condition {
    return this.contender.condition();
  }
}
