// Decides what each checkpoint writes to the engine.
//
// Every checkpoint contains the history blocks since the last one, blocks that compaction rewrote,
// and the store's meta record. It also contains groups of changed pages, the longest-changed
// first, while one of these holds:
//   - changed pages take more than half of the memory budget
//   - a redo would soon read more than its limit (redo-schedule.ts)
//   - compaction waits for its marks to become durable, or the member is stopping
// Thus many changes of a page share one write, writes are spread evenly, and a restart has a
// bounded redo. `redoRevision` in the meta record is the smallest revision since which a group has
// unwritten changes.

import { assert, CorruptionError, varintLength, writeVarint } from "../../../base/index.ts";
import type { BatchOperation } from "../../../storage/engine/engine.ts";
import { blockLayout } from "../tree/block-entry.ts";
import type { Checkpoint } from "../../paging/contract.ts";
import { encodeGroup } from "../tree/directory.ts";
import type { Group, PageRef } from "../tree/directory.ts";
import type { BlockRewrite } from "../history/history.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { VarintReader } from "../numbers.ts";
import type { Page } from "../tree/page.ts";
import { makePatch } from "../tree/page-parts.ts";
import type { RecordSpace } from "./record-keys.ts";
import { type DueGroups, dueGroups } from "./redo-schedule.ts";
import type { StoreMeta, StoreState } from "../state.ts";

const metaFormat = 1;
/**
 * So many pages read between two checkpoints say that not all are in memory. Pages are written
 * apart from the engine's rows then: LevelDB merges its tables again and again when it searches
 * them much, and would write the pages in them each time. Where few are read, their dead versions
 * take less space among the rows.
 */
const pagesReadMany = 100;
/**
 * Pages that one checkpoint writes because the member is stopping, or for compaction, bytes: who
 * stops a member gives it some seconds, and can only end it between two checkpoints.
 */
const flushBytesMax = 16 * 1024 * 1024;
/**
 * Records of a checkpoint, beyond which pages that can wait are left to the next one. Nothing else
 * runs while they are made, and the bytes above could be those of 50,000 patches.
 */
const recordsMax = 2_048;
/** Bytes of pages that a busy member writes for compaction, for each byte of new history. */
const compactionPace = 2;
/**
 * With so much new history in a checkpoint the member is busy, and compaction's pages are written
 * at that pace. All at once, compressing and merging them would take most of its CPU time.
 */
const busyBytesMin = 256 * 1024;

interface InFlight {
  readonly blocks: number;
  readonly rewrites: readonly BlockRewrite[];
  readonly redoRevision: number;
  readonly walked: number;
}

/** Whether a group is written. `place` is its index among the changed ones, the oldest first. */
type Policy = (group: Group, place: number) => boolean;

class Batch {
  readonly operations: BatchOperation[] = [];
  sizeBytes = 0;

  put(key: Uint8Array, value: Uint8Array, isApart = false): void {
    this.operations.push({ kind: "put", key, value, isApart });
    this.sizeBytes += key.length + value.length;
  }

  delete(key: Uint8Array): void {
    this.operations.push({ kind: "delete", key });
    this.sizeBytes += key.length;
  }
}

export class CheckpointBuilder {
  readonly #state: StoreState;
  #inFlight: InFlight | undefined;
  /** The tail as last written. */
  #tail: HistoryBlock | undefined;
  #tailEnd = 0;
  #writesPagesApart = false;
  /** How many pages had been read when the last one was taken. */
  #pagesRead = 0;
  /** The last one has left pages for its size alone. */
  #isCutShort = false;

  constructor(state: StoreState) {
    this.#state = state;
    this.#tail = state.history.tail;
    this.#tailEnd = state.history.tail.end;
  }

  get pendingBytes(): number {
    const { history, pager, checkpointWanted } = this.#state;
    const excessBytes = Math.max(0, pager.heldBytes - pager.heldBytesMax);
    // Of a swept block half is left at most.
    const rewrittenBytes = Math.ceil(history.replacedBytes / 2);
    const wantedBytes = this.#isCutShort ? flushBytesMax : Number(checkpointWanted);
    return history.appendedBytes + rewrittenBytes + excessBytes + wantedBytes;
  }

