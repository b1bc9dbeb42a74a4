// Opens a store from the records of an engine.
//
// Pages on disk are older than history. Recovery applies the events after `redoRevision` to them.
// Each event contains the resulting entry of its key, so it can be applied to a page of any age;
// pages that already include it skip it. Afterwards all pages are at the revision of the meta
// record, and later commands can be executed. So a start reads only the directory and this part of
// history.
//
// The caller can await and follows these steps (src/node/apply/open-store.ts):
//   1. new Recovery(config, value of records.metaKey or undefined)
//   2. addGroups(rows) with all rows of `records.groupRange`, in pieces
//   3. addBlocks(rows) with all rows of `redoRange()`, in pieces, in order; after each piece
//      `step()`, which throws MissingRecords until all it needs has been given to `load`
//   4. finish(), likewise
//
// If the changed pages would not fit into memory (redo-plan.ts), these steps are first taken for
// each part of the page groups. They then end with writing what `finishPart()` returns. After each
// of these batches the store is whole, with some groups newer than others, as after a checkpoint.
//
// This part of history is never compacted, so a gap in it is a loss of data and refused, unless the
// mark of `skipTo` follows.

import { assert, CorruptionError } from "../../../base/index.ts";
import type { BatchOperation, Row } from "../../../storage/engine/engine.ts";
import { CheckpointBuilder, decodeMeta } from "./checkpoint.ts";
import type { ValueStore } from "../contract.ts";
import type { Group } from "../tree/directory.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { keyImageBytesMax } from "../tree/key-entry.ts";
import type { PageTree } from "../tree/page-tree.ts";
import type { RecordRange } from "./record-keys.ts";
import { attachment, parseBlock, parseGroup } from "./redo-input.ts";
import type { RedoPart } from "./redo-plan.ts";
import { emptyMeta, StoreState } from "../state.ts";
import type { StoreConfig, StoreMeta } from "../state.ts";
import { MvccStore } from "../store.ts";
import { attach, detach } from "../tree/attachments.ts";

export class Recovery {
  readonly #config: StoreConfig;
  readonly #meta: StoreMeta;
  readonly #part: RedoPart | undefined;
  readonly #groups: Group[] = [];
  #state: StoreState | undefined;
  /** Blocks given and not yet worked through; the next event is `#index` of the first. */
  #blocks: HistoryBlock[] = [];
  #index = 0;
  #current: HistoryBlock | undefined;
  /** The last block worked through; whether it is the tail shows when no other follows. */
  #held: HistoryBlock | undefined;
  #revision: number;
  #sub = -1;
  readonly #image = new Uint8Array(keyImageBytesMax);

  /** With a `part`, other groups are left as they are. */
  constructor(config: StoreConfig, meta: Uint8Array | undefined, part?: RedoPart) {
    this.#config = config;
    this.#part = part;
    this.#meta = meta === undefined ? emptyMeta : decodeMeta(meta);
    this.#revision = this.#meta.redoRevision;
  }

  addGroups(rows: readonly Row[]): void {
    for (const group of rows.map(parseGroup)) {
      if (this.#part?.has(group.id) === false) {
        // No event is newer, so the group is neither loaded nor written.
        group.goodRevision = this.#meta.revision;
      }
      this.#groups.push(group);
    }
  }

  /** Where history is to be read for the redo. */
  redoRange(): RecordRange {
    const { revision, sub } = this.#meta.redoStart;
    return this.#config.records.historyRange(revision, sub);
  }

  addBlocks(rows: readonly Row[]): void {
    for (const row of rows) {
      this.#blocks.push(parseBlock(row));
    }
  }

  load(
    records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[],
  ): void {
    this.#opened().load(records);
  }

  /** Works through the blocks given. Throws MissingRecords; continues where it stopped. */
  step(): void {
    const state = this.#opened();
    state.history.tree.pinLast();
    for (;;) {
      const block = this.#blocks[0];
      if (block === undefined) {
        return;
      }
      if (this.#current !== block) {
        this.#indexHeld();
        state.history.starts.note(block);
        state.history.starts.add(block.count, block.end);
        this.#current = block;
      }
      while (this.#index < block.count) {
        this.#redo(block, this.#index);
        this.#index++;
      }
      this.#held = block;
      this.#blocks.shift();
      this.#index = 0;
    }
  }

