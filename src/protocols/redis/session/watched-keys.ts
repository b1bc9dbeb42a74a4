// WATCH: the keys that must not change before EXEC.
//
// A key has changed if its revision has. A missing key has none, and may be created and deleted
// again. So the member follows the creation of keys, and marks those that a client has found
// missing.

import type { StateBudget } from "../../../admission/index.ts";
import { totalLength } from "../../../base/index.ts";
import type { BudgetOwner } from "../../../net/listener/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { ChangeFeed, Changes, WatchedKey } from "../executor/contract.ts";
import { NameMap } from "../name-map.ts";
import { ErrorReply } from "../resp/reply.ts";
import { DatabaseSwaps } from "./database-swaps.ts";

/**
 * For one client, since EXEC checks all at once. A key counts twice, as bytes and as a name.
 * @limit redis: Memory of a client's watched keys, about 120,000 short ones. `WATCH` fails, and
 * `EXEC` does nothing.
 */
const memoryBytesMax = 80 * 1024 * 1024;
const keyOverheadBytes = 650;

function nameOf(databaseIndex: number, key: Uint8Array): string {
  return `${databaseIndex} ${latin1(key)}`;
}

function isSame(seen: WatchedKey, found: WatchedKey): boolean {
  const { revision, spaceMark } = seen;
  return found.revision === revision && (revision === 0 || found.spaceMark === spaceMark);
}

/** Follows the changes that WATCH cannot find by the revision of a key. */
export class WatchRegistry {
  readonly #missing: MissingKeys;
  readonly #swaps = new DatabaseSwaps();
  readonly #budget: StateBudget;

  constructor(changes: ChangeFeed, budget: StateBudget) {
    this.#missing = new MissingKeys(changes);
    this.#budget = budget;
    changes.subscribe(({ events }) => {
      for (const event of events) {
        if (event.eventClass === "-") {
          this.#swaps.onEvent(event);
        }
      }
    });
  }

  open(owner: BudgetOwner): WatchedKeys {
    return new WatchedKeys(this.#missing, this.#swaps, this.#budget, owner);
  }
}

/** The keys that clients of this member watch and have found missing. */
export class MissingKeys {
  readonly #changes: ChangeFeed;
  /** By the name of the key. */
  readonly #clients = new NameMap<Set<WatchedKeys>>();
  #stopFollowing: (() => void) | undefined;

  constructor(changes: ChangeFeed) {
    this.#changes = changes;
  }

  add(name: string, client: WatchedKeys): void {
    const clients = this.#clients.get(name) ?? new Set();
    this.#clients.set(name, clients.add(client));
    this.#stopFollowing ??= this.#changes.subscribe((changes) => this.#onChanges(changes));
  }

  delete(name: string, client: WatchedKeys): void {
    const clients = this.#clients.get(name);
    clients?.delete(client);
    if (clients?.size === 0) {
      this.#clients.delete(name);
    }
    if (this.#clients.size === 0) {
      this.#stopFollowing?.();
      this.#stopFollowing = undefined;
    }
  }

  #onChanges({ events }: Changes): void {
    for (const { eventClass, event, databaseIndex, key } of events) {
      if (eventClass === "n") {
        const name = nameOf(databaseIndex, key);
        this.#clients.get(name)?.forEach((client) => client.created(name));
      } else if (eventClass === "-" && event === "restore") {
        // By a snapshot or from the trash, without events of their own.
        this.#clients.forEach((clients, name) => clients.forEach((client) => client.created(name)));
      }
    }
  }
}

/** The watched keys of one client. */
export class WatchedKeys {
  readonly #missing: MissingKeys;
  readonly #swaps: DatabaseSwaps;
  readonly #budget: StateBudget;
  readonly #owner: BudgetOwner;
  /** For each database with watched keys, the number of swaps at the first read. */
  readonly #swapCounts = new Map<number, number>();
  readonly #seen = new Map<string, WatchedKey>();
  /** The keys that are missing or being read, whose creation is followed. */
  readonly #tracked = new Set<string>();
  /** Those of them that were created, though they may be gone again. */
  readonly #created = new Set<string>();
  #memoryBytes = 0;
  /** The client may have sent EXEC before it reads the refusal. */
  #hasRefused = false;

  constructor(missing: MissingKeys, swaps: DatabaseSwaps, budget: StateBudget, owner: BudgetOwner) {
    this.#budget = budget;
    this.#owner = owner;
    this.#missing = missing;
    this.#swaps = swaps;
  }

