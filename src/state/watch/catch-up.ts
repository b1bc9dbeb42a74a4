// Reads the missed events of watchers that are behind. One read of history serves all watchers
// that need events from there on. The hub delivers them.

import { CorruptionError, lowerBound } from "../../base/index.ts";
import type { Revision, Rng } from "../../base/index.ts";
import { MissingRecords } from "../paging/index.ts";
import type { Commit, StoredEvent, StoreReader } from "../mvcc/contract.ts";
import type { WatchEvent } from "./contract.ts";
import { EventViews } from "./events.ts";
import { RangeIndex } from "./range-index.ts";
import type { Watcher } from "./watcher.ts";

/** What one read sends to all its watchers together, unless a single revision has more. */
const sentBytesMax = 8 * 1024 * 1024;

export interface CatchUpRead {
  /** The last revision read. */
  readonly covered: Revision;
  /** For every watcher that stood in what was read: its events up to `covered`, maybe none. */
  readonly deliveries: readonly {
    readonly watcher: Watcher;
    readonly events: readonly WatchEvent[];
  }[];
  /** Bytes of the events and replaced pairs read. */
  readonly sizeBytes: number;
}

interface ReadGroup {
  readonly watchers: Watcher[];
  /** Their next revisions, in ascending order. */
  readonly starts: Revision[];
  /** Positions of the events in the range. */
  readonly matched: number[];
  /** Batches made so far; watchers that want the same from the same revision share one. */
  readonly batches: {
    readonly variant: number;
    readonly next: Revision;
    readonly events: readonly WatchEvent[];
  }[];
}

/**
 * A read from `watchers[0].next`, which must be the lowest, up to `to` or about `eventsMax` events.
 * It takes steps: the last revision may have very many events, and reaches its watchers whole.
 */
export class CatchUpReading {
  /** If compaction moves on, what is left to read is not what it was: then it must start again. */
  readonly compactedRevision: Revision;
  readonly #covered: Revision;
  readonly #store: StoreReader;
  readonly #events: StoredEvent[] = [];
  /** The last revision has no further events. */
  #isWhole = false;
  readonly #groups: Groups;
  readonly #views: EventViews;
  /** The first event whose replaced pair was not looked for yet. */
  #next = 0;
  /** Where records were missing last: if they still are, they may have come as they once were. */
  #missedAt = -1;
  #eventBytes = 0;

