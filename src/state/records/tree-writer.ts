// Changes the entries of the tree, and keeps its shape. Once `seek` has found a key, nothing that
// is done there needs another block. So a change is never cut short, and can always be undone.

import { commonLength, emptyBytes, partOf } from "../../base/index.ts";
import type { BlockCache } from "./block-cache.ts";
import {
  addRecords,
  childFor,
  childId,
  childRecords,
  childStamp,
  insertChild,
  recordsIn,
  setChild,
} from "./branch.ts";
import { type Page, trailerBytes } from "./page.ts";
import type { Snapshots } from "./snapshots.ts";
import type { Tree } from "./tree-reader.ts";

export class TreeWriter {
  readonly #top: Page;
  readonly #cache: BlockCache;
  readonly #snapshots: Snapshots;
  readonly #pageBytesMax: number;
  /** From the top to the leaf of the last `seek`, and the slot taken in each. */
  readonly #pages: Page[];
  readonly #slots: number[] = [];
  #depth = 0;
  /** Leaves that have become small in this transaction, each with a key that leads to it. */
  readonly #shrunk = new Map<Page, Uint8Array>();

  constructor({ top, cache }: Tree, snapshots: Snapshots) {
    this.#top = top;
    this.#cache = cache;
    this.#snapshots = snapshots;
    this.#pageBytesMax = cache.frames.frameBytes - trailerBytes;
    this.#pages = [top];
  }

  get leaf(): Page {
    return this.#pageAt(this.#depth);
  }

  /** As `Page.find`, in the leaf of the key. Throws MissingRecords. */
  seek(key: Uint8Array): number {
    if (this.#top.count === 0) {
      insertChild(this.#top, 0, emptyBytes, this.#cache.newPage(0));
    }
    let page = this.#top;
    let depth = 0;
    do {
      const slot = childFor(page, key);
      const child = this.#cache.page(childId(page, slot), childStamp(page, slot));
      if (child === undefined) {
        throw this.#cache.takeMissing();
      }
      this.#slots[depth] = slot;
      this.#pages[++depth] = child;
      page = child;
    } while (page.height > 0);
    this.#depth = depth;
    return page.find(key);
  }

  /**
   * Makes the entry for what `seek` has returned, and returns where its payload is to be written in
   * `leaf`. `finishPut` must follow.
   */
  beginPut(found: number, key: Uint8Array, payloadLength: number): number {
    const leaf = this.#openPath();
    if (found >= 0) {
      this.#slots[this.#depth] = -1;
      return leaf.replace(found, key, payloadLength);
    }
    this.#count(1);
    this.#slots[this.#depth] = this.#inOrderSplit(leaf, ~found);
    return leaf.insert(~found, key, payloadLength);
  }

  finishPut(): void {
    let wanted = this.#slotAt(this.#depth);
    for (let depth = this.#depth; depth > 0; depth--) {
      const page = this.#pageAt(depth);
      // A branch that is split must not leave a chain of single children, however long its keys.
      if (page.usedBytes <= this.#pageBytesMax || page.count < (page.height === 0 ? 2 : 4)) {
        this.#cache.measure(page);
        return;
      }
      const middle = page.height === 0 ? page.middle() : page.count >>> 1;
      this.#split(depth, wanted > 0 && wanted < page.count ? wanted : middle);
      wanted = -1;
    }
  }

  remove(slot: number): void {
    const leaf = this.#openPath();
    const key =
      leaf.usedBytes < this.#pageBytesMax / 4 || leaf.count === 1 ? leaf.keyAt(0) : undefined;
    leaf.remove(slot);
    this.#cache.measure(leaf);
    this.#count(-1);
    if (key !== undefined) {
      this.#shrunk.set(leaf, key);
    }
  }

  /**
   * Removes the leaves that are empty now, and merges small ones. Not before the transaction has
   * ended: its undo must find the leaves that it has changed.
   */
  rebalance(): void {
    if (this.#shrunk.size === 0) {
      return;
    }
    for (const [leaf, key] of this.#shrunk) {
      if (this.#retrace(key) && this.leaf === leaf) {
        if (leaf.count === 0) {
          this.#unlink();
        } else if (!this.#mergeWith(-1)) {
          this.#mergeWith(1);
        }
      }
    }
    this.#shrunk.clear();
    this.#lowerRoot();
  }

  /**
   * Where a leaf is best split if keys come in order, so that the part which gets no more stays
   * full; -1 if they do not.
   */
  #inOrderSplit(leaf: Page, slot: number): number {
    if (slot === leaf.lastInserted + 1) {
      return slot === leaf.count ? slot : slot + 1;
    }
    return slot === leaf.lastInserted ? Math.max(1, slot) : -1;
  }

