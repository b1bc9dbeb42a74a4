// The store: implements the operations of contract.ts on a StoreState.

import { assert, partOf } from "../base/index.ts";
import type { LeaseId, Revision, Steps } from "../base/index.ts";
import type { BlockName } from "./cached-blocks.ts";
import { CacheShare } from "./cache-share.ts";
import { CheckpointBuilder } from "./checkpoint.ts";
import { Compactor } from "./compaction.ts";
import type {
  Checkpoint,
  Commit,
  Deletion,
  HashWalk,
  HistoryExport,
  KeyMeta,
  KeyRange,
  PendingLoad,
  Presence,
  RangeQuery,
  RangeResult,
  RowVisitor,
  StoredEvent,
  StoredKeyValue,
  StoreReader,
  Transacted,
  ValueReader,
  ValueRow,
  ValueStore,
  ValueTransaction,
} from "./contract.ts";
import { readEvent, toCommits } from "./event.ts";
import { Exporter } from "./export.ts";
import { KvHash } from "./hash.ts";
import {
  countKeys,
  isUnchangedSince,
  keyAtRank,
  readKeys,
  readPresence,
  readRows,
  readValue,
  visitRows,
} from "./latest.ts";
import { visitEntries } from "./page-walk.ts";
import { range, readAt, readMeta, readPair } from "./range.ts";
import { rangeSizeBytes } from "./range-size.ts";
import { dataRecords, parseRecordKey } from "./record-keys.ts";
import { attachmentKey } from "./state.ts";
import type { StoreState } from "./state.ts";
import { Writer } from "./transaction.ts";

const noBytes = new Uint8Array(0);

class Reader implements StoreReader, ValueReader {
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

  meta(key: Uint8Array): KeyMeta | undefined {
    return readMeta(this.whole, key);
  }

  get(key: Uint8Array): StoredKeyValue | undefined {
    return readPair(this.whole, key);
  }

  at(revision: Revision, sub: number): StoredKeyValue | undefined {
    return readAt(this.whole, revision, sub);
  }

  value(key: Uint8Array): Uint8Array | undefined {
    return readValue(this.whole, key);
  }

  presence(key: Uint8Array): Presence {
    return readPresence(this.whole, key);
  }

  isUnchangedSince(key: Uint8Array, revision: number): boolean {
    return isUnchangedSince(this.whole, key, revision);
  }

  count(start: Uint8Array, end: Uint8Array): number {
    return countKeys(this.whole, start, end);
  }

  keyAt(start: Uint8Array, end: Uint8Array, rank: number): Uint8Array | undefined {
    return keyAtRank(this.whole, start, end, rank);
  }

  rows(start: Uint8Array, end: Uint8Array, limit: number, isReverse: boolean): ValueRow[] {
    return readRows(this.whole, start, end, limit, isReverse);
  }