  /** Throws MissingRecords naming all that is not in memory. */
  constructor(
    store: StoreReader,
    watchers: readonly [Watcher, ...Watcher[]],
    to: Revision,
    eventsMax: number,
    rng: Rng,
  ) {
    this.compactedRevision = store.compactedRevision;
    const from = watchers[0].next;
    const read = store.events(from, to, eventsMax);
    checkCommits(read, from, to, store.compactedRevision);
    this.#store = store;
    this.#groups = groupByRange(watchers, read.at(-1)?.revision ?? to, rng);
    const commits = read.slice(0, sendableCount(read, this.#groups));
    this.#covered = commits.at(-1)?.revision ?? to;
    for (const event of read.slice(commits.length).flatMap(({ events }) => events)) {
      this.#eventBytes += event.message.length;
    }
    this.#views = new EventViews(this.#events, store);
    this.#add(commits, eventsMax);
  }

  /** Takes what a read of at most `eventsMax` events has given, and finds who watches them. */
  #add(commits: readonly Commit[], eventsMax: number): void {
    const events = commits.flatMap((commit) => commit.events);
    this.#isWhole = events.length < eventsMax;
    const hits: ReadGroup[] = [];
    for (const event of events) {
      hits.length = 0;
      this.#groups.index.collect(event.key, hits);
      for (const group of hits) {
        group.matched.push(this.#events.length);
      }
      this.#events.push(event);
    }
  }

  /**
   * Reads the next `eventsMax` events, and replaced pairs where a watcher wants them; true while
   * there are more. Throws MissingRecords naming all that these miss: then they are next again.
   */
  step(eventsMax: number): boolean {
    if (!this.#isWhole) {
      const { revision, sub } = this.#events.at(-1) as StoredEvent;
      this.#add(this.#store.events(revision, revision, eventsMax, sub + 1), eventsMax);
    }
    const end = Math.min(this.#next + eventsMax, this.#events.length);
    const missing = new Map<string, Uint8Array>();
    for (const { watchers, matched } of this.#groups.all) {
      const variants = [...new Set(watchers.map(({ variant }) => variant))];
      for (let i = lowerBound(matched, this.#next); (matched[i] ?? end) < end; i++) {
        this.#views.prepare(matched[i] as number, variants, missing);
      }
    }
    if (missing.size > 0) {
      const isRepeated = this.#missedAt === this.#next;
      this.#missedAt = this.#next;
      throw new MissingRecords([...missing.values()], isRepeated);
    }
    for (; this.#next < end; this.#next++) {
      this.#eventBytes += (this.#events[this.#next] as StoredEvent).message.length;
    }
    return !this.#isWhole || end < this.#events.length;
  }

  /** What was read, once no step is left. */
  finish(): CatchUpRead {
    const deliveries: { watcher: Watcher; events: readonly WatchEvent[] }[] = [];
    for (const group of this.#groups.all) {
      for (const watcher of group.watchers.filter(({ next }) => next <= this.#covered)) {
        deliveries.push({ watcher, events: batchFor(group, watcher, this.#events, this.#views) });
      }
    }
    const sizeBytes = this.#eventBytes + this.#views.previousBytes;
    return { covered: this.#covered, deliveries, sizeBytes };
  }
}

/** A watcher's promise has no gaps, so what is read must have none either. */
function checkCommits(
  commits: readonly Commit[],
  from: Revision,
  to: Revision,
  compacted: Revision,
): void {
  let expected: number = from;
  for (const { revision } of commits) {
    // The compacted revision itself may have nothing left but what a reader at it would see.
    if (revision !== expected && !(expected === compacted && revision === expected + 1)) {
      throw new CorruptionError(`history has a gap: revision ${revision} follows ${expected - 1}`);
    }
    expected = revision + 1;
  }
  if (commits.length === 0 && !(from === compacted && to === from)) {
    throw new CorruptionError(`no history from revision ${from} to ${to}`);
  }
}

interface Groups {
  readonly index: RangeIndex<ReadGroup>;
  readonly all: readonly ReadGroup[];
}

function groupByRange(watchers: readonly Watcher[], covered: Revision, rng: Rng): Groups {
  const index = new RangeIndex<ReadGroup>(rng);
  const all: ReadGroup[] = [];
  // So the watchers that share a batch follow each other, and it is encoded once.
  for (const watcher of watchers.toSorted((a, b) => a.next - b.next || a.variant - b.variant)) {
    if (watcher.next > covered) {
      continue;
    }
    let group = index.get(watcher.range);
    if (group === undefined) {
      group = { watchers: [], starts: [], matched: [], batches: [] };
      index.add(watcher.range, group);
      all.push(group);
    }
    group.watchers.push(watcher);
    group.starts.push(watcher.next);
  }
  return { index, all };
}

/** How many of `commits` are sent, if each event counts once for each watcher that hears it. */
function sendableCount(commits: readonly Commit[], { index }: Groups): number {
  const hits: ReadGroup[] = [];
  let sentBytes = 0;
  for (const [at, { revision, events }] of commits.entries()) {
    for (const { key, message } of events) {
      hits.length = 0;
      index.collect(key, hits);
      for (const { starts } of hits) {
        sentBytes += message.length * lowerBound(starts, revision + 1);
      }
    }
    if (sentBytes > sentBytesMax) {
      return Math.max(1, at);
    }
  }
  return commits.length;
}

function batchFor(
  group: ReadGroup,
  watcher: Watcher,
  events: readonly StoredEvent[],
  views: EventViews,
): readonly WatchEvent[] {
  const { variant, next } = watcher;
  for (const batch of group.batches) {
    if (batch.variant === variant && batch.next === next) {
      return batch.events;
    }
  }
  const wanted = group.matched.filter(
    (position) => (events[position] as StoredEvent).revision >= next,
  );
  const made = views.batch(variant, wanted) ?? [];
  group.batches.push({ variant, next, events: made });
  return made;
}
