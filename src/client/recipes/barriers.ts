// Barriers: a gate that processes wait at, and a group that begins and ends together.
//
//   const gate = new Barrier(store, "maintenance");
//   await gate.hold();  ...  await gate.release();   // one process
//   await gate.wait();                               // all others
//
//   await using round = await enterTogether(store, "round-1", 3); // returns when three are in
//   await round.leave();                                            // returns when all have left
//
// Guarantees: nobody passes a barrier while it is held, and everybody passes when it is
// released. `enterTogether` returns when `count` participants have entered. `leave` returns when
// all of them have left or died; a process counts as dead when its TTL has passed. Use a new
// name for each round.
//
// Costs: holding and releasing take two reads and one write each; waiting takes one read and one
// watch. `enterTogether` costs each participant a lease, three writes and a watch. Every
// participant hears of every other one, so n participants cause n^2 messages.

import type { CallOptions } from "../transport/index.ts";
import { type Lease, type LeaseLostError, type Quorate, text } from "../sdk/index.ts";
import { type AnyStore, checkContendOptions, type ContendOptions } from "./contender.ts";
import { HoldLostError } from "./hold-lost.ts";
import { anyOf, revokeWithRetry, revokeInBackground, withRetry } from "./retry.ts";

const held = "held";
/** The value of a released barrier. The key stays, so that a delayed request finds it changed. */
const open = "open";

/** A barrier that one process holds and others wait at. */
export class Barrier {
  readonly name: string;
  readonly #store: Quorate;

  constructor(store: AnyStore, name: string) {
    this.name = name;
    this.#store = store.withCodec(text);
  }

  /**
   * Closes the barrier until it is released. It has no lease, so it does not open by itself.
   * Rejects with ClientError.
   */
  async hold(signal?: AbortSignal): Promise<void> {
    await this.#setState(held, signal);
  }

  /** Opens the barrier. Rejects with ClientError. */
  async release(signal?: AbortSignal): Promise<void> {
    await this.#setState(open, signal);
  }

  /** Resolves when the barrier is open. Rejects with ClientError. */
  async wait(signal?: AbortSignal): Promise<void> {
    await using watch = this.#store.watch(this.name, { initial: true, resync: true, signal });
    for await (const event of watch) {
      const value =
        event.kind === "put"
          ? event.entry.value
          : event.kind === "resync"
            ? event.entries[0]?.value
            : undefined;
      if (value !== held) {
        return;
      }
    }
    signal?.throwIfAborted();
  }

  /** The write requires the previous state, so a delayed request cannot close the barrier again. */
  async #setState(value: string, signal: AbortSignal | undefined): Promise<void> {
    const { name } = this;
    const store = this.#store;
    for (;;) {
      const there = await withRetry((call) => store.get(name, call), signal);
      if ((there?.value ?? open) === value) {
        return;
      }
      await withRetry(
        (call) =>
          store
            .txn()
            .if(store.when(name).modRevision("=", there?.modRevision ?? 0))
            .do(store.op.put(name, value))
            .commit(call),
        signal,
      );
    }
  }
}

/** A participant of a round. `await using` leaves without waiting for the others. */
export class Together implements AsyncDisposable {
  readonly #store: Quorate;
  readonly #name: string;
  readonly #lease: Lease;

  /** Made by `enterTogether`. */
  constructor(store: Quorate, name: string, lease: Lease) {
    this.#store = store;
    this.#name = name;
    this.#lease = lease;
  }

  /** Aborts when this participant leaves, or when the others may consider it dead. */
  get signal(): AbortSignal {
    return this.#lease.signal;
  }

  /**
   * Calls `listener` if the others may consider this participant dead. Returns a function that
   * removes the listener.
   */
  onLost(listener: (error: LeaseLostError) => void): () => void {
    return this.#lease.onLost(listener);
  }

