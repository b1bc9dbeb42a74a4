// The store: implements the operations of contract.ts on a StoreState.

import { assert, must } from "../../base/index.ts";
import type { Revision, Steps } from "../../base/index.ts";
import { CacheShare, unreadBytesMax } from "./cache/cache-share.ts";
import { CheckpointBuilder } from "./recovery/checkpoint.ts";
import { Compactor } from "./compaction/compaction.ts";
import type {
  Commit,
  HashWalk,
  HistoryExport,
  StoredEvent,
  Transacted,
  ValueStore,
  ValueTransaction,
} from "./contract.ts";
import type { PinnedReader } from "../records/contract.ts";
import type { Checkpoint, LoadedRecord, PendingLoad, RecordSource } from "../paging/contract.ts";
import { Exporter } from "./backup/export.ts";
import { KvHash } from "./backup/hash.ts";
import { NewestPositions } from "./backup/newest-positions.ts";
import { isOrphan } from "./recovery/orphans.ts";
import { PinnedRevision } from "./values/pinned-revision.ts";
import { weightBelow } from "./values/weight-below.ts";
import { OpenTransaction, Reader } from "./reader.ts";
import type { StoreState } from "./state.ts";
import { Writer } from "./transaction/transaction.ts";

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
    state.revision++;
    state.pager.revision = state.revision;
    this.#writer.commit();
    const revision = state.revision as Revision;
    state.outdated?.noteCommit(revision, keepsEvents ? events : undefined);
    const commit = keepsEvents
      ? { revision, events }
      : new StoredCommit(this, revision, eventCount);
    return { value, commit };
  }

  compact(revision: Revision): void {
    this.#compactor.begin(revision);
  }

  skipTo(revision: Revision): Commit {
    assert(revision > this.revision, "revisions do not go back");
    const { commit } = this.transact(() => this.#writer.markAt(revision));
    this.compact(revision);
    return must(commit, "the mark is an event");
  }

  compactStep(): boolean {
    this.state.throwIfHalfWritten();
    return this.#compactor.step();
  }

  get compactionPending(): boolean {
    return this.#compactor.pending;
  }

  get isCompactionBehind(): boolean {
    return this.#compactor.isBehind;
  }

  load(records: readonly LoadedRecord[]): void {
    this.#mustBeClosed();
    this.state.load(records);
  }

  beginLoad(): PendingLoad {
    const { state } = this;
    const rewritten = state.history.beginLoad();
    return {
      install: (records) => {
        this.#mustBeClosed();
        state.load(records, rewritten);
      },
      end: () => state.history.endLoad(rewritten),
    };
  }

  withSource<T>(source: RecordSource, work: () => T): T {
    this.state.source = source;
    try {
      return work();
    } finally {
      this.state.source = undefined;
    }
  }

  pin(): PinnedReader {
    return new PinnedRevision(this.whole);
  }

  get isPinned(): boolean {
    return this.state.pinned.length > 0;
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
    const { pager, history, config } = this.state;
    const excessBytesMax = Math.max(checkpointBytesMin, config.memoryBudgetBytes / 8);
    return Math.max(pager.heldBytes - pager.heldBytesMax, history.appendedBytes) > excessBytesMax;
  }

  writeBack(): void {
    this.state.flushBefore = Number.POSITIVE_INFINITY;
  }

  get isWrittenBack(): boolean {
    return this.state.pager.dirtyGroups.size === 0;
  }

  trim(budgetBytes: number = this.state.config.memoryBudgetBytes): void {
    this.#mustBeClosed();
    const { pager, history, outdated, compacted } = this.state;
    outdated?.drop(compacted);
    history.cache.evictUnread(unreadBytesMax(this.state.config, budgetBytes));
    const { pairs } = history.cache;
    const tableBytes = pairs.memoryBytes + this.#compactor.memoryBytes;
    // As much as two full checkpoints have. A single huge command must not empty the caches.
    const unwrittenBytes = Math.min(history.unwrittenBytes, budgetBytes / 4);
    const budget = budgetBytes - pager.joined.bytes - tableBytes - unwrittenBytes;
    if (pager.memoryBytes + history.cache.bytes > budget) {
      // Blocks give way first, but keep a share; then pages.
      const share = this.#cacheShare.ofBlocks(pager.pagesRead, history.cache.misses);
      const blockBytes = Math.max(budget - pager.memoryBytes, budget * share);
      history.cache.evict(blockBytes);
      pager.evict(budget - Math.min(history.cache.bytes, blockBytes));
    }
  }

  condense(): void {
    this.#mustBeClosed();
    this.state.history.cache.condense(this.state.config.memoryBudgetBytes / 2);
  }

  beginHash(revision: Revision): HashWalk {
    return new KvHash(this.state, revision);
  }

  beginCopyHash(revision: Revision): HashWalk {
    return new KvHash(
      this.state,
      revision,
      new NewestPositions(this.state, revision, { checksKeys: true }),
    );
  }

  beginExport(): HistoryExport {
    return new Exporter(this.state);
  }

  isOrphan(key: Uint8Array): boolean {
    return isOrphan(this.whole, key);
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
    return this.state.sizeInUseBytes;
  }

  get unsweptBytes(): number {
    return this.state.unsweptBytes;
  }

  get liveBytes(): number {
    return this.state.keys.weight;
  }

  liveBytesBelow(key: Uint8Array): number {
    return weightBelow(this.whole.keys, key);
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
