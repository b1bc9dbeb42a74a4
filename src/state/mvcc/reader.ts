// Implements the read interface of a store, and the writes of an open transaction.
//
// The operations that data types use change nothing before they miss a record. So where the store
// has a source of records, each is repeated by itself. Their loops are written out: they are the
// hottest calls of all, and one loop for all of them would need a closure for each call.

import type { LeaseId, Revision, Steps } from "../../base/index.ts";
import type {
  Commit,
  Deletion,
  KeyMeta,
  KeyRange,
  PairTest,
  RangeQuery,
  RangeResult,
  StoredEvent,
  StoredKeyValue,
  StoreReader,
  ValueTransaction,
} from "./contract.ts";
import type {
  Presence,
  ReadAhead,
  RowVisitor,
  SearchQuery,
  SearchResult,
  DataReader,
  ValueRow,
} from "../records/contract.ts";
import { readEvent, toCommits } from "./history/event.ts";
import { everyPair } from "./range/every-pair.ts";
import {
  countKeys,
  isUnchangedSince,
  keyAtRank,
  readPresence,
  readValue,
} from "./values/latest.ts";
import { visitEntries } from "./tree/page-walk.ts";
import { range, readAt, readDeletion, readMeta, readPair } from "./range/range.ts";
import { rangeSizeBytes } from "./range/range-size.ts";
import { latest } from "./values/row-walk.ts";
import { readKeys, readRows, visitRows } from "./values/rows.ts";
import { search } from "./values/search.ts";
import { attachedKeyAt, attachmentKey, attachmentsEnd } from "./tree/attachments.ts";
import type { StoreState } from "./state.ts";
import type { Writer } from "./transaction/transaction.ts";

export class Reader implements StoreReader, DataReader {
  protected readonly state: StoreState;

  constructor(state: StoreState) {
    this.state = state;
  }

  get revision(): Revision {
    const { isHalfWritten, revision, visibleRevision } = this.state;
    return (isHalfWritten ? revision : visibleRevision) as Revision;
  }

  get compactedRevision(): Revision {
    return this.state.compacted as Revision;
  }

  /** The state, for reading: all or nothing of each transaction. */
  protected get whole(): StoreState {
    this.state.throwIfHalfWritten();
    return this.state;
  }

  range(query: RangeQuery): RangeResult {
    return range(this.whole, query);
  }

  rangeSizeBytes(keys: KeyRange, keysMax: number, bytesMax: number): number {
    return rangeSizeBytes(this.whole, keys, keysMax, bytesMax);
  }

  everyPair(keys: KeyRange, wantsValues: boolean, test: PairTest): boolean | undefined {
    return everyPair(this.whole, keys, wantsValues, test);
  }

  meta(key: Uint8Array): KeyMeta | undefined {
    for (;;) {
      try {
        return readMeta(this.whole, key);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  deletedAt(key: Uint8Array): Revision | undefined {
    return readDeletion(this.whole, key) as Revision | undefined;
  }

  revisionOf(key: Uint8Array): number {
    return this.meta(key)?.modRevision ?? 0;
  }

  get(key: Uint8Array): StoredKeyValue | undefined {
    return readPair(this.whole, key);
  }

  at(revision: Revision, sub: number): StoredKeyValue | undefined {
    return readAt(this.whole, revision, sub);
  }

  value(key: Uint8Array): Uint8Array | undefined {
    for (;;) {
      try {
        return readValue(this.whole, key);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  presence(key: Uint8Array): Presence {
    for (;;) {
      try {
        return readPresence(this.whole, key);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    for (;;) {
      try {
        return isUnchangedSince(this.whole, key, revision);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  count(start: Uint8Array, end: Uint8Array): number {
    for (;;) {
      try {
        return countKeys(this.whole, start, end);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    for (;;) {
      try {
        return keyAtRank(this.whole, start, end, rank);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  rows(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    readAhead?: ReadAhead,
  ): ValueRow[] {
    return readRows(this.whole, start, end, limit, isReverse, latest, readAhead);
  }

  keys(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    bytesMax?: number,
  ): Uint8Array[] {
    return readKeys(this.whole, start, end, limit, isReverse, latest, bytesMax);
  }

  search(query: SearchQuery): SearchResult {
    return search(this.whole, query);
  }

  visit(
    start: Uint8Array,
    end: Uint8Array,
    limit: number,
    isReverse: boolean,
    wantsValues: boolean,
    visitor: RowVisitor,
  ): void {
    visitRows(this.whole, start, end, limit, isReverse, wantsValues, visitor);
  }

  leaseKeys(lease: LeaseId, limit: number = Number.POSITIVE_INFINITY): Uint8Array[] {
    const keys: Uint8Array[] = [];
    const { leases, pager } = this.whole;
    let absent = 0;
    visitEntries(
      leases,
      attachmentKey(lease),
      attachmentsEnd(lease),
      (page, from, to) => {
        for (let slot = from; slot < to && keys.length < limit; slot++) {
          keys.push(attachedKeyAt(page, slot));
        }
        return keys.length < limit;
      },
      (count) => (absent += count) < limit,
    );
    pager.throwIfMissing();
    return keys;
  }

  hasLeaseKey(lease: LeaseId, begin: Uint8Array, end: Uint8Array | undefined): boolean {
    const { leases, pager } = this.whole;
    let found = false;
    visitEntries(
      leases,
      attachmentKey(lease, begin),
      end === undefined ? attachmentsEnd(lease) : attachmentKey(lease, end),
      (_page, from, to) => {
        found = from < to;
        return !found;
      },
      () => false,
    );
    pager.throwIfMissing();
    return found;
  }

  events(from: Revision, to: Revision, maxEvents: number, firstSub = 0): Commit[] {
    const { history, head } = this.whole;
    const events: StoredEvent[] = [];
    let revision: number = from;
    let sub = firstSub;
    for (;;) {
      const block = history.blockFrom(revision, sub);
      if (block === undefined) {
        return toCommits(events);
      }
      for (let i = block.lowerBound(revision, sub); i < block.count; i++) {
        if (block.revisionAt(i) > to || events.length >= maxEvents) {
          return toCommits(events);
        }
        events.push(readEvent(head, block, i));
      }
      revision = block.lastRevision;
      sub = block.lastSub + 1;
      if (block === history.tail) {
        return toCommits(events);
      }
    }
  }
}

export class OpenTransaction extends Reader implements ValueTransaction {
  readonly #writer: Writer;

  constructor(state: StoreState, writer: Writer) {
    super(state);
    this.#writer = writer;
  }

  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): KeyMeta | undefined {
    for (;;) {
      try {
        return this.#writer.put(key, value, lease);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  delete(key: Uint8Array, wantPrevious: boolean): Deletion {
    for (;;) {
      try {
        return this.#writer.delete(key, wantPrevious);
      } catch (error) {
        this.state.loadOrThrow(error);
      }
    }
  }

  deleteLeaseKeys(lease: LeaseId): Steps<void> {
    return this.#writer.deleteLeaseKeys(lease);
  }

  deleteRange(keys: KeyRange, wantPrevious: boolean): Steps<Deletion> {
    return this.#writer.deleteRange(keys, wantPrevious);
  }
}