  /**
   * Leaves, and resolves when everybody has left. Rejects with ClientError or the signal's reason.
   */
  async leave(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    await revokeWithRetry(this.#lease);
    const inside = { prefix: `${this.#name}/in/` };
    await using watch = this.#store.watch(inside, { initial: true, resync: true, signal });
    const there = new Set<string>();
    for await (const { events } of watch.batches()) {
      for (const event of events) {
        if (event.kind === "resync") {
          there.clear();
          for (const { key } of event.entries) {
            there.add(key);
          }
        } else if (event.kind === "put") {
          there.add(event.key);
        } else if (event.kind === "delete") {
          there.delete(event.key);
        }
      }
      if (!there.values().some((key) => isParticipant(inside.prefix, key))) {
        await this.#sweep(signal);
        return;
      }
    }
    signal?.throwIfAborted();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await revokeWithRetry(this.#lease).catch(() => undefined);
  }

  /** Deletes the keys of the round, unless somebody has joined late. */
  async #sweep(signal: AbortSignal | undefined): Promise<void> {
    const store = this.#store;
    await withRetry(async (call) => {
      for (let isOver = false; !isOver;) {
        const { count, revision } = await countInside(store, this.#name, call);
        const nobodyJoined = store
          .when({ prefix: `${this.#name}/in/` })
          .createRevision("<", revision + 1);
        const sweep = store
          .txn()
          .if(nobodyJoined)
          .do(store.op.delete(`${this.#name}/ready`));
        isOver = count > 0 || (await sweep.commit(call)).succeeded;
      }
    }, signal);
  }
}

/** A round with a nested name, such as "<name>/in", has its keys below the same prefix. */
function isParticipant(prefix: string, key: string): boolean {
  return /^[0-9a-f]+$/.test(key.slice(prefix.length));
}

/** The participants of a round that have entered and not left. */
async function countInside(
  store: Quorate,
  name: string,
  call: CallOptions,
): Promise<{ readonly count: number; readonly revision: number }> {
  const prefix = `${name}/in/`;
  const { entries, revision } = await store.range({ prefix }, call).list();
  return { count: entries.filter(({ key }) => isParticipant(prefix, key)).length, revision };
}

/**
 * Enters a round, and resolves when `count` participants have entered. Use a new name for each
 * round: if it is full already, later participants enter at once. Rejects with ClientError, the
 * signal's reason, or HoldLostError if the store could not be reached for longer than the TTL.
 */
export async function enterTogether(
  anyStore: AnyStore,
  name: string,
  count: number,
  options: ContendOptions = {},
): Promise<Together> {
  checkContendOptions(options);
  const { ttlSeconds = 10, signal } = options;
  if (!Number.isSafeInteger(count) || count < 1) {
    throw new RangeError(`at least one must come together (not ${count})`);
  }
  const store = anyStore.withCodec(text);
  const lease = await withRetry((call) => store.lease({ ttlSeconds, ...call }), signal);
  const either = anyOf(signal, lease.signal);
  const key = `${name}/in/${lease.id.toString(16)}`;
  const ready = `${name}/ready`;
  try {
    await withRetry((call) => store.put(key, "", { lease, ...call }), either);
    // Whoever sees enough opens for all: it stays open though some may leave at once.
    const inside = await withRetry((call) => countInside(store, name, call), either);
    if (inside.count >= count) {
      await withRetry((call) => store.put(ready, "", call), either);
    }
    await using watch = store.watch(ready, { initial: true, resync: true, signal: either });
    for await (const event of watch) {
      if (event.kind === "put" || (event.kind === "resync" && event.entries.length > 0)) {
        return new Together(store, name, lease);
      }
    }
    signal?.throwIfAborted();
    throw new HoldLostError(key, "lease", { cause: lease.signal.reason });
  } catch (error) {
    revokeInBackground(lease);
    if (lease.signal.aborted && signal?.aborted !== true && !(error instanceof HoldLostError)) {
      throw new HoldLostError(key, "lease", { cause: error });
    }
    throw error;
  }
}
