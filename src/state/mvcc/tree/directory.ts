// The directory of a page tree: groups of references to pages.
//
// A group is one record in the engine. It is written in the same batch as all its changed pages,
// so counts and weights in its references always match the pages on disk, and the whole group is
// valid up to one revision. Group headers stay in memory; references and pages are loaded on
// demand and can be evicted.

import {
  compareBytes,
  copyBytes,
  CorruptionError,
  emptyBytes,
  varintLength,
  writeVarint,
} from "../../../base/index.ts";
import { FirstKeys } from "./first-keys.ts";
import { VarintReader } from "../numbers.ts";
import type { Page } from "./page.ts";
import { PrefixSums } from "./prefix-sums.ts";

/** In the second form each reference has the stamp of its patch, too. */
const format = 1;
const patchedFormat = 2;

/** A reference to a page, and what is known of the page without loading it. */
export class PageRef {
  readonly id: number;
  /** Keys of the page are not below it. For the first page of a group, the group's. */
  firstKey: Uint8Array;
  group: Group;
  page: Page | undefined;
  /** Entries that are not hidden. */
  visible = 0;
  total = 0;
  /** Sum of the tree's weight over the entries. */
  weight = 0;
  /** No entry has been added, hidden or shown after this revision: counts are good since then. */
  newest = 0;
  /** The checkpoint that wrote the page; 0 if none has. */
  stamp = 0;
  /** The same for the page's patch, if it has one. */
  patchStamp = 0;
  /** Of a changed page that is not in memory: what has changed since its record was written. */
  keptPatch: Page | undefined;
  /** Place among the pages in memory. */
  ring = -1;
  /** Place in the group, while that has `visibleSums`. */
  index = 0;

  constructor(id: number, firstKey: Uint8Array, group: Group) {
    this.id = id;
    this.firstKey = firstKey;
    this.group = group;
  }
}

export class Group {
  readonly tree: number;
  readonly id: number;
  readonly firstKey: Uint8Array;
  /** Undefined while not in memory. After a change of the list: `refsChanged`. */
  refs: PageRef[] | undefined;
  #index: FirstKeys | undefined;
  #visibleSums: PrefixSums | undefined;
  visible = 0;
  total = 0;
  weight = 0;
  newest = 0;
  /** The checkpoint that wrote the record; 0 if none has. */
  stamp = 0;
  /** As written: history up to this revision is in its pages. Of use in redo only. */
  goodRevision = 0;
  /** Redo must start here at the latest, while the group is dirty; Infinity when it is clean. */
  dirtySince = Number.POSITIVE_INFINITY;
  /** The same for marks of compaction: the revision from which they must be made again. */
  dirtyWalk = Number.POSITIVE_INFINITY;
  /** Must be part of the next checkpoint. */
  forced = false;
  /** Handed to a checkpoint that is not done: nothing of it may be evicted. */
  writing = false;
  touched = true;
  /** Pages to delete in the engine with the next write. */
  removedPages: PageRef[] = [];
  loadedPages = 0;

  constructor(tree: number, id: number, firstKey: Uint8Array) {
    this.tree = tree;
    this.id = id;
    // It stays in memory, and must not keep a record there.
    this.firstKey = copyBytes(firstKey);
  }

  get dirty(): boolean {
    return this.dirtySince !== Number.POSITIVE_INFINITY;
  }

  refsChanged(): void {
    this.#index = undefined;
    this.#visibleSums = undefined;
  }

  /** Of `visible` in the references, which are in memory. Made when first asked for. */
  get visibleSums(): PrefixSums {
    if (this.#visibleSums === undefined) {
      const refs = this.refs as PageRef[];
      for (const [index, ref] of refs.entries()) {
        ref.index = index;
      }
      this.#visibleSums = new PrefixSums(refs.map((ref) => ref.visible));
    }
    return this.#visibleSums;
  }

  /** Changes `visible` of a reference, but not the group's own. */
  addVisible(ref: PageRef, change: number): void {
    if (change !== 0) {
      ref.visible += change;
      this.#visibleSums?.add(ref.index, change);
    }
  }

  /** Index of the reference to the page where `key` belongs. The references are in memory. */
  find(key: Uint8Array): number {
    this.#index ??= new FirstKeys(this.refs as PageRef[]);
    return this.#index.find(key);
  }

  /** Bytes of the first keys of the pages, which are in memory with the references. */
  get firstKeyBytes(): number {
    return (this.refs as PageRef[]).reduce((sum, { firstKey }) => sum + firstKey.length, 0);
  }

  /** Gives the pages from an index on a group of their own. */
  split(index: number, id: number): Group {
    const refs = this.refs as PageRef[];
    const upper = new Group(this.tree, id, (refs[index] as PageRef).firstKey);
    upper.refs = refs.splice(index);
    this.refsChanged();
    upper.goodRevision = this.goodRevision;
    upper.dirtyWalk = this.dirtyWalk;
    upper.writing = this.writing;
    for (const ref of upper.refs) {
      ref.group = upper;
    }
    this.recount();
    upper.recount();
    return upper;
  }

