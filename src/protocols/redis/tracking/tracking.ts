// Client-side caching: clients keep what they have read, and get an invalidation when it changes.
//
// In the default mode the member remembers which client has read which keys; the first change of a
// key invalidates it, and it is forgotten. In BCAST mode nothing is remembered: a client gets all
// changes of keys with its prefixes. The table is bounded, and evicted keys are invalidated as if
// they had changed.
//
// As in Redis, keys are known by their names alone: a change in any database counts.

import type { WatchedMember } from "../../../admission/index.ts";
import type { Clock } from "../../../base/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { ChangeFeed, Changes } from "../executor/contract.ts";
import { unknownChanges } from "../executor/change-feed.ts";
import { Broadcast, type ChangedKey } from "./broadcast.ts";
import { PartitionDetector } from "./partition-detector.ts";
import { KeyHolders } from "./key-holders.ts";
import { type Change, RecentChanges } from "./recent-changes.ts";

/** Eviction drops one of this many parts of the table at once. */
const droppedParts = 100;
/** Released in one tick of the event loop when a client leaves. */
const releasedKeysMax = 5_000;

/** A client, as the tracking table notifies it. */
export interface CachingClient {
  /** All keys have changed, or one that the client has read or is reading. */
  changed(change: Change): void;
  /** Keys with one of its prefixes have changed. */
  onBroadcast(broadcast: Broadcast): void;
  /** The table drops a key that the client has read. */
  invalidate(name: string): void;
}

export class Tracking {
  readonly recent: RecentChanges;
  readonly #changes: ChangeFeed;
  readonly #clock: Pick<Clock, "soon" | "after">;
  readonly #member: WatchedMember;
  /** The memory limit of the table, whatever the number of keys. */
  readonly #rememberedBytesMax: number;
  readonly #clients = new Set<CachingClient>();
  /** What clients have read before. */
  readonly #remembered = new KeyHolders<CachingClient>();
  /** What clients are reading with their pending commands. */
  readonly #beingRead = new KeyHolders<CachingClient>();
  /** The clients in BCAST mode, by prefix. */
  readonly #prefixes = new Map<string, Set<CachingClient>>();
  /** The distinct lengths of the prefixes: a key is looked up once for each. */
  #prefixLengths: readonly number[] = [];
  /** A logical clock, which counts the entries of the change feed. */
  #time = 0;
  #keysMax = Number.POSITIVE_INFINITY;
  #times = new WeakMap<Changes, number>();
  #unsubscribe: (() => void) | undefined;
  #isolation: PartitionDetector | undefined;

  constructor(
    changes: ChangeFeed,
    member: WatchedMember,

    clock: Pick<Clock, "soon" | "after">,
    rememberedBytesMax: number,
  ) {
    this.#rememberedBytesMax = rememberedBytesMax;
    this.recent = new RecentChanges(clock);
    this.#member = member;
    this.#changes = changes;
    this.#clock = clock;
  }

  /** For INFO. */
  get counts(): { clients: number; keys: number; items: number; prefixes: number } {
    return {
      clients: this.#clients.size,
      keys: this.#remembered.size,
      items: this.#remembered.pairs,
      prefixes: this.#prefixes.size,
    };
  }

  get time(): number {
    return this.#time;
  }

  /** The logical time of `changes`. */
  timeOf(changes: Changes): number {
    return this.#times.get(changes) ?? this.#time;
  }

