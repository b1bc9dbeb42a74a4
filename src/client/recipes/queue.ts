// Queues: work for any number of workers, each item for one of them.
//
//   const queue = new Queue<{ order: number }>(store, "orders");
//   await queue.push({ order: 7 });
//   await using item = await queue.take();       // waits for an item
//   await handle(item.value);
//   await item.done();                           // without this, the item goes back to the queue
//
// Guarantees:
// - A pushed item is handed out until a worker calls `done`. No item is pushed twice, also if an
//   answer was lost.
// - Items are handed out in the order in which they were pushed. Items that are pushed at the same
//   time may be in any order. A smaller `priority` number goes first.
// - One worker at a time has an item. If the worker dies or is cut off, another one gets the
//   item after the TTL. So an item may be worked on more than once; `done` rejects for the
//   worker that was too late. Writes tied to `item.condition()` take effect only while the item
//   is held.
//
// Costs: pushing is one read and one write. Taking is a lease, one read and one write. `done` is
// one write, and the lease is revoked. The workers of one Queue object wait with one watch, and
// each new item wakes one worker of every object. The read covers the keys of the items in work
// and a few more. One Queue object pushes its items one after another.

import { randomBytes } from "node:crypto";
import { must, Semaphore } from "../../base/index.ts";
import {
  type CallOptions,
  CompactedError,
  onAbort,
  optionCheck,
  requestPermit,
  TooManyOpsError,
} from "../transport/index.ts";
import {
  type Codec,
  type Condition,
  type Entry,
  InvalidValueError,
  json,
  type Lease,
  type Operation,
  type Quorate,
  text,
} from "../sdk/index.ts";
import type { AnyStore } from "./contender.ts";
import { HoldLostError, onHoldLost } from "./hold-lost.ts";
import { OnceWriter } from "./once-writer.ts";
import {
  anyOf,
  revokeWithRetry,
  revokeInBackground,
  inTime,
  withRetry,
  wasLeaseLost,
} from "./retry.ts";
import {
  countItems,
  findFreeItems,
  type FreeItems,
  idOf,
  isClaimKey,
  isItemKey,
  spareItems,
} from "./queue-keys.ts";
import { padNumber } from "./sortable.ts";
import { untilEvent } from "./until-event.ts";

export interface QueueOptions<V> {
  /** How items are encoded; by default JSON without a check (`schema(...)` checks). */
  readonly codec?: Codec<V> | undefined;
  /** Seconds after which a worker that died loses its item; 10 by default. */
  readonly ttlSeconds?: number | undefined;
}

export interface PushOptions {
  /** 0 to 65,535; a smaller number goes first. 100 by default. */
  readonly priority?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface TakeOptions {
  /** Stops waiting. */
  readonly signal?: AbortSignal | undefined;
}

const checkOptions = optionCheck<QueueOptions<never>>("Queue", { codec: true, ttlSeconds: true });
const checkPushOptions = optionCheck<PushOptions>("push", { priority: true, signal: true });
const checkTakeOptions = optionCheck<TakeOptions>("take", { signal: true });

const ttlSecondsDefault = 10;
const priorityDigits = 5;
const revisionDigits = 16;
const priorityDefault = 100;
const priorityMax = 65_535;

/** An item in work. `await using` returns it to the queue unless `done` was called. */
export class QueueItem<V> implements AsyncDisposable {
  readonly value: V;
  /** The item's key in the queue. It stays the same when the item is handed out again. */
  readonly id: string;
  /** The fencing token, which grows each time the item is handed out. */
  readonly token: number;
  readonly #store: Quorate;
  readonly #keys: { readonly item: string; readonly claim: string; readonly receipt: string };
  readonly #lease: Lease;
  readonly #over = new AbortController();

