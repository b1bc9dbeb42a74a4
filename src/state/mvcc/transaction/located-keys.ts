// Remembers the slots of the keys that a transaction has read. It mostly writes them afterwards, in
// the same order, and need not search for them again.

import type { PageRef } from "../tree/directory.ts";
import type { PageTree } from "../tree/page-tree.ts";

const notedMax = 1024;
/** Noted keys that are passed over at most, because they were not written. */
const skippedMax = 4;

export class LocatedKeys {
  readonly #tree: PageTree;
  readonly #keys: Uint8Array[] = [];
  readonly #refs: PageRef[] = [];
  readonly #slots: number[] = [];
  /** How much of the lists counts: emptied, they would be allocated again each time. */
  #count = 0;
  #next = 0;
  /** Where the value lay that was read last: an element is mostly written after that. */
  #readRef: PageRef | undefined;
  #readSlot = 0;

  constructor(tree: PageTree) {
    this.#tree = tree;
  }

  /** The tree has just found the key at the slot. */
  note(key: Uint8Array, slot: number): void {
    if (this.#count < notedMax) {
      const at = this.#count++;
      this.#keys[at] = key;
      this.#refs[at] = this.#tree.ref;
      this.#slots[at] = slot;
    }
  }

  /** The value of the key is read that the tree has just found at the slot. */
  noteRead(slot: number): void {
    this.#readRef = this.#tree.ref;
    this.#readSlot = slot;
  }

  /**
   * Has the tree locate the key, for `set`. Without a search if the same array was noted, and its
   * entry has not moved since.
   */
  locate(key: Uint8Array): number {
    const end = Math.min(this.#count, this.#next + skippedMax);
    for (let at = this.#next; at < end; at++) {
      if (this.#keys[at] === key) {
        this.#next = at + 1;
        const slot = this.#slots[at] as number;
        return this.#isAt(this.#refs[at], slot, key) ? slot : this.#tree.locate(key);
      }
    }
    return this.#isAt(this.#readRef, this.#readSlot, key) ? this.#readSlot : this.#tree.locate(key);
  }

  /** Whether the entry of the key is still at a slot; the tree has found it then. */
  #isAt(ref: PageRef | undefined, slot: number, key: Uint8Array): boolean {
    const page = ref?.page;
    if (ref === undefined || page === undefined || slot >= page.count || !page.isAt(slot, key)) {
      return false;
    }
    const tree = this.#tree;
    tree.group = ref.group;
    tree.ref = ref;
    tree.page = page;
    return true;
  }

  /** Must be called before others may change the tree. */
  forget(): void {
    this.#count = 0;
    this.#next = 0;
    this.#readRef = undefined;
  }
}