  join(client: CachingClient): void {
    this.#clients.add(client);
    this.#unsubscribe ??= this.#changes.subscribe((changes) => this.#onChanges(changes));
    this.#isolation ??= new PartitionDetector(this.#member, this.#clock, () =>
      this.#onChanges(unknownChanges()),
    );
  }

  leave(client: CachingClient): void {
    this.#clients.delete(client);
    if (this.#clients.size === 0) {
      this.#unsubscribe?.();
      this.#unsubscribe = undefined;
      this.#isolation?.stop();
      this.#isolation = undefined;
      this.#remembered.clear();
    }
    this.#release(client);
  }

  addPrefix(prefix: string, client: CachingClient): void {
    const clients = this.#prefixes.get(prefix) ?? new Set();
    this.#prefixes.set(prefix, clients.add(client));
    this.#countPrefixes();
  }

  removePrefix(prefix: string, client: CachingClient): void {
    const clients = this.#prefixes.get(prefix);
    clients?.delete(client);
    if (clients?.size === 0) {
      this.#prefixes.delete(prefix);
      this.#countPrefixes();
    }
  }

  /** The beginnings of `name` that some client has as a prefix. */
  #prefixesOf(name: string): readonly string[] {
    return this.#prefixLengths
      .filter((length) => length <= name.length)
      .map((length) => name.slice(0, length))
      .filter((prefix) => this.#prefixes.has(prefix));
  }

  /** Returns false if it is reading that key already. */
  beginReading(key: string, client: CachingClient): boolean {
    return this.#beingRead.add(key, client);
  }

  endReading(client: CachingClient): void {
    this.recent.clients.delete(client);
    this.#beingRead.release(client, Number.POSITIVE_INFINITY);
  }

  remember(key: string, client: CachingClient): void {
    this.#remembered.add(key, client);
    this.#evict();
  }

  /** Returns whether the client had the key. */
  forget(key: string, client: CachingClient): boolean {
    return this.#remembered.delete(key, client);
  }

  /** As `tracking-table-max-keys`: 0 for no limit. */
  setKeysMax(keysMax: number): void {
    this.#keysMax = keysMax || Number.POSITIVE_INFINITY;
    this.#evict();
  }

  /** Evicts the oldest keys while the table is too large. */
  #evict(): void {
    const remembered = this.#remembered;
    while (remembered.size > this.#keysMax || remembered.sizeBytes > this.#rememberedBytesMax) {
      for (const key of remembered.oldest(Math.ceil(remembered.size / droppedParts))) {
        for (const client of remembered.of(key)) {
          client.invalidate(key);
        }
      }
    }
  }

  #release(client: CachingClient): void {
    if (this.#remembered.release(client, releasedKeysMax)) {
      this.#clock.soon(() => this.#release(client));
    }
  }

  #countPrefixes(): void {
    this.#prefixLengths = [...new Set([...this.#prefixes.keys()].map(({ length }) => length))];
  }

  #onChanges(changes: Changes): void {
    this.#times.set(changes, ++this.#time);
    const time = this.#time;
    const byPrefix = new Map<string, ChangedKey[]>();
    changes.events.forEach(({ eventClass, key, databaseIndex }, at) => {
      if (eventClass === "-") {
        this.#broadcast(byPrefix);
        this.#remembered.clear();
        for (const client of this.#clients) {
          client.changed({ time, at, name: undefined });
        }
        return;
      }
      const name = latin1(key);
      const change: Change = { time, at, name };
      this.recent.add(name, change);
      const holders = this.#remembered.of(name);
      for (const client of holders) {
        client.changed(change);
      }
      for (const client of this.#beingRead.of(name)) {
        if (!holders.includes(client)) {
          client.changed(change);
        }
      }
      for (const prefix of this.#prefixesOf(name)) {
        const keys = byPrefix.get(prefix) ?? [];
        keys.push({ at, key, name, databaseIndex });
        byPrefix.set(prefix, keys);
      }
    });
    this.#broadcast(byPrefix);
  }

  #broadcast(byPrefix: Map<string, ChangedKey[]>): void {
    for (const [prefix, keys] of byPrefix) {
      const broadcast = new Broadcast(this.#time, prefix, keys);
      for (const client of this.#prefixes.get(prefix) ?? []) {
        client.onBroadcast(broadcast);
      }
    }
    byPrefix.clear();
  }
}