  /** Made by `Queue.take`. */
  constructor(store: Quorate, id: string, value: V, token: number, lease: Lease) {
    this.#store = store;
    this.id = id;
    this.value = value;
    this.token = token;
    this.#lease = lease;
    this.#keys = { item: `items/${id}`, claim: `claims/${id}`, receipt: receiptKey(lease) };
    onAbort(lease.signal, (cause) => this.#end("lease", { cause }));
  }

  /** Whether this worker still has the item, by the clock at this moment. */
  get held(): boolean {
    return this.#lease.alive && !this.#over.signal.aborted;
  }

  /**
   * Aborts when the item is lost, done or returned. The reason is a HoldLostError, whose `released`
   * tells whether this program ended it.
   */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /**
   * Calls `listener` if the item is lost, but not if it is done or returned. Returns a function
   * that removes the listener.
   */
  onLost(listener: (error: HoldLostError) => void): () => void {
    return onHoldLost(this.#over.signal, listener);
  }

  /** A condition for `txn().if(...)` that is true only while this worker has the item. */
  condition(): Condition {
    return this.#store.when(this.#keys.claim).createRevision("=", this.token);
  }

  /**
   * Removes the item from the queue. Rejects with ClientError, or with HoldLostError if the item
   * was lost before the store confirmed that. Then another worker may have it, or it is removed.
   */
  async done(signal?: AbortSignal): Promise<void> {
    const store = this.#store;
    const { item, claim, receipt } = this.#keys;
    const result = await withRetry(
      (call) =>
        store
          .txn()
          .if(this.condition())
          .do(
            store.op.delete(item),
            store.op.delete(claim),
            store.op.put(receipt, "", { lease: this.#lease }),
          )
          .else(store.op.get(receipt))
          .commit(call),
      anyOf(signal, this.#over.signal),
    );
    // With a receipt of ours there, only an answer was lost.
    const isDone = result.succeeded || result.results[0] !== undefined;
    this.#end(isDone ? "released" : "lease");
    revokeInBackground(this.#lease);
    if (!isDone) {
      throw this.#over.signal.reason;
    }
  }

  /** Returns the item to the queue, before all later ones. Idempotent. */
  async release(): Promise<void> {
    this.#end("released");
    await revokeWithRetry(this.#lease).catch(() => undefined);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  #end(why: HoldLostError["why"], options?: ErrorOptions): void {
    if (!this.#over.signal.aborted) {
      this.#over.abort(new HoldLostError(this.#keys.claim, why, options));
    }
  }
}

/** All calls reject with the signal's reason, or with ClientError if waiting cannot help. */
export class Queue<V = unknown> implements AsyncDisposable {
  readonly #store: Quorate;
  readonly #items: Quorate<V>;
  readonly #ttlSeconds: number;
  readonly #writer: OnceWriter;
  /** Workers that looked at the same time would all try for the same item. */
  readonly #looking = new Semaphore(1);
  #claimingCount = 0;
  /** Items that one claim tries. */
  #candidatesMax = spareItems;
  /** Items in work at the last look. */
  #takenCount = 0;

  constructor(store: AnyStore, name: string, options: QueueOptions<V> = {}) {
    checkOptions(options as QueueOptions<never>);
    const { codec = json<V>(), ttlSeconds = ttlSecondsDefault } = options;
    this.#store = store.namespace(`${name}/`).withCodec(text);
    this.#items = this.#store.withCodec(codec);
    this.#ttlSeconds = ttlSeconds;
    this.#writer = new OnceWriter(this.#store, "writers/");
  }

  /**
   * Adds an item behind those of the same priority and returns its id. Also rejects with
   * InvalidValueError or RangeError. A ClientError that is `uncertain` means that the item may have
   * been added.
   */
  async push(value: V, options: PushOptions = {}): Promise<string> {
    checkPushOptions(options);
    const { priority = priorityDefault, signal } = options;
    if (!Number.isInteger(priority) || priority < 0 || priority > priorityMax) {
      throw new RangeError(`priority must be a whole number from 0 to ${priorityMax}`);
    }
    return await this.#writer.during(() => this.#push(value, priority, signal));
  }

  /**
   * Waits for an item and takes it. Also rejects with InvalidValueError, if the codec refuses the
   * item. That one is passed over for the TTL, and comes again until somebody deletes its key.
   */
  async take(options: TakeOptions = {}): Promise<QueueItem<V>> {
    checkTakeOptions(options);
    const { signal } = options;
    for (;;) {
      const permit = requestPermit(this.#looking);
      try {
        await inTime(permit.granted, signal);
        const free = await this.#untilFree(signal);
        const isAlone = this.#claimingCount === 0 && !this.#looking.hasWaiting;
        if (free.length > this.#claimingCount + 1) {
          // There are items enough for the next worker too.
          permit.release();
        }
        const item = await this.#takeOneOf(isAlone ? free.slice(0, 1) : free, signal);
        if (item !== undefined) {
          return item;
        }
      } finally {
        permit.release();
      }
    }
  }

  /** Takes an item if one is free; else resolves with undefined. */
  async tryTake(options: TakeOptions = {}): Promise<QueueItem<V> | undefined> {
    const { free } = await withRetry((call) => this.#look(call), options.signal);
    return await this.#takeOneOf(free.slice(0, 1), options.signal);
  }

  /** The number of items, including those in work. */
  async size(options: TakeOptions = {}): Promise<number> {
    try {
      return await withRetry((call) => countItems(this.#store, call), options.signal);
    } catch (error) {
      if (error instanceof CompactedError) {
        return await this.size(options);
      }
      throw error;
    }
  }

  /** Ends what `push` needs. Items that were taken stay with their workers. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#writer[Symbol.asyncDispose]();
  }

  async #push(value: V, priority: number, signal: AbortSignal | undefined): Promise<string> {
    // A push that begins after another has ended reads a revision at least as large as that of the
    // other's item, which is larger than the one in the other's key.
    const { revision } = await withRetry(
      (call) => this.#store.txn().do(this.#store.op.get("items/")).commit(call),
      signal,
    );
    const place = `${padNumber(priority, priorityDigits)}/${padNumber(revision, revisionDigits)}`;
    const id = `${place}-${randomBytes(8).toString("hex")}`;
    const operations = [this.#items.op.put(`items/${id}`, value)];
    await this.#writer.commit({ conditions: [], operations, otherwise: `items/${id}` }, signal);
    return id;
  }

  async #untilFree(signal: AbortSignal | undefined): Promise<readonly string[]> {
    for (;;) {
      const { free, revision } = await withRetry((call) => this.#look(call), signal);
      if (free.length > 0) {
        return free;
      }
      await untilEvent(this.#store, { prefix: "" }, { after: revision, signal, matches: mayFree });
    }
  }

  /** If others were faster it looks again, for as long as any item is free. */
  async #takeOneOf(
    ids: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<QueueItem<V> | undefined> {
    const ttlSeconds = this.#ttlSeconds;
    let lease: Lease | undefined;
    this.#claimingCount++;
    try {
      for (let free = ids; free.length > 0;) {
        lease ??= await withRetry((call) => this.#store.lease({ ttlSeconds, ...call }), signal);
        try {
          const item = await this.#claimInLimit(free, lease, signal);
          if (item !== undefined) {
            lease = undefined;
            return item;
          }
        } catch (error) {
          const failed = lease as Lease;
          lease = undefined;
          endAfter(failed, error, signal);
        }
        ({ free } = await withRetry((call) => this.#look(call), signal));
      }
      return undefined;
    } finally {
      this.#claimingCount--;
      if (lease !== undefined) {
        revokeInBackground(lease);
      }
    }
  }

  async #look(call: CallOptions): Promise<FreeItems> {
    const found = await findFreeItems(this.#store, this.#takenCount, call);
    this.#takenCount = found.takenCount;
    return found;
  }

  /** Servers may allow fewer operations in a transaction than they do by default. */
  async #claimInLimit(
    free: readonly string[],
    lease: Lease,
    signal: AbortSignal | undefined,
  ): Promise<QueueItem<V> | undefined> {
    const ids = free.slice(0, this.#candidatesMax);
    try {
      return await this.#claim(ids, lease, signal);
    } catch (error) {
      if (!(error instanceof TooManyOpsError) || ids.length === 1) {
        throw error;
      }
      this.#candidatesMax = Math.min(this.#candidatesMax, ids.length >> 1);
      return undefined;
    }
  }

  /** Takes the first of the items that no other worker has taken meanwhile. */
  async #claim(
    ids: readonly string[],
    lease: Lease,
    signal: AbortSignal | undefined,
  ): Promise<QueueItem<V> | undefined> {
    const store = this.#store;
    const claims = { prefix: "claims/" };
    const either = anyOf(signal, lease.signal);
    const txn = store
      .txn()
      .if(store.when(claims).lease("!=", lease))
      .do(...this.#claimFirst(ids, lease))
      .else(store.op.list(claims));
    const done = await withRetry((call) => txn.commit(call), either);
    const itemOf = (entry: Entry<V> | undefined, token: number): QueueItem<V> | undefined =>
      entry && new QueueItem(store, idOf(entry.key), entry.value, token, lease);
    if (done.succeeded) {
      return itemOf(done.results[0], done.revision);
    }
    // A claim with this lease is ours: only the answer was lost.
    const claim = must(done.results[0].entries.find(({ leaseId }) => leaseId === lease.id));
    const key = `items/${idOf(claim.key)}`;
    const entry = await withRetry((call) => this.#items.get(key, call), either);
    if (entry === undefined) {
      // Somebody has deleted the item. With its claim the lease could claim no other.
      await revokeWithRetry(lease);
    }
    return itemOf(entry, claim.createRevision);
  }

  /** Transactions inside of each other, one for each item; none without items. */
  #claimFirst([id, ...others]: readonly string[], lease: Lease): Operation<Entry<V> | undefined>[] {
    if (id === undefined) {
      return [];
    }
    const store = this.#store;
    const [item, claim] = [`items/${id}`, `claims/${id}`];
    const txn = store
      .txn()
      .if(store.when(item).exists(), store.when(claim).absent())
      .do(this.#items.op.get(item), store.op.put(claim, lease.id.toString(16), { lease }))
      .else(...this.#claimFirst(others, lease));
    return [
      {
        request: () => txn.request(),
        result: async (response, revision) => (await txn.result(response, revision)).results[0],
      },
    ];
  }
}

/** Ends the lease of a claim that has failed. Throws unless another lease may help. */
function endAfter(lease: Lease, error: unknown, signal: AbortSignal | undefined): void {
  if (error instanceof InvalidValueError) {
    // As if its worker had died: the claim stays for the TTL, and later items get their turn.
    lease.abandon();
    throw error;
  }
  const wasLost = wasLeaseLost(lease, error);
  revokeInBackground(lease);
  signal?.throwIfAborted();
  // The store was away for longer than the TTL: nothing is lost by beginning anew.
  if (!wasLost) {
    throw error;
  }
}

function receiptKey(lease: Lease): string {
  return `receipts/${lease.id.toString(16)}`;
}

/** Whether an event may mean a free item: one was added, returned or lost. */
function mayFree({ kind, key }: { readonly kind: string; readonly key: string }): boolean {
  return kind === "put" ? isItemKey(key) : isClaimKey(key);
}