  keys(start: Uint8Array, end: Uint8Array, limit: number, isReverse: boolean): Uint8Array[] {
    return readKeys(this.whole, start, end, limit, isReverse);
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

  leaseKeys(lease: LeaseId): Uint8Array[] {
    const keys: Uint8Array[] = [];
    const { leases, pager } = this.whole;
    const next = BigInt.asUintN(64, lease + 1n) as LeaseId;
    visitEntries(
      leases,
      attachmentKey(lease, noBytes),
      next === 0n ? undefined : attachmentKey(next, noBytes),
      (page, from, to) => {
        for (let slot = from; slot < to; slot++) {
          keys.push(partOf(page.keyAt(slot), 8));
        }
        return true;
      },
      () => true,
    );
    pager.throwIfMissing();
    return keys;
  }

  hasLeaseKey(lease: LeaseId, begin: Uint8Array, end: Uint8Array | undefined): boolean {
    const { leases, pager } = this.whole;
    const next = BigInt.asUintN(64, lease + 1n) as LeaseId;
    const beyond = next === 0n ? undefined : attachmentKey(next, noBytes);
    let found = false;
    visitEntries(
      leases,
      attachmentKey(lease, begin),
      end === undefined ? beyond : attachmentKey(lease, end),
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

class OpenTransaction extends Reader implements ValueTransaction {
  readonly #writer: Writer;

  constructor(state: StoreState, writer: Writer) {
    super(state);
    this.#writer = writer;
  }

  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): KeyMeta | undefined {
    return this.#writer.put(key, value, lease);
  }

  delete(key: Uint8Array, wantPrevious: boolean): Deletion {
    return this.#writer.delete(key, wantPrevious);
  }

  expectNewKeys(prefix: Uint8Array): void {
    this.#writer.expectNewKeys(prefix);
  }

  deleteKeys(keys: readonly Uint8Array[]): Steps<void> {
    return this.#writer.deleteKeys(keys);
  }

  deleteRange(keys: KeyRange, wantPrevious: boolean): Steps<Deletion> {
    return this.#writer.deleteRange(keys, wantPrevious);
  }
}

/** What the index takes for a key, where nobody adds it up, bytes. */
const keyBytesUsual = 64;

/** Nobody waits for a checkpoint of less: it would free little for what it costs. */
const checkpointBytesMin = 1024 * 1024;

export class MvccStore extends Reader implements ValueStore {
  readonly #writer: Writer;
  readonly #transaction: OpenTransaction;
  readonly #checkpoints: CheckpointBuilder;
  readonly #compactor: Compactor;
  readonly #cacheShare = new CacheShare();
  #open = false;

  constructor(state: StoreState) {
    super(state);
    this.#writer = new Writer(state);
    this.#transaction = new OpenTransaction(state, this.#writer);
    this.#compactor = new Compactor(state);
    this.#checkpoints = new CheckpointBuilder(state);
  }

  transact<T, A>(body: (txn: ValueTransaction, argument: A) => T, argument?: A): Transacted<T> {
    this.#begin();
    try {
      return this.#commit(body(this.#transaction, argument as A));
    } catch (error) {
      this.#writer.undo();
      throw error;
    } finally {
      this.#open = false;
    }
  }

  *transactInSteps<T>(body: (txn: ValueTransaction) => Steps<T>): Steps<Transacted<T>> {
    const { state } = this;
    this.#begin();
    try {
      const steps = body(this.#transaction);
      let step = steps.next();
      while (step.done !== true) {
        state.isHalfWritten = true;
        yield;
        state.isHalfWritten = false;
        step = steps.next();
      }
      return this.#commit(step.value);
    } catch (error) {
      this.#writer.undo();
      throw error;
    } finally {
      this.#open = false;
    }
  }

  #mustBeClosed(): void {
    assert(!this.#open, "a transaction has the store to itself");
  }

  #begin(): void {
    assert(!this.#open, "transactions do not nest");
    this.#open = true;
    this.#writer.begin();
  }

  #commit<T>(value: T): Transacted<T> {
    const { events, keepsEvents, eventCount } = this.#writer;
    if (eventCount === 0) {
      return { value, commit: undefined };
    }
    const { state } = this;
    this.#writer.settle();
    state.revision++;
    state.pager.revision = state.revision;
    this.#writer.commit();
    const revision = state.revision as Revision;
    const commit = keepsEvents
      ? { revision, events }
      : new StoredCommit(this, revision, eventCount);
    return { value, commit };
  }

  compact(revision: Revision): void {
    this.#compactor.begin(revision);
  }

  compactStep(): boolean {
    this.state.throwIfHalfWritten();
    return this.#compactor.step();
  }

  get compactionPending(): boolean {
    return this.#compactor.pending;
  }

  load(
    records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[],
  ): void {
    this.#mustBeClosed();
    loadRecords(this.state, records);
  }

  beginLoad(): PendingLoad {
    const { state } = this;
    const rewritten = state.history.beginLoad();
    return {
      install: (records) => {
        this.#mustBeClosed();
        loadRecords(state, records, rewritten);
      },
      end: () => state.history.endLoad(rewritten),
    };
  }

  checkpoint(): Checkpoint {
    this.#mustBeClosed();
    return this.#checkpoints.take();
  }

  checkpointDone(): void {
    this.#mustBeClosed();
    this.#checkpoints.done();
  }

  get pendingBytes(): number {
    return this.isFullOfChanges ? Number.POSITIVE_INFINITY : this.#checkpoints.pendingBytes;
  }

  get isFullOfChanges(): boolean {
    const { pager, config } = this.state;
    const excessBytesMax = Math.max(checkpointBytesMin, config.memoryBudgetBytes / 8);
    return pager.heldBytes > pager.heldBytesMax + excessBytesMax;
  }

  writeBack(): void {
    this.state.flushBefore = Number.POSITIVE_INFINITY;
  }

  get isWrittenBack(): boolean {
    return this.state.pager.dirtyGroups.size === 0;
  }

  trim(budgetBytes: number = this.state.config.memoryBudgetBytes): void {
    this.#mustBeClosed();
    const { pager, history } = this.state;
    const { pairs } = history.cache;
    const tableBytes = pairs.memoryBytes + this.#compactor.memoryBytes;
    const budget = budgetBytes - pager.joined.bytes - tableBytes;
    if (pager.memoryBytes + history.cache.bytes > budget) {
      // Blocks give way first, but keep a share; then pages.
      const share = this.#cacheShare.ofBlocks(pager.pagesRead, history.cache.misses);
      const blockBytes = Math.max(budget - pager.memoryBytes, budget * share);
      history.cache.evict(blockBytes);
      pager.evict(budget - Math.min(history.cache.bytes, blockBytes));
    }
  }

  beginHash(revision: Revision): HashWalk {
    return new KvHash(this.state, revision);
  }

  beginExport(): HistoryExport {
    return new Exporter(this.state);
  }

  get keyCount(): number {
    return this.state.keys.visible;
  }

  get putBytes(): number {
    return this.state.putBytes;
  }

  get compactedVersions(): number {
    return this.state.compactedVersions;
  }

  get sizeInUseBytes(): number {
    const { keys, leases, history, config } = this.state;
    const indexBytes = config.records === dataRecords ? keys.total * keyBytesUsual : keys.weight;
    return indexBytes + leases.weight + history.tree.weight + history.unindexedBytes;
  }

  get liveBytes(): number {
    return this.state.keys.weight;
  }

  get memoryBytes(): number {
    const { pager, history } = this.state;
    const { joined } = pager;
    const { bytes, pairs } = history.cache;
    const tableBytes = pairs.memoryBytes + this.#compactor.memoryBytes;
    return pager.memoryBytes + joined.bytes + bytes + tableBytes + history.unwrittenBytes;
  }
}

/** One whose events mostly nobody asks for. They are read from history. */
class StoredCommit implements Commit {
  readonly revision: Revision;
  readonly eventCount: number;
  readonly #store: Pick<ValueStore, "events">;

  constructor(store: Pick<ValueStore, "events">, revision: Revision, eventCount: number) {
    this.#store = store;
    this.revision = revision;
    this.eventCount = eventCount;
  }

  get events(): readonly StoredEvent[] {
    return this.#store.events(this.revision, this.revision, this.eventCount)[0]?.events ?? [];
  }
}

/** Hands loaded records to the parts that asked for them. */
export function loadRecords(
  state: StoreState,
  records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[],
  rewritten?: ReadonlySet<BlockName>,
): void {
  const patches = new Map<number, Uint8Array | undefined>();
  for (const { key, value } of records) {
    const name = parseRecordKey(key);
    if (name.kind === "patch") {
      patches.set(name.page, value);
    }
  }
  for (const { key, value } of records) {
    const name = parseRecordKey(key);
    switch (name.kind) {
      case "patch":
        break;
      case "group":
        state.pager.loadGroup(name.tree, name.group, value);
        break;
      case "page":
        state.pager.loadPage(name.page, value, patches.get(name.page));
        break;
      case "block":
        state.history.load(name.revision, name.sub, value, rewritten);
        break;
      default:
        assert(false, "a record that no part asked for");
    }
  }
}