  /** Sums the references up, after some came or went. */
  recount(): void {
    this.visible = 0;
    this.total = 0;
    this.weight = 0;
    this.newest = 0;
    this.loadedPages = 0;
    for (const ref of this.refs ?? []) {
      this.visible += ref.visible;
      this.total += ref.total;
      this.weight += ref.weight;
      this.newest = Math.max(this.newest, ref.newest);
      this.loadedPages += ref.page === undefined ? 0 : 1;
    }
  }
}

/** Those of one tree, in the order of their keys. */
export function groupsOfTree<T extends Pick<Group, "tree" | "firstKey">>(
  groups: readonly T[],
  tree: number,
): T[] {
  return groups
    .filter((group) => group.tree === tree)
    .sort((a, b) => compareBytes(a.firstKey, b.firstKey));
}

/** The shortest key that is above `below` and not above `first`. */
export function separator(below: Uint8Array, first: Uint8Array): Uint8Array {
  let length = 0;
  while (length < below.length && below[length] === first[length]) {
    length++;
  }
  const key = new Uint8Array(length + 1);
  key.set(first.subarray(0, length + 1));
  return key;
}

/** The record of a group whose references are in memory. */
export function encodeGroup(group: Group, goodRevision: number): Uint8Array {
  const refs = group.refs as PageRef[];
  const counters = (item: Group | PageRef): number[] => [
    item.stamp,
    item.visible,
    item.total,
    item.weight,
    item.newest,
  ];
  const isPatched = refs.some((ref) => ref.patchStamp > 0);
  const numbers: number[][] = [[goodRevision, refs.length, ...counters(group)]];
  const keys: Uint8Array[] = [group.firstKey];
  for (const ref of refs) {
    // The first reference begins where the group does: nothing to store twice.
    keys.push(ref === refs[0] ? emptyBytes : ref.firstKey);
    numbers.push([ref.id, ...counters(ref), ...(isPatched ? [ref.patchStamp] : [])]);
  }
  let size = 1;
  for (let i = 0; i < keys.length; i++) {
    const length = (keys[i] as Uint8Array).length;
    size += varintLength(length) + length;
    for (const number of numbers[i] as number[]) {
      size += varintLength(number);
    }
  }
  const record = new Uint8Array(size);
  record[0] = isPatched ? patchedFormat : format;
  let at = 1;
  for (let i = 0; i < keys.length; i++) {
    const key = keys[i] as Uint8Array;
    at = writeVarint(record, at, key.length);
    record.set(key, at);
    at += key.length;
    for (const number of numbers[i] as number[]) {
      at = writeVarint(record, at, number);
    }
  }
  return record;
}

/** A view of the record: a buffer for each key would make a reference half as large again. */
function readKey(reader: VarintReader): Uint8Array {
  const length = reader.next();
  const start = reader.at;
  return reader.bytes.subarray(start, reader.skip(length));
}

function readCounters(reader: VarintReader, item: Group | PageRef): void {
  item.stamp = reader.next();
  item.visible = reader.next();
  item.total = reader.next();
  item.weight = reader.next();
  item.newest = reader.next();
}

/** The header alone, as all of them are read at open. */
export function decodeGroupHeader(tree: number, id: number, record: Uint8Array): Group {
  if (!isKnown(record)) {
    throw new CorruptionError(`page group ${tree}/${id} has an unknown form`);
  }
  const reader = new VarintReader(record, 1);
  const group = new Group(tree, id, readKey(reader));
  group.goodRevision = reader.next();
  reader.next();
  readCounters(reader, group);
  return group;
}

/** How many pages a group record refers to. */
export function pageCountOf(record: Uint8Array): number {
  return readPageCount(new VarintReader(record, 1));
}

function readPageCount(reader: VarintReader): number {
  readKey(reader);
  reader.next();
  return reader.next();
}

/** The checkpoint that wrote a group record. */
export function groupStampOf(record: Uint8Array): number {
  return isKnown(record) ? decodeGroupHeader(0, 0, record).stamp : -1;
}

function isKnown(record: Uint8Array): boolean {
  return record[0] === format || record[0] === patchedFormat;
}

/** Fills in the references of `group` from its record. */
export function decodeGroupRefs(group: Group, record: Uint8Array): PageRef[] {
  const reader = new VarintReader(record, 1);
  const count = readPageCount(reader);
  for (let i = 0; i < 5; i++) {
    reader.next();
  }
  const refs: PageRef[] = [];
  let visible = 0;
  let total = 0;
  let isInOrder = true;
  let isWritten = true;
  for (let i = 0; i < count; i++) {
    const firstKey = readKey(reader);
    const ref = new PageRef(reader.next(), i === 0 ? group.firstKey : firstKey, group);
    readCounters(reader, ref);
    ref.patchStamp = record[0] === patchedFormat ? reader.next() : 0;
    visible += ref.visible;
    total += ref.total;
    const before = refs[i - 1];
    isInOrder &&= before === undefined || compareBytes(before.firstKey, ref.firstKey) < 0;
    // A page that was never written could be asked for without end.
    isWritten &&= ref.stamp > 0 && Math.max(ref.stamp, ref.patchStamp) <= group.stamp;
    refs.push(ref);
  }
  const isWhole = reader.at === record.length && refs.length > 0 && isInOrder && isWritten;
  if (!isWhole || visible !== group.visible || total !== group.total) {
    throw new CorruptionError(`page group ${group.tree}/${group.id} does not add up`);
  }
  return refs;
}
