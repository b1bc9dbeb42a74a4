// Divides a redo into parts if the pages that it changes would not fit into memory
// (docs/architecture/storage.md). A part is a set of page groups. Each part is redone and written
// by itself (recovery.ts), so no page is loaded twice.
//
// The caller gives it the rows that a redo would get: `addGroups`, then `addBlocks` unless the
// headers alone show that everything fits.

import type { Row } from "../../../storage/engine/engine.ts";
import { decodeMeta } from "./checkpoint.ts";
import { type Group, groupsOfTree, pageCountOf } from "../tree/directory.ts";
import { FirstKeys } from "../tree/first-keys.ts";
import { EventHead } from "../history/history-block.ts";
import { keyImageBytesMax, keyLayout, leaseLayout } from "../tree/key-entry.ts";
import { PairReader } from "../history/key-value-codec.ts";
import { pageOverheadBytes, refOverheadBytes } from "../tree/pager.ts";
import type { RecordRange } from "./record-keys.ts";
import { attachment, parseBlock, parseGroup } from "./redo-input.ts";
import { emptyMeta, type StoreConfig, type StoreMeta } from "../state.ts";

/** Ids of page groups. */
export type RedoPart = ReadonlySet<number>;

/** What the redo does to one group. */
interface GroupChanges extends Pick<Group, "id" | "tree" | "firstKey" | "goodRevision"> {
  readonly pageCount: number;
  /** Each may lie in another page. */
  changedKeys: number;
  addedBytes: number;
}

export class RedoPlan {
  readonly #config: StoreConfig;
  readonly #meta: StoreMeta;
  readonly #budgetBytes: number;
  readonly #groups: GroupChanges[] = [];
  #trees: { readonly keys: TreeChanges; readonly leases: TreeChanges } | undefined;
  readonly #head = new EventHead();
  readonly #pair = new PairReader();

  /** `budgetBytes`: the memory for one part. */
  constructor(config: StoreConfig, meta: Uint8Array | undefined, budgetBytes: number) {
    this.#config = config;
    this.#meta = meta === undefined ? emptyMeta : decodeMeta(meta);
    this.#budgetBytes = budgetBytes;
  }

  /** False after an orderly stop; there is nothing to plan then. */
  get hasEvents(): boolean {
    return this.#meta.redoRevision < this.#meta.revision;
  }

  addGroups(rows: readonly Row[]): void {
    for (const row of rows) {
      const { id, tree, firstKey, goodRevision } = parseGroup(row);
      if (tree === keyLayout.id || tree === leaseLayout.id) {
        this.#groups.push({
          id,
          tree,
          firstKey,
          goodRevision: Math.max(goodRevision, this.#meta.redoRevision),
          pageCount: pageCountOf(row[1]),
          changedKeys: 0,
          addedBytes: 0,
        });
      }
    }
  }

  /** The history to give to `addBlocks`; undefined if all groups would fit at their largest. */
  redoRange(): RecordRange | undefined {
    const { revision, redoStart } = this.#meta;
    const outdated = this.#groups.filter(({ goodRevision }) => goodRevision < revision);
    return this.#fits(outdated.length * this.#groupBytesMax)
      ? undefined
      : this.#config.records.historyRange(redoStart.revision, redoStart.sub);
  }

  addBlocks(rows: readonly Row[]): void {
    const { keys, leases } = (this.#trees ??= {
      keys: new TreeChanges(groupsOfTree(this.#groups, keyLayout.id)),
      leases: new TreeChanges(groupsOfTree(this.#groups, leaseLayout.id)),
    });
    const head = this.#head;
    for (const block of rows.map(parseBlock)) {
      for (let index = 0; index < block.count; index++) {
        head.read(block, index);
        this.#pair.read(block.bytes, head.fieldStart);
        const { key } = this.#pair;
        const { revision, lease, previousLease } = head;
        keys.count(key, revision, head.previousRevision, head.created);
        leases.count(attachment(previousLease, lease, key), revision, 0, false);
        leases.count(attachment(lease, previousLease, key), revision, 0, true);
      }
    }
  }

  /** None if the opened store can hold all changed pages. */
  parts(): readonly RedoPart[] {
    const parts: Set<number>[] = [];
    let totalBytes = 0;
    let freeBytes = 0;
    for (const group of this.#groups.filter(({ changedKeys }) => changedKeys > 0)) {
      const bytes = this.#memoryBytesOf(group);
      if (bytes > freeBytes) {
        parts.push(new Set());
        freeBytes = this.#budgetBytes;
      }
      parts.at(-1)?.add(group.id);
      freeBytes -= bytes;
      totalBytes += bytes;
    }
    return this.#fits(totalBytes) ? [] : parts;
  }

  #fits(bytes: number): boolean {
    return bytes <= Math.min(this.#budgetBytes, this.#config.memoryBudgetBytes);
  }

  #memoryBytesOf({ pageCount, changedKeys, addedBytes }: GroupChanges): number {
    const loadedBytes = Math.min(pageCount, changedKeys) * this.#pageBytesMax;
    return Math.min(this.#groupBytesMax, pageCount * refOverheadBytes + loadedBytes + addedBytes);
  }

  get #pageBytesMax(): number {
    return this.#config.pageSizeBytesMax + pageOverheadBytes;
  }

  /** A group that grew beyond this was split, and that was written at once. */
  get #groupBytesMax(): number {
    return this.#config.groupPagesMax * (this.#pageBytesMax + refOverheadBytes);
  }
}

class TreeChanges {
  readonly #groups: readonly GroupChanges[];
  readonly #index: FirstKeys;

  constructor(groups: readonly GroupChanges[]) {
    this.#groups = groups;
    this.#index = new FirstKeys(groups);
  }

  /** A key counts once: at its first change since its group was written. */
  count(
    key: Uint8Array | undefined,
    revision: number,
    previousRevision: number,
    isNew: boolean,
  ): void {
    // A tree that was never written has one group at most.
    if (key === undefined || this.#groups.length === 0) {
      return;
    }
    const group = this.#groups[this.#index.find(key)] as GroupChanges;
    if (previousRevision <= group.goodRevision && group.goodRevision < revision) {
      group.changedKeys++;
      group.addedBytes += isNew ? key.length + keyImageBytesMax : 0;
    }
  }
}
