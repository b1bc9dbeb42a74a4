// Lower bounds on the reads and writes of consumer group commands, from a few counts. Each method
// throws TooMuchWork for a command that cannot fit, before it has begun.

import type { Collection } from "../collections/collection.ts";
import { packedElementsMax } from "../collections/packed-map.ts";
import { StreamEntries } from "./stream-entries.ts";
import type { StreamGroup } from "./stream-groups.ts";
import { type StreamId, streamIdMax } from "./stream-ids.ts";

/** By its id, by its consumer and by its time. */
const recordsPerPending = 3;

/** Up to `limit` pending entries from an id on, which are given to a consumer. */
export interface Redelivery {
  readonly first: StreamId;
  readonly limit: number;
  readonly consumer: number;
  readonly nowMs: number;
}

export class GroupCosts {
  readonly #collection: Collection;
  readonly #entries: StreamEntries;
  readonly #group: StreamGroup;

  constructor(group: StreamGroup) {
    this.#collection = group.collection;
    this.#entries = StreamEntries.of(group.collection);
    this.#group = group;
  }

  /** New entries become pending. */
  expectDeliveries(limit: number): void {
    const first = this.#group.position.lastId + 1n;
    if (!this.#collection.isWorthCounting(limit) || first > this.#entries.state.lastId) {
      return;
    }
    const count = Math.min(limit, this.#entries.count(first, streamIdMax));
    if (count > packedElementsMax) {
      this.#expect(count, 2, this.#group.pendingCount(undefined, first));
    }
  }

  /** The consumer gets its own again. */
  expectHistory({ first, limit, consumer, nowMs }: Redelivery): void {
    const count = this.#countPending(limit, consumer, first);
    if (count > 0) {
      const present = count - this.#countDoubtful(consumer, first);
      this.#expect(present, 3, this.#countSince(nowMs - 1));
    }
  }

  /** The consumer gets those of anybody that are idle, at the cost of `reads` for each. */
  expectClaims(
    { first, limit, consumer, nowMs }: Redelivery,
    idleMsMin: number,
    reads: number,
  ): void {
    const count = this.#countPending(limit, undefined, first);
    // A claim may end early at entries that were deleted.
    if (count > 0 && this.#countDoubtful(undefined, first) === 0) {
      const idle = count - this.#countSince(nowMs - Math.max(1, idleMsMin));
      const moved = Math.max(0, idle - this.#group.pendingCount(consumer, first));
      this.#collection.expect(reads * idle, recordsPerPending * idle + 2 * moved);
    }
  }

  /** So many of one consumer are no longer pending. */
  expectRemovals(count: number): void {
    if (this.#collection.isWorthCounting(count)) {
      this.#expect(count, 3);
    }
  }

  /** Nor are the first `count` entries of the stream, which end at `last`. */
  expectTrimming(count: number, last: StreamId): void {
    if (this.#collection.isWorthCounting(count) && this.#lastDoubtfulId() < last) {
      this.#expect(this.#group.pendingCount(undefined, this.#lastDoubtfulId() + 1n, last), 3);
    }
  }

  /** Of `unchanged` entries, only one record may have to be written. */
  #expect(count: number, reads: number, unchanged = 0): void {
    const further = (recordsPerPending - 1) * Math.max(0, count - unchanged);
    this.#collection.expect(reads * count, count + further);
  }

  /** 0 for few. */
  #countPending(limit: number, consumer: number | undefined, first: StreamId): number {
    const isCounted = this.#collection.isWorthCounting(limit) && first <= streamIdMax;
    const count = isCounted ? this.#group.pendingCount(consumer, first) : 0;
    return count > packedElementsMax ? Math.min(limit, count) : 0;
  }

  /** Pending entries that were delivered after that time. */
  #countSince(deliveredMs: number): number {
    return this.#group.pendingCount() - this.#group.countIdle(deliveredMs);
  }

  /** Pending entries that the stream may not have any more. */
  #countDoubtful(consumer: number | undefined, first: StreamId): number {
    const last = this.#lastDoubtfulId();
    return last < first ? 0 : this.#group.pendingCount(consumer, first, last);
  }

  /** Too low where XSETID has hidden deletions. A command that just fits may be refused then. */
  #lastDoubtfulId(): StreamId {
    const { firstId, state } = this.#entries;
    if (firstId === 0n) {
      return streamIdMax;
    }
    return state.maxDeletedId < firstId ? firstId - 1n : state.maxDeletedId;
  }
}
