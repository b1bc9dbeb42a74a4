// The watch hub delivers every commit to the watchers whose range it touches.
//
// It gives etcd's guarantees: events are ordered, unique, atomic (all events of a revision in one
// notice), reliable (no gaps) and resumable from any revision that is not compacted. A progress
// notice is sent only when nothing up to its revision is outstanding.
//
// A watcher is either synced or behind. Synced watchers are in an index by range, and `publish`
// gives them each commit. Watchers that are behind read history from their next revision
// (`catchUp`) until they are synced again. A watcher falls behind when its client does not take
// events or when a previous pair is not in memory. Only its next revision is stored then, so a
// slow client costs no memory and delays nobody.
//
// The owner calls, on one thread:
//   - `publish` for each commit in order, right after it was applied
//   - `catchUp` while `hasCatchUp` is true; it loads the records that MissingRecords names.
//     `onCatchUp` tells when a client's request has made it true
//   - `progress` with the time, several times a second
//   - `adopt` on the hub of a store that replaces another
//
// Read next: watcher.ts (states), registry.ts (transitions), catch-up.ts.

import { assert } from "../../base/index.ts";
import type { Revision, Rng } from "../../base/index.ts";
import { MissingRecords } from "../paging/index.ts";
import type { Commit, StoredEvent, StoreReader } from "../mvcc/contract.ts";
import { CatchUpReading } from "./catch-up.ts";
import type { CatchUpRead } from "./catch-up.ts";
import type { WatchEvent, WatchStream, WatchStreamSink } from "./contract.ts";
import { EventViews } from "./events.ts";
import { WatchRegistry } from "./registry.ts";
import { hasProgress, HubStream } from "./stream.ts";
import { variantCount, variantPrevious } from "./watcher.ts";
import type { StreamState, Watcher, WatchGroup } from "./watcher.ts";

/** Watchers served by one step of catching up, and looked at to find them (etcd takes 512). */
const stepWatchersMax = 512;
const stepScanMax = 4096;
/** A step reads fewer events when they are large, so that it holds about this much, bytes. */
const stepSizeBytesTarget = 1024 * 1024;
const stepEventsStart = 64;
const stepEventsDefault = 1000;
/** More replaced pairs than this are not read as part of a commit: it would take too long. */
const livePairsMax = 1000;
/** A commit of more events is read from history, in steps, by all watchers if they are few. */
const liveEventsMax = 10_000;

export interface WatchHubOptions {
  /** Spreads progress notices, and seeds the index. */
  readonly rng: Rng;
  /** Between progress notices of one stream, milliseconds; up to a tenth is added at random. */
  readonly progressIntervalMs: number;
}

export interface WatchHubStats {
  readonly streams: number;
  readonly watchers: number;
  /** Watchers that miss events, for whatever reason. */
  readonly slowWatchers: number;
  /** Events delivered since start, counted once for each watcher. */
  readonly eventsDelivered: number;
  /** Revisions that watchers are behind, added up: the events they wait for, at most. */
  readonly revisionsPending: number;
}

export class WatchHub {
  #registry: WatchRegistry;
  readonly #rng: Rng;
  readonly #progressIntervalMs: number;
  /** The earliest due time of any stream. */
  #progressDueMs = Number.POSITIVE_INFINITY;
  #stepEvents = stepEventsStart;
  #eventsDelivered = 0;
  readonly #hits: WatchGroup[] = [];
  /** A read that takes several steps. */
  #reading: CatchUpReading | undefined;

  constructor(store: StoreReader, options: WatchHubOptions) {
    this.#rng = options.rng;
    this.#progressIntervalMs = options.progressIntervalMs;
    this.#registry = new WatchRegistry(store, options.rng);
  }

  /** Watchers wait for `catchUp`. */
  get hasCatchUp(): boolean {
    return this.#registry.behind.size > 0;
  }

  /**
   * `callback` runs whenever `hasCatchUp` has become true. It must not call the hub, only have
   * `catchUp` called soon. A hub that adopts this one's streams keeps it.
   */
  onCatchUp(callback: () => void): void {
    this.#registry.onCatchUp = callback;
  }

  stats(): WatchHubStats {
    const { streams, watcherCount, behind, stalledCount, revision } = this.#registry;
    let revisionsPending = 0;
    for (const watcher of behind) {
      revisionsPending += Math.max(0, revision + 1 - watcher.next);
    }
    for (const stream of stalledCount > 0 ? streams : []) {
      for (const watcher of stream.stalled) {
        revisionsPending += Math.max(0, revision + 1 - watcher.next);
      }
    }
    return {
      streams: streams.size,
      watchers: watcherCount,
      slowWatchers: behind.size + stalledCount,
      eventsDelivered: this.#eventsDelivered,
      revisionsPending,
    };
  }