  take(): Checkpoint {
    assert(this.#inFlight === undefined, "the last checkpoint is not done");
    const state = this.#state;
    const { history, pager } = state;
    const batch = new Batch();
    this.#writesPagesApart =
      pager.pagesRead - this.#pagesRead >= pagesReadMany ||
      (this.#isCutShort && this.#writesPagesApart);
    this.#pagesRead = pager.pagesRead;
    state.stamp++;
    // The tail is copied, and stored among the engine's rows: too costly for a large value.
    if (state.walkNeedsTail || history.tail.recordBytes > state.config.blockSizeBytesTarget) {
      history.sealTail(0);
    }
    state.walkNeedsTail = false;
    state.checkpointWanted = false;
    this.#takeHistory(batch);
    const rewrites = this.#takeRewrites(batch);
    const groups = oldestFirst(pager.dirtyGroups);
    this.#isCutShort = false;
    this.#takeGroups(batch, groups, this.#policy(batch, dueGroups(state, groups)));
    const { redoRevision, walked } = dirtyBounds(state);
    const meta: StoreMeta = {
      revision: state.revision,
      compacted: state.compacted,
      redoRevision,
      redoStart: history.starts.redoStart(redoRevision),
      walked,
      nextPage: pager.nextPage,
      nextGroup: pager.nextGroup,
      stamp: state.stamp,
    };
    batch.put(pager.records.metaKey, encodeMeta(meta));
    history.appendedBytes = 0;
    history.replacedBytes = 0;
    this.#inFlight = { blocks: history.pending.length, rewrites, redoRevision, walked };
    return { operations: batch.operations, sizeBytes: batch.sizeBytes };
  }

  done(): void {
    const inFlight = this.#inFlight;
    assert(inFlight !== undefined, "no checkpoint is out");
    this.#inFlight = undefined;
    const { history, outdated, pager } = this.#state;
    const written = history.pending.slice(0, inFlight.blocks);
    history.settle(inFlight.blocks);
    written.forEach((block) => outdated?.noteWritten(block));
    history.settleRewrites(inFlight.rewrites);
    pager.checkpointDone();
    this.#state.durable = { redoRevision: inFlight.redoRevision, walked: inFlight.walked };
  }

  /**
   * Some of the groups that a part of a redo has changed; undefined when none is left. The redo
   * still begins where `meta` says, for the other groups and the block tree.
   */
  takeRedone(meta: StoreMeta): readonly BatchOperation[] | undefined {
    const state = this.#state;
    const { pager } = state;
    const batch = new Batch();
    const bytesMax = Math.min(state.config.memoryBudgetBytes / 16, flushBytesMax);
    this.#writesPagesApart = true;
    state.stamp++;
    this.#takeGroups(
      batch,
      oldestFirst(pager.dirtyGroups),
      ({ tree, forced }) => tree !== blockLayout.id && (forced || batch.sizeBytes < bytesMax),
    );
    if (batch.operations.length === 0) {
      return undefined;
    }
    const { nextPage, nextGroup } = pager;
    batch.put(
      pager.records.metaKey,
      encodeMeta({ ...meta, nextPage, nextGroup, stamp: state.stamp }),
    );
    return batch.operations;
  }

  #takeHistory(batch: Batch): void {
    const { history, pager } = this.#state;
    const { records } = pager;
    history.indexSealed();
    for (const block of history.pending) {
      if (block === this.#tail && block.end === this.#tailEnd) {
        continue;
      }
      batch.put(records.blockKey(block.firstRevision, block.firstSub), block.record(), true);
    }
    const tail = history.tail;
    if (tail.count > 0 && (tail !== this.#tail || tail.end !== this.#tailEnd)) {
      batch.put(records.blockKey(tail.firstRevision, tail.firstSub), tail.record());
    }
    this.#tail = tail;
    this.#tailEnd = tail.end;
  }

  #takeRewrites(batch: Batch): readonly BlockRewrite[] {
    const rewrites = this.#state.history.takeRewrites();
    for (const { key, block } of rewrites) {
      if (block === undefined) {
        batch.delete(key);
      } else {
        batch.put(key, block.record(), true);
      }
    }
    return rewrites;
  }