  /** Makes the pages of the last `seek` dirty, or copies of those that a reader has pinned. */
  #openPath(): Page {
    const cache = this.#cache;
    const { pinnedBelow } = this.#snapshots;
    if (this.leaf.stamp === cache.stamp && this.leaf.id >= pinnedBelow) {
      return this.leaf;
    }
    this.#top.open(0);
    for (let depth = 1; depth <= this.#depth; depth++) {
      let page = this.#pageAt(depth);
      if (page.id < pinnedBelow) {
        const copy = cache.newPage(page.height);
        copy.fill([[page, 0, page.count]]);
        this.#snapshots.retire(page.id);
        this.#pages[depth] = page = copy;
      } else if (page.height > 0) {
        page.open(0);
      }
      cache.makeDirty(page);
      setChild(this.#pageAt(depth - 1), this.#slotAt(depth - 1), page);
    }
    return this.leaf;
  }

  #count(added: number): void {
    for (let depth = 0; depth < this.#depth; depth++) {
      addRecords(this.#pageAt(depth), this.#slotAt(depth), added);
    }
  }

  #split(depth: number, at: number): void {
    const left = this.#pageAt(depth);
    const right = this.#cache.newPage(left.height);
    const first = left.keyAt(at);
    const separator =
      left.height > 0 ? first : partOf(first, 0, commonLength(left.keyAt(at - 1), first) + 1);
    right.fill([[left, at, left.count]]);
    right.lastInserted = left.lastInserted < at ? -2 : left.lastInserted - at;
    left.fill([[left, 0, at]]);
    this.#cache.measure(left);
    this.#cache.measure(right);
    if (depth > 1) {
      const [parent, slot] = [this.#pageAt(depth - 1), this.#slotAt(depth - 1)];
      addRecords(parent, slot, -recordsIn(right));
      insertChild(parent, slot + 1, separator, right);
      return;
    }
    const root = this.#cache.newPage(left.height + 1);
    insertChild(root, 0, emptyBytes, left);
    insertChild(root, 1, separator, right);
    this.#cache.measure(root);
    setChild(this.#top, 0, root);
  }

  /** As `seek`, if the transaction has opened all pages on the way. */
  #retrace(key: Uint8Array): boolean {
    this.#depth = 0;
    for (let page = this.#top; page.height > 0 && page.count > 0;) {
      const slot = childFor(page, key);
      const child = this.#openChild(page, slot);
      if (child === undefined) {
        return false;
      }
      this.#slots[this.#depth] = slot;
      this.#pages[++this.#depth] = page = child;
    }
    return true;
  }

  #openChild(branch: Page, slot: number): Page | undefined {
    const id = childId(branch, slot);
    const isOpen = childStamp(branch, slot) === this.#cache.stamp;
    return isOpen && id >= this.#snapshots.pinnedBelow
      ? this.#cache.peek(id, this.#cache.stamp)
      : undefined;
  }

  /** Removes the leaf, and the branches that have no other child. */
  #unlink(): void {
    for (let depth = this.#depth; depth > 0 && this.#pageAt(depth).count === 0; depth--) {
      this.#snapshots.retire(this.#pageAt(depth).id);
      this.#pageAt(depth - 1).remove(this.#slotAt(depth - 1));
    }
  }

  /** Takes the entries of a neighbour, if that is in memory and they fit with room to spare. */
  #mergeWith(side: -1 | 1): boolean {
    const { leaf } = this;
    const [parent, slot] = [this.#pageAt(this.#depth - 1), this.#slotAt(this.#depth - 1)];
    const otherSlot = slot + side;
    const other =
      otherSlot >= 0 && otherSlot < parent.count
        ? this.#cache.peek(childId(parent, otherSlot), childStamp(parent, otherSlot))
        : undefined;
    if (other === undefined || leaf.usedBytes + other.usedBytes > (3 / 4) * this.#pageBytesMax) {
      return false;
    }
    const first = Math.min(slot, otherSlot);
    const both = side < 0 ? [other, leaf] : [leaf, other];
    leaf.fill(both.map((page) => [page, 0, page.count]));
    this.#cache.measure(leaf);
    setChild(parent, first, leaf);
    addRecords(parent, first, childRecords(parent, first + 1));
    parent.remove(first + 1);
    this.#snapshots.retire(other.id);
    return true;
  }

  #lowerRoot(): void {
    const top = this.#top;
    for (let root = top.count === 0 ? undefined : this.#openChild(top, 0); root !== undefined;) {
      if (root.height === 0 || root.count > 1) {
        return;
      }
      top.fill([[root, 0, 1]]);
      this.#snapshots.retire(root.id);
      root = this.#openChild(top, 0);
    }
  }

  #pageAt(depth: number): Page {
    return this.#pages[depth] as Page;
  }

  #slotAt(depth: number): number {
    return this.#slots[depth] as number;
  }
}