  openStream(sink: WatchStreamSink): WatchStream {
    return new HubStream(this.#registry, sink);
  }

  /** Gives a commit to the synced watchers that it concerns. Only a bump skips revisions. */
  publish(commit: Commit): void {
    const registry = this.#registry;
    if (commit.revision !== registry.revision + 1) {
      const isBump = commit.revision === registry.store.compactedRevision;
      assert(isBump, `published revision ${commit.revision} after ${registry.revision}`);
      // Every watcher falls behind, and is then told of the compaction.
      registry.replaceStore(registry.store);
      return;
    }
    registry.revision = commit.revision;
    if (registry.index.size === 0) {
      return;
    }
    const { eventCount = commit.events.length } = commit;
    if (eventCount > liveEventsMax && registry.watcherCount <= stepWatchersMax) {
      registry.postpone(commit.revision);
      return;
    }
    const { events } = commit;
    const touched = this.#match(events);
    if (touched.length > 0) {
      const views = new EventViews(events, registry.store);
      for (const group of touched) {
        this.#publishToGroup(group, views, commit.revision);
      }
    }
  }

  /**
   * One bounded step of catching up, about `eventsMax` events at most; true while more is to do.
   * May throw MissingRecords: then no events were delivered, and the step must be called again
   * once the records are loaded.
   */
  catchUp(eventsMax: number = stepEventsDefault): boolean {
    const { compactedRevision } = this.#registry.store;
    const begun = this.#reading;
    const read = begun?.compactedRevision === compactedRevision ? begun : this.#read(eventsMax);
    // One that misses records in its first step starts again, with what is committed by then.
    const isMoreLeft = read?.step(eventsMax) === true;
    if (read !== undefined && !isMoreLeft) {
      this.#deliver(read.finish(), eventsMax);
    }
    this.#reading = isMoreLeft && this.hasCatchUp ? read : undefined;
    return this.hasCatchUp;
  }

  #read(eventsMax: number): CatchUpReading | undefined {
    const { store, revision } = this.#registry;
    const [head, ...others] = this.#takeCandidates();
    const stepEvents = Math.min(this.#stepEvents, eventsMax);
    return head && new CatchUpReading(store, [head, ...others], revision, stepEvents, this.#rng);
  }

  /** Sends periodic progress notices that are due at `nowMs`, a monotonic time. */
  progress(nowMs: number): void {
    const registry = this.#registry;
    if (nowMs < this.#progressDueMs && !registry.progressAdded) {
      return;
    }
    registry.progressAdded = false;
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const stream of registry.streams) {
      if (stream.progressCount === 0) {
        continue;
      }
      stream.progressDueMs ??= nowMs + this.#progressDelayMs();
      if (nowMs >= stream.progressDueMs) {
        this.#notifyProgress(stream);
        // Counted from now, each interval would be rounded up to that of the calls.
        const hasMissedOne = nowMs - stream.progressDueMs >= this.#progressIntervalMs;
        stream.progressDueMs =
          (hasMissedOne ? nowMs : stream.progressDueMs) + this.#progressDelayMs();
      }
      earliestMs = Math.min(earliestMs, stream.progressDueMs);
    }
    this.#progressDueMs = earliestMs;
  }

  /**
   * Takes over the streams of the hub before, whose store was replaced by this hub's (a snapshot
   * was installed). What came between is history to catch up with: every watcher continues at its
   * own next revision, so nothing comes twice, nothing earlier comes again, and one whose position
   * has been compacted is told so. This hub must have no streams of its own yet.
   */
  adopt(before: WatchHub): void {
    const own = this.#registry;
    assert(own.streams.size === 0, "a hub with streams cannot adopt others");
    this.#registry = before.#registry;
    this.#registry.replaceStore(own.store);
    this.#registry.progressAdded = true;
  }

  /** Forgets all streams, silently; what is called on them afterwards does nothing. */
  close(): void {
    for (const stream of this.#registry.streams) {
      this.#registry.closeStream(stream);
    }
  }

  /** Groups with events in their range; `matched` of each says which. */
  #match(events: readonly StoredEvent[]): WatchGroup[] {
    const hits = this.#hits;
    const touched: WatchGroup[] = [];
    for (let position = 0; position < events.length; position++) {
      hits.length = 0;
      this.#registry.index.collect((events[position] as StoredEvent).key, hits);
      for (const group of hits) {
        if (group.matched.push(position) === 1) {
          touched.push(group);
        }
      }
    }
    return touched;
  }

