// Client-side caching: clients keep what they have read, and are told when it changes.
//
// In the ordinary way the member remembers which client has read which keys; the first change of a
// key is told to them, and forgotten. In the broadcasting way nothing is remembered: a client hears
// of all changes of keys with its prefixes. What is remembered is bounded. Keys that are dropped
// are told to their clients as if they had changed.
//
// As in Redis, keys are known by their names alone: a change in any database counts.

import type { Clock } from "../../../base/index.ts";
import type { WatchedMember } from "../../../admission/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { DataAccess, Happened } from "../executor/data-access.ts";
import { unknownChanges } from "../executor/happened.ts";
import type { Settings } from "../admin/config/settings.ts";
import { Broadcast, type ChangedKey } from "./broadcast.ts";
import { IsolationWatch } from "./isolation-watch.ts";
import { KeyHolders } from "./key-holders.ts";
import { RecentChanges } from "./recent-changes.ts";
import type { Change, TrackedClient } from "./tracked-client.ts";

/** When there is too much, one of so many parts is dropped at once. */
const droppedParts = 100;
/** Forgotten in one turn of the event loop when a client leaves. */
const releasedKeysMax = 5_000;

export class Tracking {
  readonly recent: RecentChanges;
  readonly #data: DataAccess;
  readonly #settings: Pick<Settings, "get">;
  readonly #clock: Pick<Clock, "soon" | "after">;
  readonly #member: WatchedMember;
  /** For what clients have read, whatever the number of keys. */
  readonly #rememberedBytesMax: number;
  readonly #clients = new Set<TrackedClient>();
  /** What clients have read before. */
  readonly #remembered = new KeyHolders<TrackedClient>();
  /** What clients read with the commands that are under way. */
  readonly #beingRead = new KeyHolders<TrackedClient>();
  /** Clients in the broadcasting way, by prefix. */
  readonly #prefixes = new Map<string, Set<TrackedClient>>();
  /** Of the prefixes, so that a key is looked up once for each. */
  #prefixLengths: readonly number[] = [];
  /** Counts what was told. */
  #time = 0;
  #times = new WeakMap<Happened, number>();
  #stopFollowing: (() => void) | undefined;
  #isolation: IsolationWatch | undefined;

  constructor(
    data: DataAccess,
    member: WatchedMember,
    settings: Pick<Settings, "get">,
    clock: Pick<Clock, "soon" | "after">,
    rememberedBytesMax: number,
  ) {
    this.#rememberedBytesMax = rememberedBytesMax;
    this.recent = new RecentChanges(clock);
    this.#member = member;
    this.#data = data;
    this.#settings = settings;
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

  /** When `happened` was told. */
  timeOf(happened: Happened): number {
    return this.#times.get(happened) ?? this.#time;
  }

  join(client: TrackedClient): void {
    this.#clients.add(client);
    this.#stopFollowing ??= this.#data.follow((happened) => this.#onHappened(happened));
    this.#isolation ??= new IsolationWatch(this.#member, this.#clock, () =>
      this.#onHappened(unknownChanges()),
    );
  }

  leave(client: TrackedClient): void {
    this.#clients.delete(client);
    if (this.#clients.size === 0) {
      this.#stopFollowing?.();
      this.#stopFollowing = undefined;
      this.#isolation?.stop();
      this.#isolation = undefined;
      this.#remembered.clear();
    }
    this.#release(client);
  }

  addPrefix(prefix: string, client: TrackedClient): void {
    const clients = this.#prefixes.get(prefix) ?? new Set();
    this.#prefixes.set(prefix, clients.add(client));
    this.#countPrefixes();
  }

  removePrefix(prefix: string, client: TrackedClient): void {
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
  beginReading(key: string, client: TrackedClient): boolean {
    return this.#beingRead.add(key, client);
  }

  endReading(client: TrackedClient): void {
    this.recent.clients.delete(client);
    this.#beingRead.release(client, Number.POSITIVE_INFINITY);
  }

  remember(key: string, client: TrackedClient): void {
    this.#remembered.add(key, client);
    this.limit();
  }

  /** Returns whether the client had the key. */
  forget(key: string, client: TrackedClient): boolean {
    return this.#remembered.delete(key, client);
  }

  /** Drops what is too much, the oldest first. */
  limit(): void {
    const keysMax = Number(this.#settings.get("tracking-table-max-keys")) || Infinity;
    const remembered = this.#remembered;
    while (remembered.size > keysMax || remembered.sizeBytes > this.#rememberedBytesMax) {
      for (const key of remembered.oldest(Math.ceil(remembered.size / droppedParts))) {
        for (const client of remembered.of(key)) {
          client.invalidate(key);
        }
      }
    }
  }

  #release(client: TrackedClient): void {
    if (this.#remembered.release(client, releasedKeysMax)) {
      this.#clock.soon(() => this.#release(client));
    }
  }

  #countPrefixes(): void {
    this.#prefixLengths = [...new Set([...this.#prefixes.keys()].map(({ length }) => length))];
  }

  #onHappened(happened: Happened): void {
    this.#times.set(happened, ++this.#time);
    const time = this.#time;
    const byPrefix = new Map<string, ChangedKey[]>();
    happened.events.forEach(({ eventClass, key, databaseIndex }, at) => {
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
        client.hear(broadcast);
      }
    }
    byPrefix.clear();
  }
}
