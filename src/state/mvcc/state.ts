// The in-memory state of a store. The other modules of mvcc implement its operations.

import { assert, CorruptionError } from "../../base/index.ts";
import { blockLayout } from "./tree/block-entry.ts";
import { blockCapacityBytes } from "./history/block-size.ts";
import type { BlockName } from "./cache/cached-blocks.ts";
import type { LoadedRecord, RecordSource } from "../paging/contract.ts";
import { MissingRecords } from "../paging/index.ts";
import { History } from "./history/history.ts";
import { EventHead } from "./history/history-block.ts";
import {
  dataKeyLayout,
  KeyEntry,
  keyLayout,
  leaseLayout,
  modRevisionAt,
  modSubAt,
} from "./tree/key-entry.ts";
import { LocatedKeys } from "./transaction/located-keys.ts";
import { OutdatedBlocks } from "./cache/outdated-blocks.ts";
import { PageTree } from "./tree/page-tree.ts";
import { CountBounds } from "./tree/page-walk.ts";
import { Pager } from "./tree/pager.ts";
import { type Group, groupsOfTree } from "./tree/directory.ts";
import { dataRecords, mainRecords, parseRecordKey } from "./recovery/record-keys.ts";
import type { RecordSpace } from "./recovery/record-keys.ts";
import { PairReader } from "./history/key-value-codec.ts";

export interface StoreConfig {
  /**
   * Memory for pages, directory and cached blocks, bytes. Directory and dirty pages take about
   * half of it at most before pages are written back, cached blocks up to three eighths if they are
   * read (cache/cache-share.ts), clean pages the rest.
   */
  readonly memoryBudgetBytes: number;
  /** Blocks that nobody has read may take so much of it, or a share if that is more. */
  readonly unreadBytesMin: number;
  /** A page is split when it grows larger. */
  readonly pageSizeBytesMax: number;
  /**
   * A history block of small events is sealed when it would grow larger (history/block-size.ts).
   */
  readonly blockSizeBytesTarget: number;
  /** A page group is split when it has more pages. */
  readonly groupPagesMax: number;
  /** Events since the oldest change not written back, bytes: bounds the redo of a restart. */
  readonly redoSizeBytesMax: number;
  /** Bounds the number of those events: a small one takes nearly as long as a large one. */
  readonly redoEventsMax: number;
  /**
   * Beyond this many keys the bound on bytes falls, to a quarter at four times as many. The more
   * keys there are, the more events of a redo must load a page from the disk.
   */
  readonly redoKeysMany: number;
  /** What may be written beyond the pace of compaction however small the store is, bytes. */
  readonly compactionDebtBytesMin: number;
  /** Keys that a deletion looks at before it pauses. */
  readonly stepKeysMax: number;
  /** Where the records of the store lie in the engine. */
  readonly records: RecordSpace;
}

export const storeConfigDefault: StoreConfig = {
  memoryBudgetBytes: 256 * 1024 * 1024,
  unreadBytesMin: 128 * 1024 * 1024,
  pageSizeBytesMax: 8 * 1024,
  blockSizeBytesTarget: 8 * 1024,
  groupPagesMax: 128,
  redoSizeBytesMax: 128 * 1024 * 1024,
  redoEventsMax: Number.POSITIVE_INFINITY,
  redoKeysMany: Number.POSITIVE_INFINITY,
  compactionDebtBytesMin: 64 * 1024 * 1024,
  stepKeysMax: 256,
  records: mainRecords,
};

/** Meta as a checkpoint makes it durable. */
export interface StoreMeta {
  readonly revision: number;
  readonly compacted: number;
  /** Every event up to it is in the pages as written. */
  readonly redoRevision: number;
  /** First position of the block where reading begins in redo. */
  readonly redoStart: { readonly revision: number; readonly sub: number };
  /** Compaction has walked the events up to this revision, and its marks are written. */
  readonly walked: number;
  readonly nextPage: number;
  readonly nextGroup: number;
  /** Number of the checkpoint. */
  readonly stamp: number;
}

export const emptyMeta: StoreMeta = {
  revision: 1,
  compacted: 0,
  redoRevision: 1,
  redoStart: { revision: 2, sub: 0 },
  walked: 0,
  nextPage: 1,
  nextGroup: 1,
  stamp: 0,
};

/** What the index takes for a key, where nobody adds it up, bytes. */
const keyBytesUsual = 64;

