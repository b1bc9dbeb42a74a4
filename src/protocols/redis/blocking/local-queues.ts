// This member's part of the wait queues: its blocked clients, by key and by purpose.

import { PassingMap, PassingSet } from "../../../base/index.ts";
import { NameMap } from "../name-map.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { Wait } from "../commands/command.ts";
import { type QueueId, type QueueState, purposeOf } from "../commands/blocking/wait-queues.ts";

interface QueuedWaiter {
  readonly wait: Wait;
  readonly ticket: number;
  readonly isBlocked: boolean;
  readonly isAttempting: boolean;
}

export class LocalQueue<Waiter extends QueuedWaiter> {
  /** Its database and key, as one string. */
  readonly name: string;
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** Undefined for the private queue of an XREAD without a group. */
  readonly purpose: string | undefined;
  readonly waiters = new PassingSet<Waiter>();
  /** This many clients may find an element if they make an attempt. */
  readyCount = 0;
  /** The elements in the key at the last change of the replicated queue. */
  available = 0;
  /** The first client of all members; undefined while that is unknown. */
  first: QueueState["first"];
  nextTicket: QueueState["nextTicket"];
  /** The first client is another member's, and its grace period is running. */
  isWatched = false;
  /**
   * The clients that claim pending entries, by the idle time that they ask for. Each attempt is a
   * write, so only the first of each set makes one.
   */
  #claimers: Map<number | undefined, Set<Waiter>> | undefined;

  constructor(name: string, databaseIndex: number, key: Uint8Array, purpose: string | undefined) {
    this.name = name;
    this.databaseIndex = databaseIndex;
    this.key = key;
    this.purpose = purpose;
  }

  add(waiter: Waiter): void {
    this.waiters.add(waiter);
    const { idleMsMin } = waiter.wait;
    if (idleMsMin !== undefined) {
      this.#claimers ??= new Map();
      this.#claimers.set(
        idleMsMin,
        (this.#claimers.get(idleMsMin) ?? new Set<Waiter>()).add(waiter),
      );
    }
  }

  delete(waiter: Waiter): void {
    this.waiters.delete(waiter);
    const alike = this.#claimers?.get(waiter.wait.idleMsMin);
    if (alike?.delete(waiter) === true && alike.size === 0) {
      this.#claimers?.delete(waiter.wait.idleMsMin);
    }
  }

  firstClaimers(): Waiter[] {
    return Array.from(this.#claimers?.values() ?? [], ([first]) => first as Waiter);
  }

  firstClaimerLike({ wait }: Waiter): Waiter | undefined {
    return this.#claimers?.get(wait.idleMsMin)?.values().next().value;
  }

  /** The first client of this member. */
  get head(): Waiter | undefined {
    const [head] = this.waiters;
    return head;
  }

  /** The first `count` that came, or fewer if they take all that is available. */
  firstWaiters(count: number): readonly Waiter[] {
    const some: Waiter[] = [];
    let left = this.available;
    for (const waiter of this.waiters) {
      if (some.length === count || left <= 0) {
        break;
      }
      some.push(waiter);
      left -= waiter.wait.wanted ?? 1;
    }
    return some;
  }

  /**
   * The first clients without a pending attempt, enough to take this many elements. None behind a
   * client of another member, whose element it would get.
   */
  idleWaitersFor(elementCount: number): readonly Waiter[] {
    const some: Waiter[] = [];
    const { nextTicket = Number.POSITIVE_INFINITY } = this;
    let left = elementCount;
    for (const waiter of this.waiters) {
      // A client in its first attempt is usually followed only by others like it.
      if (left <= 0 || !waiter.isBlocked || waiter.ticket > nextTicket) {
        break;
      }
      if (!waiter.isAttempting) {
        some.push(waiter);
        left -= waiter.wait.wanted ?? 1;
      }
    }
    return some;
  }
}

function nameOf(databaseIndex: number, key: Uint8Array): string {
  return `${databaseIndex} ${latin1(key)}`;
}

export class LocalQueues<Waiter extends QueuedWaiter> {
  /** By database and key, then by purpose, or by the client that shares with nobody. */
  readonly #queues = new NameMap<PassingMap<string | Waiter, LocalQueue<Waiter>>>();

  get keyCount(): number {
    return this.#queues.size;
  }

  join(waiter: Waiter, databaseIndex: number, key: Uint8Array): LocalQueue<Waiter> {
    const name = nameOf(databaseIndex, key);
    const ofKey = this.#queues.get(name) ?? new PassingMap<string | Waiter, LocalQueue<Waiter>>();
    this.#queues.set(name, ofKey);
    const purpose = purposeOf(waiter.wait);
    const queue =
      ofKey.get(purpose ?? waiter) ?? new LocalQueue<Waiter>(name, databaseIndex, key, purpose);
    ofKey.set(purpose ?? waiter, queue);
    queue.add(waiter);
    return queue;
  }

  leave(waiter: Waiter, queue: LocalQueue<Waiter>): void {
    queue.delete(waiter);
    this.prune(queue, waiter);
  }

  /** Deletes a queue that is no longer used. `last` is the client that was in it. */
  prune({ name, purpose, waiters, isWatched }: LocalQueue<Waiter>, last?: Waiter): void {
    const ofKey = this.#queues.get(name);
    const own = purpose ?? last;
    if (waiters.size > 0 || isWatched || ofKey === undefined || own === undefined) {
      return;
    }
    ofKey.delete(own);
    if (ofKey.size === 0) {
      this.#queues.delete(name);
    }
  }

  find({ databaseIndex, key, purpose }: QueueId): LocalQueue<Waiter> | undefined {
    return this.#queues.get(nameOf(databaseIndex, key))?.get(purpose);
  }

  /** The queues of one key. */
  of(databaseIndex: number, key: Uint8Array): Iterable<LocalQueue<Waiter>> {
    return this.#queues.get(nameOf(databaseIndex, key))?.values() ?? [];
  }

  *all(): Iterable<LocalQueue<Waiter>> {
    for (const ofKey of this.#queues.values()) {
      yield* ofKey.values();
    }
  }
}
