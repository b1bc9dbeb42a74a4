// Reads the consumers and pending entries of a group in chunks (../long-reads.ts).

import {
  type Consumer,
  type PendingEntry,
  type StreamGroup,
  type StreamId,
  streamIdMax,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import type { Deferring, ReadSnapshot } from "../command.ts";
import { groupOf } from "./access.ts";

const pageEntriesMax = 1_024;
/** Each may have a short list of pending entries. */
const pageConsumersMax = 128;

export interface PendingRange {
  readonly first: StreamId;
  readonly last: StreamId;
  /** Its number; undefined for all. */
  readonly consumer?: number | undefined;
}

export const allPending: PendingRange = { first: 0n, last: streamIdMax };

/** Returns true to end the walk. `owner` is the name of the entry's consumer. */
export type TakePending = (entry: PendingEntry, owner: Uint8Array) => boolean | void;

/** At most `limit` entries that follow `after`. */
type ReadPage = (group: StreamGroup, limit: number, after?: PendingEntry) => PendingEntry[];

export class GroupPages {
  readonly #snapshot: ReadSnapshot;
  readonly #key: Uint8Array;
  readonly #groupName: Uint8Array;
  readonly #pageEntries: number;

  constructor(
    deferring: Deferring,
    snapshot: ReadSnapshot,
    key: Uint8Array,
    groupName: Uint8Array,
  ) {
    this.#snapshot = snapshot;
    this.#key = key;
    this.#groupName = groupName;
    this.#pageEntries = Math.min(pageEntriesMax, deferring.elementsAtOnceMax);
  }

  /** Reads one chunk. */
  #read<T>(read: (group: StreamGroup) => T): ReadSteps<T> {
    return this.#snapshot.read("own", ({ database }) =>
      read(groupOf(database, this.#key, this.#groupName)),
    );
  }

  /** By name. `look` reads what is needed of one, and may be called again; `take` gets that. */
  *consumers<T>(
    look: (group: StreamGroup, consumer: Consumer) => T,
    take: (found: T) => ReadSteps<void> | void,
  ): ReadSteps<void> {
    const limit = Math.min(pageConsumersMax, this.#pageEntries);
    for (let after: Consumer | undefined; ;) {
      const from = after;
      const page = yield* this.#read((group) =>
        group.consumers(limit, from).map((each) => [each, look(group, each)] as const),
      );
      for (const [, found] of page) {
        yield* take(found) ?? [];
      }
      if (page.length < limit) {
        return;
      }
      after = page.at(-1)?.[0];
    }
  }

  /** `take` is known to end the walk after `takenMax` entries. */
  byId(
    { first, last, consumer }: PendingRange,
    take: TakePending,
    takenMax: number = Number.POSITIVE_INFINITY,
  ): ReadSteps<void> {
    return this.#walk(take, Math.min(this.#pageEntries, takenMax), (group, limit, after) => {
      const page: PendingEntry[] = [];
      if (after?.id !== last) {
        const from = after === undefined ? first : after.id + 1n;
        for (const entry of group.walkPending(from, consumer, last)) {
          if (page.push(entry) === limit) {
            break;
          }
        }
      }
      return page;
    });
  }

  /** Those that were not delivered since that time, the longest ago first. */
  idle(deliveredMs: number, take: TakePending): ReadSteps<void> {
    return this.#walk(take, this.#pageEntries, (group, limit, after) =>
      group.listIdle(deliveredMs, limit, after),
    );
  }

  *#walk(take: TakePending, limit: number, read: ReadPage): ReadSteps<void> {
    for (let after: PendingEntry | undefined; ;) {
      const from = after;
      const { page, names } = yield* this.#read((group) => {
        const entries = read(group, limit, from);
        const numbers = [...new Set(entries.map(({ consumer }) => consumer))];
        const named = numbers.map((number) => [number, group.nameOfConsumer(number)] as const);
        return { page: entries, names: new Map(named) };
      });
      // The reply has a name once for each entry. The read may be refused before it is made.
      page.forEach(({ consumer }) => this.#snapshot.work.keep(0, names.get(consumer)?.length ?? 0));
      yield;
      const isOver = page.some((entry) => take(entry, names.get(entry.consumer) as Uint8Array));
      if (isOver || page.length < limit) {
        return;
      }
      after = page.at(-1);
    }
  }
}