  /** As they were seen first. */
  get all(): readonly WatchedKey[] {
    return [...this.#seen.values()];
  }

  get size(): number {
    return this.#seen.size;
  }

  get isEmpty(): boolean {
    return this.#seen.size === 0 && !this.#hasRefused;
  }

  /** A missing key has been created, or it is unknown whether a key has changed. */
  get isBroken(): boolean {
    for (const [index, count] of this.#swapCounts) {
      if (this.#swaps.isSwapUndoneSince(index, count)) {
        return true;
      }
    }
    return this.#created.size > 0 || this.#hasRefused;
  }

  /** Databases that have been swapped for others. That may be undone before the log has EXEC. */
  get swapped(): readonly number[] {
    return [...this.#swapCounts]
      .filter(([index, count]) => this.#swaps.isSwappedSince(index, count))
      .map(([index]) => index);
  }

  /** Reads the watched keys of these databases again. */
  async haveChangedIn(
    databases: readonly number[],
    read: (databaseIndex: number, keys: readonly Uint8Array[]) => Promise<readonly WatchedKey[]>,
  ): Promise<boolean> {
    for (const index of databases) {
      const seen = this.all.filter(({ databaseIndex }) => databaseIndex === index);
      const found = await read(
        index,
        seen.map(({ key }) => key),
      );
      if (!seen.every((key, at) => isSame(key, found[at] as WatchedKey))) {
        return true;
      }
    }
    return this.isBroken;
  }

  /** Some keys were missing, and none of them has been created since. */
  readonly areStillMissing = (): boolean => this.#tracked.size > 0 && !this.isBroken;

  created(name: string): void {
    this.#created.add(name);
  }

  /** Keys that are watched already keep their first revision. `read` gets that of the others. */
  async add(
    databaseIndex: number,
    keys: readonly Uint8Array[],
    read: (keys: readonly Uint8Array[], onRead: () => void) => Promise<readonly WatchedKey[]>,
  ): Promise<void> {
    const unseen = new Map(
      keys
        .map((key) => [nameOf(databaseIndex, key), new Uint8Array(key)] as const)
        .filter(([name]) => !this.#seen.has(name)),
    );
    const addedBytes = 2 * totalLength([...unseen.values()]) + unseen.size * keyOverheadBytes;
    if (
      this.#memoryBytes + addedBytes > memoryBytesMax ||
      !this.#budget.hasCapacityFor(this.#owner, addedBytes)
    ) {
      this.#hasRefused = true;
      throw new ErrorReply("ERR too many watched keys");
    }
    this.#charge(addedBytes);
    // Before the read, so that no later creation is missed.
    unseen.forEach((_, name) => this.#track(name));
    try {
      // What the member applies to catch up comes before the read.
      let swapCount = this.#swaps.count;
      const found = await read([...unseen.values()], () => {
        unseen.forEach((_, name) => this.#created.delete(name));
        swapCount = this.#swaps.count;
      });
      this.#swapCounts.set(databaseIndex, this.#swapCounts.get(databaseIndex) ?? swapCount);
      found.forEach((key) => this.#remember(key));
    } catch (error) {
      unseen.forEach((_, name) => this.#forget(name));
      // Nothing if the client has gone meanwhile.
      this.#charge(-Math.min(addedBytes, this.#memoryBytes));
      throw error;
    }
  }

  #charge(bytes: number): void {
    this.#memoryBytes += bytes;
    this.#budget.charge(this.#owner, bytes);
  }

  #remember(key: WatchedKey): void {
    const name = nameOf(key.databaseIndex, key.key);
    // Unless the client has gone meanwhile.
    if (this.#tracked.has(name)) {
      this.#seen.set(name, key);
      if (key.revision !== 0) {
        this.#forget(name);
      }
    }
  }

  #track(name: string): void {
    this.#tracked.add(name);
    this.#missing.add(name, this);
  }

  #forget(name: string): void {
    this.#tracked.delete(name);
    this.#created.delete(name);
    this.#missing.delete(name, this);
  }

  clear(): void {
    this.#charge(-this.#memoryBytes);
    this.#hasRefused = false;
    this.#seen.clear();
    this.#swapCounts.clear();
    this.#tracked.forEach((name) => this.#forget(name));
  }
}
