// Searches for the keys of the next few commands together.
//
// One search waits for memory five times in a row or more: for the reference, the page, its buffer,
// the slots and the entry. Here each of these steps is a short loop over all keys. Its reads do not
// depend on each other, so the processor waits for them together (group prefetching).
//
// What is found is a hint. The tree may change in any way before it is used.

import type { Group, PageRef } from "../tree/directory.ts";
import { getU32, headOf } from "../numbers.ts";
import type { Page } from "../tree/page.ts";
import { headerBytes, slotBytes } from "../tree/page-layout.ts";
import type { PageTree } from "../tree/page-tree.ts";

const cacheLineBytes = 64;
/** Takes what was read only to have it in the cache. Else the compiler would drop these reads. */
const sink = new Int32Array(1);

export class UpcomingKeys {
  readonly #tree: PageTree;
  #keys: readonly Uint8Array[] = [];
  #refs: readonly PageRef[] = [];
  #slots: readonly number[] = [];
  #next = 0;

  constructor(tree: PageTree) {
    this.#tree = tree;
  }

  /** Replaces the keys that were expected. Loads nothing. */
  expect(keys: readonly Uint8Array[]): void {
    const { refs, slots } = this.prefetch(keys);
    this.#keys = keys;
    this.#refs = refs;
    this.#slots = slots;
    this.#next = 0;
  }

  /** Brings what searches for these keys will read into the processor's cache. Loads nothing. */
  prefetch(keys: readonly Uint8Array[]): { refs: PageRef[]; slots: number[] } {
    // `map` would look into each object at once, to see whether it is a number.
    const refs: PageRef[] = [];
    for (const key of keys) {
      refs.push(this.#refOf(key));
    }
    const pages: Page[] = [];
    for (const ref of refs) {
      pages.push(ref.page ?? this.#tree.page);
    }
    prefetchSlots(pages);
    const slots = pages.map((page, i) => likelySlot(page, keys[i] as Uint8Array));
    prefetchEntries(pages, slots);
    return { refs, slots };
  }

  /** Any other one will do if that of the key is not in memory. */
  #refOf(key: Uint8Array): PageRef {
    const tree = this.#tree;
    const group = tree.groups[tree.findGroup(key)] as Group;
    return group.refs === undefined ? tree.ref : (group.refs[group.find(key)] as PageRef);
  }

  /** As `PageTree.locate`, for `set`. Mostly without a search if the same array was expected. */
  locate(key: Uint8Array): number {
    const tree = this.#tree;
    const keys = this.#keys;
    let at = this.#next;
    while (at < keys.length && keys[at] !== key) {
      at++;
    }
    if (at === keys.length) {
      return tree.locate(key);
    }
    this.#next = at + 1;
    const ref = this.#refs[at] as PageRef;
    const { page, group } = ref;
    if (page === undefined) {
      return tree.locate(key);
    }
    const likely = this.#slots[at] as number;
    const slot = likely < page.count && page.isAt(likely, key) ? likely : page.find(key);
    if (slot === -1 || slot === -1 - page.count) {
      // Beyond all keys of the page, so it may belong to another.
      return tree.locate(key);
    }
    group.touched = true;
    page.touched = true;
    tree.group = group;
    tree.ref = ref;
    tree.page = page;
    return slot;
  }
}

function prefetchSlots(pages: readonly Page[]): void {
  let bits = 0;
  for (const page of pages) {
    bits |= page.count | page.prefixBytes;
  }
  for (const { bytes } of pages) {
    bits |= bytes[headerBytes - 1] as number;
  }
  for (const { bytes, count } of pages) {
    for (let at = bytes.length - count * slotBytes; at < bytes.length; at += cacheLineBytes) {
      bits |= bytes[at] as number;
    }
  }
  sink[0] = bits;
}

/** The last slot whose head is not above that of the key, or 0. Reads no entry. */
function likelySlot({ bytes, count, prefixBytes }: Page, key: Uint8Array): number {
  const head = headOf(key, prefixBytes, key.length);
  const heads = bytes.length - count * slotBytes + 3;
  let slot = 0;
  for (let left = count; left > 1; left -= left >> 1) {
    const half = left >> 1;
    // Without a branch, which would be mispredicted half of the time.
    slot += half * +(getU32(bytes, heads + (slot + half) * slotBytes) <= head);
  }
  return slot;
}

function prefetchEntries(pages: readonly Page[], slots: readonly number[]): void {
  let bits = 0;
  for (let i = 0; i < pages.length; i++) {
    const page = pages[i] as Page;
    if (page.count > 0) {
      const { bytes } = page;
      const at = page.imageAt(slots[i] as number) - 3;
      bits |=
        (bytes[at] as number) | (bytes[Math.min(at + cacheLineBytes, bytes.length - 1)] as number);
    }
  }
  sink[0] = bits;
}