  #takeGroups(batch: Batch, groups: readonly Group[], isDue: Policy): void {
    const { pager } = this.#state;
    for (const [place, group] of groups.entries()) {
      if (isDue(group, place)) {
        this.#takeGroup(batch, group);
      }
    }
    for (const group of pager.removedGroups) {
      if (group.stamp > 0) {
        batch.delete(pager.records.groupKey(group.tree, group.id));
      }
      deletePages(batch, group, pager.records);
    }
    pager.removedGroups.length = 0;
  }

  #policy(batch: Batch, { dueCount, overdueCount }: DueGroups): Policy {
    const { pager, history, config, flushBefore } = this.#state;
    const { heldBytesMax } = pager;
    const isBusy = history.appendedBytes >= busyBytesMin;
    const pacedBytes = isBusy ? history.appendedBytes * compactionPace : flushBytesMax;
    const flushEnd =
      batch.sizeBytes + Math.min(config.memoryBudgetBytes / 16, flushBytesMax, pacedBytes);
    const recordsEnd = batch.operations.length + recordsMax;
    return (group, place) => {
      if (group.forced || place < overdueCount || pager.heldBytes > heldBytesMax) {
        return true;
      }
      const isFlushed =
        Math.min(group.dirtySince, group.dirtyWalk) < flushBefore && batch.sizeBytes < flushEnd;
      // Checkpoints that followed at once would not keep the pace.
      if ((isFlushed && isBusy) || batch.operations.length < recordsEnd) {
        return isFlushed || place < dueCount;
      }
      this.#isCutShort ||= isFlushed || place < dueCount;
      return false;
    };
  }

  #takePage(batch: Batch, ref: PageRef, page: Page): void {
    const { pager, stamp, revision } = this.#state;
    const { changedAt } = this.#state.treeOf(ref.group.tree).layout;
    const patch = changedAt && makePatch(page, changedAt);
    if (patch !== undefined) {
      this.#takePatch(batch, ref, patch);
      return;
    }
    // More of the last revision may come: an import makes checkpoints within it.
    const written = revision - 1;
    batch.put(
      pager.records.pageKey(ref.id),
      page.serialize(stamp, written),
      this.#writesPagesApart,
    );
    page.writtenRevision = written;
    page.isRebuilt = false;
    ref.stamp = stamp;
    if (ref.patchStamp > 0) {
      batch.delete(pager.records.patchKey(ref.id));
      ref.patchStamp = 0;
    }
  }

  #takePatch(batch: Batch, ref: PageRef, patch: Page): void {
    const { pager, stamp } = this.#state;
    // There may be none: what had changed was undone.
    if (patch.count > 0) {
      batch.put(pager.records.patchKey(ref.id), patch.serialize(stamp, 0), this.#writesPagesApart);
      ref.patchStamp = stamp;
    }
  }

  #takeGroup(batch: Batch, group: Group): void {
    const { pager, stamp } = this.#state;
    this.#state.treeOf(group.tree).dropEmptyPages(group);
    for (const ref of group.refs ?? []) {
      const page = ref.page;
      if (page?.dirty === true) {
        const oldBytes = page.bytes.length;
        this.#takePage(batch, ref, page);
        pager.resized(page, oldBytes);
        pager.markClean(page);
      } else if (ref.keptPatch !== undefined) {
        this.#takePatch(batch, ref, ref.keptPatch);
        pager.patchTaken(ref);
      }
    }
    deletePages(batch, group, pager.records);
    group.stamp = stamp;
    const key = pager.records.groupKey(group.tree, group.id);
    batch.put(key, encodeGroup(group, this.#state.revision));
    group.dirtySince = Number.POSITIVE_INFINITY;
    group.dirtyWalk = Number.POSITIVE_INFINITY;
    group.forced = false;
    pager.dirtyGroups.delete(group);
    if (!group.writing) {
      group.writing = true;
      pager.writingGroups.push(group);
    }
  }
}

function oldestFirst(groups: Iterable<Group>): readonly Group[] {
  return [...groups].sort((a, b) => a.dirtySince - b.dirtySince || a.id - b.id);
}

function deletePages(batch: Batch, group: Group, records: RecordSpace): void {
  for (const { id, patchStamp } of group.removedPages) {
    batch.delete(records.pageKey(id));
    if (patchStamp > 0) {
      batch.delete(records.patchKey(id));
    }
  }
  group.removedPages = [];
}

/** From where redo and compaction's marks must begin, for what is dirty now. */
function dirtyBounds(state: StoreState): {
  readonly redoRevision: number;
  readonly walked: number;
} {
  let redoRevision = state.revision;
  let walked = state.walked;
  for (const group of state.pager.dirtyGroups) {
    redoRevision = Math.min(redoRevision, group.dirtySince);
    walked = Math.min(walked, group.dirtyWalk);
  }
  return { redoRevision, walked };
}

export function encodeMeta(meta: StoreMeta): Uint8Array {
  const numbers = [
    meta.revision,
    meta.compacted,
    meta.redoRevision,
    meta.redoStart.revision,
    meta.redoStart.sub,
    meta.walked,
    meta.nextPage,
    meta.nextGroup,
    meta.stamp,
  ];
  let size = 1;
  for (const number of numbers) {
    size += varintLength(number);
  }
  const record = new Uint8Array(size);
  record[0] = metaFormat;
  let at = 1;
  for (const number of numbers) {
    at = writeVarint(record, at, number);
  }
  return record;
}

export function decodeMeta(record: Uint8Array): StoreMeta {
  if (record[0] !== metaFormat) {
    throw new CorruptionError("store meta has an unknown form");
  }
  const reader = new VarintReader(record, 1);
  const meta: StoreMeta = {
    revision: reader.next(),
    compacted: reader.next(),
    redoRevision: reader.next(),
    redoStart: { revision: reader.next(), sub: reader.next() },
    walked: reader.next(),
    nextPage: reader.next(),
    nextGroup: reader.next(),
    stamp: reader.next(),
  };
  if (reader.at !== record.length) {
    throw new CorruptionError("store meta does not add up");
  }
  return meta;
}
