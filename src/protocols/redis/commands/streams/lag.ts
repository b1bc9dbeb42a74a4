// Computes `entries-read` and `lag` of a consumer group. The number of entries up to an id is known
// at both ends of a stream, and between them while nothing was deleted there.

import type { GroupPosition, StreamEntries, StreamId } from "../../../../state/keyspace/index.ts";

/** How many entries a group has still to read; undefined where Redis does not know it. */
export type LagOf = (position: GroupPosition) => number | undefined;

/**
 * A group's count of reads is what clients have set it to, and may miss entries that were removed
 * under release 0.2. So the entries themselves are counted.
 */
export function lagsIn(entries: StreamEntries): LagOf {
  const counter = new ReadCounter(entries);
  return (position) => {
    const lag = counter.lag(position);
    if (lag === undefined) {
      return lag;
    }
    const { lastId } = entries.state;
    return position.lastId >= lastId ? 0 : entries.count(position.lastId + 1n, lastId);
  };
}

export class ReadCounter {
  readonly #length: number;
  readonly #firstId: StreamId;
  readonly #lastId: StreamId;
  readonly #maxDeletedId: StreamId;
  readonly #added: number;

  constructor(entries: StreamEntries) {
    const { lastId, maxDeletedId, added } = entries.state;
    this.#length = entries.length;
    this.#firstId = entries.firstId;
    this.#lastId = lastId;
    this.#maxDeletedId = maxDeletedId;
    this.#added = added;
  }

  /** Where a group stands that is given the next entry. */
  next({ lastId, read }: GroupPosition, id: StreamId): GroupPosition {
    const isCounted = read !== undefined && lastId >= this.#firstId && !this.hasGapFrom(lastId);
    return { lastId: id, read: isCounted ? read + 1 : this.countUpTo(id) };
  }

  /** By the count of reads; undefined when that is not known. */
  lag({ lastId, read }: GroupPosition): number | undefined {
    if (this.#added === 0 || this.#length === 0) {
      return 0;
    }
    if (lastId < this.#firstId && this.#maxDeletedId < this.#firstId) {
      return this.#length;
    }
    const count = read !== undefined && !this.hasGapFrom(lastId) ? read : this.countUpTo(lastId);
    return count === undefined ? undefined : this.#added - count;
  }

  hasGapFrom(id: StreamId): boolean {
    return this.#length > 0 && this.#maxDeletedId !== 0n && id <= this.#maxDeletedId;
  }

  /** How many entries there ever were up to an id; undefined when that is not known. */
  countUpTo(id: StreamId): number | undefined {
    if (this.#added === 0) {
      return 0;
    }
    if (id === this.#lastId || (this.#length === 0 && id < this.#lastId)) {
      return this.#added;
    }
    if (id > this.#lastId || (id !== 0n && id < this.#maxDeletedId)) {
      return undefined;
    }
    const isWhole = this.#maxDeletedId < this.#firstId;
    if (!isWhole || id > this.#firstId) {
      return undefined;
    }
    return this.#added - this.#length + (id === this.#firstId ? 1 : 0);
  }
}