export class StoreState {
  /** Of the blocks that searches for old versions have looked into, each time. It only grows. */
  versionBytes = 0;
  readonly config: StoreConfig;
  readonly pager: Pager;
  readonly keys: PageTree;
  /** Of `keys`, for the transaction that is in progress. */
  readonly located: LocatedKeys;
  readonly leases: PageTree;
  readonly history: History;
  /** Not in the data store, which soon compacts by itself. */
  readonly outdated: OutdatedBlocks | undefined;
  revision: number;
  compacted: number;
  /** The newest revision that reads may see: inside a transaction that wrote, its own. */
  visibleRevision: number;
  /** A transaction has paused: what it has written so far is nobody else's to see. */
  isHalfWritten = false;
  /** Compaction has walked the events up to here. */
  walked: number;
  stamp: number;
  /** Totals since the store was opened. */
  putBytes = 0;
  compactedVersions = 0;
  /** Dead bytes in blocks, as far as they were marked since then. */
  unsweptBytes = 0;
  /** Compaction waits for a checkpoint, and for the tail to be sealed in it. */
  checkpointWanted = false;
  walkNeedsTail = false;
  /** Groups dirty since before this revision are to be written: for compaction, or all. */
  flushBefore = 0;
  /** Bounds as the last finished checkpoint left them; see compaction/compaction.ts. */
  durable: { readonly redoRevision: number; readonly walked: number };
  /** The revisions of readers that are not released yet (`ValueStore.pin`). */
  readonly pinned: number[] = [];
  /** See `ValueStore.withSource`. */
  source: RecordSource | undefined;
  /** Scratch, for one operation at a time. */
  readonly entry: KeyEntry;
  readonly head = new EventHead();
  readonly pair = new PairReader();
  readonly countBounds = new CountBounds();

  constructor(config: StoreConfig, meta: StoreMeta, groups: readonly Group[]) {
    this.config = config;
    this.pager = new Pager(config);
    this.pager.nextPage = meta.nextPage;
    this.pager.nextGroup = meta.nextGroup;
    this.pager.revision = meta.redoRevision;
    const of = (tree: number): Group[] => groupsOfTree(groups, tree);
    const isOfData = config.records === dataRecords;
    this.entry = new KeyEntry(isOfData);
    const layout = isOfData ? dataKeyLayout : keyLayout;
    this.keys = new PageTree(layout, this.pager, of(keyLayout.id));
    this.located = new LocatedKeys(this.keys);
    this.leases = new PageTree(leaseLayout, this.pager, of(leaseLayout.id));
    this.history = new History(this.pager, of(blockLayout.id), (bodyBytes) =>
      blockCapacityBytes(this, bodyBytes),
    );
    this.outdated = isOfData
      ? undefined
      : new OutdatedBlocks(this.history.cache, config.memoryBudgetBytes);
    this.revision = meta.revision;
    this.visibleRevision = meta.revision;
    this.compacted = meta.compacted;
    this.walked = meta.walked;
    this.stamp = meta.stamp;
    this.durable = { redoRevision: meta.redoRevision, walked: meta.walked };
  }

  /** Rises with each event. */
  get writtenBytes(): number {
    return this.history.starts.endBytes;
  }

  get sizeInUseBytes(): number {
    const { keys, leases, history, config } = this;
    const indexBytes = config.records === dataRecords ? keys.total * keyBytesUsual : keys.weight;
    return indexBytes + leases.weight + history.tree.weight + history.unindexedBytes;
  }

  /** Must be called before anything is read or changed from outside a transaction. */
  throwIfHalfWritten(): void {
    if (this.isHalfWritten) {
      throw new MissingRecords([]);
    }
  }

  /** Hands loaded records to the parts that asked for them. */
  load(records: readonly LoadedRecord[], rewritten?: ReadonlySet<BlockName>): void {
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
          this.pager.loadGroup(name.tree, name.group, value);
          break;
        case "page":
          this.pager.loadPage(name.page, value, patches.get(name.page));
          break;
        case "block":
          this.history.load(name.revision, name.sub, value, rewritten);
          break;
        default:
          assert(false, "a record that no part asked for");
      }
    }
  }

  /** Returns if `error` named records, and the source has given them. Else throws it. */
  loadOrThrow(error: unknown): void {
    const records = error instanceof MissingRecords ? this.source?.(error) : undefined;
    if (records === undefined) {
      throw error;
    }
    this.load(records);
  }

  treeOf(id: number): PageTree {
    const { keys, leases, history } = this;
    return id === keyLayout.id ? keys : id === leaseLayout.id ? leases : history.tree;
  }

  /** Reads the newest pair of a key that exists, and was located at the slot. Notes its place. */
  readNewest(slot: number, key: Uint8Array): PairReader {
    const { keys, history, pair } = this;
    this.mustFind(modRevisionAt(keys.page, slot), modSubAt(keys.page, slot));
    const { block } = history;
    const offset = block.fieldAt(history.index);
    history.cache.pairs.note(key, block, offset);
    pair.read(block.bytes, offset);
    return pair;
  }

  /** `history.find` of an event that a page or another event points to. */
  mustFind(revision: number, sub: number): void {
    if (!this.history.find(revision, sub)) {
      throw new CorruptionError(`event ${revision}.${sub} is missing from history`);
    }
  }
}
