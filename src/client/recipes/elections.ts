// Elections: one leader at a time for a name, with a value that everybody can watch.
//
//   const election = new Election(store, "scheduler");
//   await using leadership = await election.campaign("host-1:8080");
//   while (leadership.held) { ... }
//
//   for await (const leader of election.observe()) console.log(leader?.value ?? "nobody leads");
//
// Guarantees: those of a lock (locks.ts). An observer sees every leader and every value once and
// in order. If history was compacted while the observer was disconnected, it continues with the
// current leader. etcd's elections and its Election service use the same keys.
//
// Costs: a campaign takes a lease and one write, and one read whenever the contender before it
// leaves. `proclaim` is one write. Observing takes one read and one watch.

import type { Entry, Quorate } from "../sdk/index.ts";
import { text } from "../sdk/index.ts";
import { type AnyStore, Contender, type ContendOptions, Holding } from "./contender.ts";
import { isDirectlyBelow } from "./nested-names.ts";
import { withRetry } from "./retry.ts";

/** The current leader, as observers see it. */
export interface Leader {
  readonly value: string;
  readonly key: string;
  /** The fencing token, which is larger than that of every earlier leader. */
  readonly token: number;
  /** The revision at which the value was proclaimed. */
  readonly modRevision: number;
}

export interface CampaignOptions extends ContendOptions {}

/** A leadership that was won. `await using` resigns. */
export class Leadership extends Holding implements AsyncDisposable {
  /** Changes the value that observers see. Rejects with HoldLostError or ClientError. */
  proclaim(value: string, signal?: AbortSignal): Promise<void> {
    return this.contender.setValue(value, signal);
  }

  /**
   * Gives up the leadership, so that the next one gets it. Idempotent. Rejects with ClientError;
   * the lease then expires by itself.
   */
  resign(): Promise<void> {
    return this.contender.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resign().catch(() => undefined);
  }
}

export class Election {
  readonly name: string;
  readonly #store: Quorate;

  constructor(store: AnyStore, name: string) {
    this.name = name;
    this.#store = store.withCodec(text);
  }

  /**
   * Campaigns and waits until the election is won, as `acquireLock` waits for a lock. Rejects with
   * the signal's reason, ClientError, or HoldLostError if somebody deleted the waiting process's
   * key.
   */
  async campaign(value: string, options: CampaignOptions = {}): Promise<Leadership> {
    return new Leadership(await Contender.win(this.#store, this.name, value, options));
  }

  /** The current leader, or undefined if there is none. Rejects with ClientError. */
  async leader(signal?: AbortSignal): Promise<Leader | undefined> {
    const { entries } = await withRetry(
      (call) => this.#store.range({ prefix: `${this.name}/` }, call).list(),
      signal,
    );
    return this.#oldestOf(entries.map(leaderOf));
  }

  /**
   * Gives the current leader, and the new state after each change of the leader or its value;
   * undefined while there is no leader. Ends without an error when the signal aborts.
   */
  async *observe(signal?: AbortSignal): AsyncGenerator<Leader | undefined, undefined> {
    await using watch = this.#store.watch(
      { prefix: `${this.name}/` },
      { initial: true, resync: true, signal },
    );
    const standing = new Map<string, Leader>();
    let shown: Leader | undefined;
    let isFirst = true;
    for await (const { events } of watch.batches()) {
      for (const [i, event] of events.entries()) {
        if (event.kind === "resync") {
          standing.clear();
          for (const entry of event.entries) {
            standing.set(entry.key, leaderOf(entry));
          }
        } else if (event.kind === "put") {
          standing.set(event.key, leaderOf(event.entry));
        } else if (event.kind === "delete") {
          standing.delete(event.key);
        }
        // What a watch catches up with has many revisions, and each may have had another leader.
        if (events[i + 1]?.revision === event.revision) {
          continue;
        }
        const leader = this.#oldestOf(standing.values());
        if (isFirst || leader?.modRevision !== shown?.modRevision) {
          isFirst = false;
          shown = leader;
          yield leader;
        }
      }
    }
  }

  #oldestOf(standing: Iterable<Leader>): Leader | undefined {
    let oldest: Leader | undefined;
    for (const leader of standing) {
      const isOlder = oldest === undefined || leader.token < oldest.token;
      oldest = isOlder && isDirectlyBelow(`${this.name}/`, leader.key) ? leader : oldest;
    }
    return oldest;
  }
}

function leaderOf({ key, value, createRevision, modRevision }: Entry<string>): Leader {
  return { key, value, token: createRevision, modRevision };
}