  /** The store, when all has been given. Throws MissingRecords. */
  finish(): ValueStore {
    assert(this.#part === undefined, "a store needs all its groups redone");
    this.step();
    this.#checkEnd();
    const state = this.#opened();
    const { history } = state;
    const last = this.#held;
    const { blockSizeBytesTarget } = this.#config;
    if (last !== undefined && last.recordBytes > blockSizeBytesTarget) {
      // As the tail it would be written again with the next event.
      this.#indexHeld();
    } else if (last !== undefined && !this.#isIndexed(last)) {
      history.tail = last.reopen(blockSizeBytesTarget);
    }
    state.pager.revision = state.revision;
    history.appendedBytes = 0;
    return new MvccStore(state);
  }

  /** The batches that write the part, once `step` has worked through all blocks. */
  *finishPart(): Generator<readonly BatchOperation[]> {
    this.#checkEnd();
    const checkpoints = new CheckpointBuilder(this.#opened());
    for (;;) {
      const batch = checkpoints.takeRedone(this.#meta);
      if (batch === undefined) {
        return;
      }
      yield batch;
    }
  }

  #checkEnd(): void {
    // The newest revision is never compacted, so its block is always among those read.
    const end = this.#held?.lastRevision ?? emptyMeta.revision;
    if (end !== this.#meta.revision) {
      throw new CorruptionError(`history ends at revision ${end}, not ${this.#meta.revision}`);
    }
  }

  #opened(): StoreState {
    this.#state ??= new StoreState(this.#config, this.#meta, this.#groups);
    return this.#state;
  }

  #isIndexed(block: HistoryBlock): boolean {
    const entry = this.#opened().history.floorEntry(block.firstRevision, block.firstSub);
    return entry?.revision === block.firstRevision && entry.sub === block.firstSub;
  }

  /** A block that another follows is sealed: the tree must know it. */
  #indexHeld(): void {
    const held = this.#held;
    if (held !== undefined && !this.#isIndexed(held)) {
      this.#opened().history.setEntry({
        revision: held.firstRevision,
        sub: held.firstSub,
        sizeBytes: held.recordBytes,
        deadBytes: 0,
      });
    }
    this.#held = undefined;
  }

  /**
   * Wants what the events that are left need, so that it is loaded together: keys that were written
   * at random need a page each, and a round trip for each would be most of a start.
   */
  #lookAhead(): void {
    const { keys, leases, head, pair, pager } = this.#opened();
    for (const block of this.#blocks) {
      const first = block === this.#current ? this.#index : 0;
      for (let index = first; index < block.count && !pager.wantsEnough; index++) {
        head.read(block, index);
        if (head.revision <= this.#meta.redoRevision) {
          continue;
        }
        pair.read(block.bytes, head.fieldStart);
        const { key } = pair;
        needs(keys, key, head.revision);
        for (const attached of [
          attachment(head.previousLease, head.lease, key),
          attachment(head.lease, head.previousLease, key),
        ]) {
          if (attached !== undefined) {
            needs(leases, attached, head.revision);
          }
        }
      }
    }
  }

  #redo(block: HistoryBlock, index: number): void {
    const state = this.#opened();
    const { head, pair, pager } = state;
    head.read(block, index);
    if (head.revision <= this.#meta.redoRevision) {
      return;
    }
    pair.read(block.bytes, head.fieldStart);
    const key = pair.key;
    const toKeys = needs(state.keys, key, head.revision);
    const from = attachment(head.previousLease, head.lease, key);
    const to = attachment(head.lease, head.previousLease, key);
    const detaches = from !== undefined && needs(state.leases, from, head.revision);
    const attaches = to !== undefined && needs(state.leases, to, head.revision);
    if (pager.wantsAny) {
      this.#lookAhead();
      pager.throwIfMissing();
    }
    // Nothing below can fail for want of a record.
    this.#checkOrder(head.revision, head.sub, key.length === 0);
    pager.revision = head.revision - 1;
    if (toKeys) {
      this.#redoEntry(key, block.sizeAt(index));
    }
    if (detaches) {
      detach(state.leases, from);
    }
    if (attaches) {
      attach(state.leases, to);
    }
  }

  #redoEntry(key: Uint8Array, size: number): void {
    const { keys, entry, head, pair } = this.#opened();
    const slot = keys.locate(key);
    if (slot >= 0) {
      entry.read(keys.page, slot);
    } else {
      entry.clear();
    }
    entry.deleted = head.deleted;
    entry.lease = head.lease;
    if (!head.deleted) {
      entry.create = pair.create;
      entry.version = pair.version;
      entry.noteValue(pair.value);
    }
    entry.advance(head.depth, head.level, head.revision, head.sub, size);
    entry.write(this.#image);
    keys.set(slot, key, this.#image, head.revision);
  }

  #checkOrder(revision: number, sub: number, isMark: boolean): void {
    const follows =
      (revision === this.#revision && sub === this.#sub + 1) ||
      ((isMark ? revision > this.#revision : revision === this.#revision + 1) && sub === 0);
    if (!follows || revision > this.#meta.revision) {
      throw new CorruptionError(
        `history has a gap: event ${revision}.${sub} follows ${this.#revision}.${this.#sub}`,
      );
    }
    this.#revision = revision;
    this.#sub = sub;
  }
}

/** Whether an event must be applied to the page of `key`; wants the page then. */
function needs(tree: PageTree, key: Uint8Array, revision: number): boolean {
  const group = tree.groups[tree.findGroup(key)];
  assert(group !== undefined, "a tree has a group");
  if (group.goodRevision >= revision) {
    return false;
  }
  tree.isLoaded(key);
  return true;
}