  #publishToGroup(group: WatchGroup, views: EventViews, revision: Revision): void {
    for (let variant = 0; variant < variantCount; variant++) {
      const members = group.members[variant];
      if (members !== undefined && members.size > 0) {
        const events = eventsNow(views, variant, group.matched);
        if (events === undefined || events.length > 0) {
          this.#publishToMembers(members, events, revision);
        }
      }
    }
    group.matched.length = 0;
  }

  /** `events` is undefined when they cannot be given now. */
  #publishToMembers(
    members: ReadonlySet<Watcher>,
    events: readonly WatchEvent[] | undefined,
    revision: Revision,
  ): void {
    const next = (revision + 1) as Revision;
    for (const watcher of members) {
      // Not its time yet, or made by a callback of this very publication.
      if (watcher.next > revision) {
        continue;
      }
      const { sink } = watcher.stream;
      if (events === undefined || !sink.writable) {
        this.#registry.fallBehind(watcher, revision);
        continue;
      }
      watcher.next = next;
      watcher.quiet = false;
      this.#eventsDelivered += events.length;
      sink.notify({ kind: "events", watchId: watcher.id, revision, events });
    }
  }

  /** The first watcher in the queue that can be served, and those that its read can serve too. */
  #takeCandidates(): Watcher[] {
    const registry = this.#registry;
    const compactedRevision = registry.store.compactedRevision;
    const taken: Watcher[] = [];
    let scanned = 0;
    for (const watcher of registry.behind) {
      if (scanned++ === stepScanMax || taken.length === stepWatchersMax) {
        break;
      }
      if (watcher.next < compactedRevision) {
        registry.remove(watcher);
        watcher.stream.sink.notify({ kind: "compacted", watchId: watcher.id, compactedRevision });
      } else if (!watcher.stream.sink.writable) {
        registry.stall(watcher);
      } else if (taken[0] === undefined || watcher.next >= taken[0].next) {
        taken.push(watcher);
      }
    }
    return taken;
  }

  #deliver(read: CatchUpRead, eventsMax: number): void {
    const registry = this.#registry;
    const { revision } = registry;
    const next = (read.covered + 1) as Revision;
    for (const { watcher, events } of read.deliveries) {
      const { sink } = watcher.stream;
      if (watcher.state !== "behind") {
        continue;
      }
      if (events.length === 0) {
        registry.advance(watcher, next);
      } else if (sink.writable) {
        registry.advance(watcher, next);
        watcher.quiet = false;
        this.#eventsDelivered += events.length;
        sink.notify({ kind: "events", watchId: watcher.id, revision, events });
      } else {
        registry.stall(watcher);
      }
    }
    if (read.sizeBytes > stepSizeBytesTarget) {
      this.#stepEvents = Math.max(1, this.#stepEvents >>> 1);
    } else if (read.sizeBytes < stepSizeBytesTarget / 4) {
      this.#stepEvents = Math.max(1, Math.min(this.#stepEvents * 2, eventsMax));
    }
  }

  #notifyProgress(stream: StreamState): void {
    const { revision } = this.#registry;
    for (const watcher of stream.watchers.values()) {
      if (!watcher.progressNotify) {
        continue;
      }
      if (watcher.quiet && hasProgress(watcher, revision) && stream.sink.writable) {
        stream.sink.notify({ kind: "progress", watchId: watcher.id, revision });
      }
      watcher.quiet = true;
    }
  }

  #progressDelayMs(): number {
    const tenthMs = Math.floor(this.#progressIntervalMs / 10);
    return this.#progressIntervalMs + (tenthMs > 0 ? this.#rng.below(tenthMs) : 0);
  }
}

/** The events for a variant, or undefined where they must be read later. */
function eventsNow(
  views: EventViews,
  variant: number,
  matched: readonly number[],
): readonly WatchEvent[] | undefined {
  if ((variant & variantPrevious) !== 0 && matched.length > livePairsMax) {
    return undefined;
  }
  try {
    return views.batch(variant, matched);
  } catch (error) {
    if (error instanceof MissingRecords) {
      return undefined;
    }
    throw error;
  }
}
