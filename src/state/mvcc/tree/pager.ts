// Tracks which pages and groups are in memory, which have unwritten changes, and which must be
// loaded. The three page trees of a store share it.
//
// Operations find out what is missing before they change anything: they request its record with
// `want`, and throw the result of `takeMissing`.

import { CorruptionError } from "../../../base/index.ts";
import { MissingRecords } from "../../paging/index.ts";
import { decodeGroupRefs, groupStampOf } from "./directory.ts";
import type { Group, PageRef } from "./directory.ts";
import { JoinedPages } from "../range/joined-pages.ts";
import { Page } from "./page.ts";
import { applyPatch, makePatch } from "./page-parts.ts";
import { describeRecord } from "../recovery/record-keys.ts";
import type { RecordSpace } from "../recovery/record-keys.ts";

/** What an object of a page in memory costs besides its buffer, bytes (measured, rounded up). */
export const pageOverheadBytes = 400;
/** What one reference in memory costs, bytes. */
export const refOverheadBytes = 250;
/** A record may come late, after it was rewritten: so often it is asked for again. */
const mismatchesMax = 16;
/** Pages and groups looked at in one call, to find some that can be evicted. */
export const evictionLooksMax = 1024;
/** Records asked for in one throw: a long range gets what it needs in few rounds. */
const wantedMax = 2048;

export interface PagerLimits {
  /** For all that the store holds in memory. */
  readonly memoryBudgetBytes: number;
  /** A page is split when it is larger, bytes. */
  readonly pageSizeBytesMax: number;
  /** A group is split when it has more references. */
  readonly groupPagesMax: number;
  /** Where the store's records lie in the engine. */
  readonly records: RecordSpace;
}

/** A page that is being loaded. */
interface WantedPage {
  readonly ref: PageRef;
  /**
   * The patch that was kept when the page was first wanted. It is good until the page is in memory;
   * a checkpoint may have written it meanwhile, too late for whoever reads.
   */
  readonly patch: Page | undefined;
}

/** What loading asks of a page tree. */
export interface PagedTree {
  readonly layout: {
    readonly payloadBytes: number;
    readonly changedAt?: (page: Page, slot: number) => number;
  };
  owns(ref: PageRef, page: Page): boolean;
}

export class Pager {
  readonly limits: PagerLimits;
  readonly records: RecordSpace;
  /** Ids are never used twice within what a checkpoint made durable. */
  nextPage = 1;
  nextGroup = 1;
  /** The revision whose state the pages show; a change after it makes them dirty since it. */
  revision = 1;
  /** While compaction marks: the revision from which its marks must be made again. */
  walk = Number.POSITIVE_INFINITY;
  /** Memory taken by pages and references, bytes. */
  memoryBytes = 0;
  /** From the engine. */
  pagesRead = 0;
  /** Of it, by references. They go with their group, and that only when all its pages have. */
  referenceBytes = 0;
  /** What cannot go before it is written: some of the dirty pages, and the patches kept. */
  heldBytes = 0;
  readonly dirtyGroups = new Set<Group>();
  /** Records of groups that no longer exist, to be deleted. */
  readonly removedGroups: Group[] = [];
  /** Groups in the checkpoint that is in progress, and pages of which it has the patch kept. */
  writingGroups: Group[] = [];
  readonly #writingPatches = new Set<PageRef>();
  readonly trees = new Map<number, PagedTree>();
  readonly joined: JoinedPages;
  #ring: PageRef[] = [];
  #loadedGroups = new Set<Group>();
  #hand = 0;
  /** Looks at groups that are owed, so that their round takes as long as that of the pages. */
  #groupLooks = 0;
  #groups = new Map<number, Group>();
  #wanted = new Map<number | string, Uint8Array>();
  #wantedBytes = 0;
  /** Loads in a row that brought another version of a record than the one wanted. */
  readonly #mismatches = new Map<number | string, number>();
  readonly #wantedPages = new Map<number, WantedPage>();

  constructor(limits: PagerLimits) {
    this.limits = limits;
    this.records = limits.records;
    this.joined = new JoinedPages(limits.memoryBudgetBytes / 4);
  }

  /**
   * What may be held before it is written. With the directory it leaves half of the memory to what
   * is read: neither can be evicted.
   */
  get heldBytesMax(): number {
    const { memoryBudgetBytes } = this.limits;
    return Math.max(memoryBudgetBytes / 8, memoryBudgetBytes / 2 - this.referenceBytes);
  }

  /** Whether no more records can be asked for in this round. */
  get wantsEnough(): boolean {
    return this.#wanted.size >= wantedMax;
  }

  /** Of the blocks among what is wanted. */
  get wantedBytes(): number {
    return this.#wantedBytes;
  }

  get wantsAny(): boolean {
    return this.#wanted.size > 0;
  }

  wantGroup(group: Group): void {
    const key = this.records.groupKey(group.tree, group.id);
    this.#wanted.set(groupName(group.tree, group.id), key);
    this.#groups.set(groupNumber(group.tree, group.id), group);
  }

  wantPage(ref: PageRef): void {
    this.#wanted.set(ref.id, this.records.pageKey(ref.id));
    const patch = ref.keptPatch ?? this.#wantedPages.get(ref.id)?.patch;
    if (ref.patchStamp > 0 && patch === undefined) {
      this.#wanted.set(patchName(ref.id), this.records.patchKey(ref.id));
    }
    this.#wantedPages.set(ref.id, { ref, patch });
  }

  wantBlock(name: string, key: Uint8Array, sizeBytes: number): void {
    this.#wantedBytes += this.#wanted.has(name) ? 0 : sizeBytes;
    this.#wanted.set(name, key);
  }

  /** What was wanted since the last call, or undefined. */
  takeMissing(): MissingRecords | undefined {
    if (this.#wanted.size === 0) {
      return undefined;
    }
    const isRepeated =
      this.#mismatches.size > 0 &&
      [...this.#wanted.keys()].some((name) => this.#mismatches.has(name));
    const missing = new MissingRecords([...this.#wanted.values()], isRepeated, this.#wantedBytes);
    this.#wanted.clear();
    this.#wantedBytes = 0;
    return missing;
  }

  /** Throws if anything is wanted. */
  throwIfMissing(): void {
    if (this.#wanted.size > 0) {
      throw this.takeMissing() as MissingRecords;
    }
  }

  loadGroup(tree: number, id: number, record: Uint8Array | undefined): void {
    const group = this.#groups.get(groupNumber(tree, id));
    if (group === undefined || group.refs !== undefined) {
      return;
    }
    const stamp = record === undefined ? undefined : groupStampOf(record);
    const key = this.records.groupKey(tree, id);
    if (!this.isExpected(groupName(tree, id), key, stamp, group.stamp, stampMismatch)) {
      return;
    }
    group.refs = decodeGroupRefs(group, record as Uint8Array);
    group.touched = true;
    this.refsChanged(group.refs.length);
    this.#loadedGroups.add(group);
    this.#groups.delete(groupNumber(tree, id));
  }

  /** `patch` is that of the page, if it was asked for. */
  loadPage(id: number, record: Uint8Array | undefined, patch: Uint8Array | undefined): void {
    const wanted = this.#wantedPages.get(id);
    if (wanted === undefined) {
      return;
    }
    const { ref } = wanted;
    if (ref.page !== undefined || ref.stamp === 0 || !(ref.group.refs?.includes(ref) ?? false)) {
      this.#wantedPages.delete(id);
      return;
    }
    const key = this.records.pageKey(id);
    const stamp = record === undefined ? undefined : Page.stampOf(record);
    if (!this.isExpected(id, key, stamp, ref.stamp, stampMismatch)) {
      return;
    }
    const tree = this.trees.get(ref.group.tree) as PagedTree;
    const { payloadBytes } = tree.layout;
    const page = Page.parse(record as Uint8Array, payloadBytes, describeRecord(key));
    const { keptPatch } = ref;
    const knownPatch = keptPatch ?? wanted.patch;
    if (knownPatch !== undefined) {
      applyPatch(page, knownPatch);
    } else if (ref.patchStamp > 0) {
      const patchKey = this.records.patchKey(id);
      const found = patch === undefined ? undefined : Page.stampOf(patch);
      if (!this.isExpected(patchName(id), patchKey, found, ref.patchStamp, stampMismatch)) {
        return;
      }
      applyPatch(page, Page.parse(patch as Uint8Array, payloadBytes, describeRecord(patchKey)));
    }
    if (page.count !== ref.total || page.visible !== ref.visible || !tree.owns(ref, page)) {
      throw new CorruptionError(`${describeRecord(key)} is not what its group says`);
    }
    this.#wantedPages.delete(id);
    this.enter(ref, page);
    this.pagesRead++;
    ref.group.loadedPages++;
    if (keptPatch !== undefined && !this.#writingPatches.has(ref)) {
      this.heldBytes -= patchBytes(keptPatch);
      this.#forgetPatch(ref);
      page.dirty = true;
    }
  }

  /**
   * Whether a loaded record is the version that memory refers to, by what tells versions apart; no
   * `found` means that there is no record. Another one may come when it was read before a
   * checkpoint that has been written since; if it keeps coming, it is corrupt. A record that passes
   * here is checked whole when it is decoded, so that what is wanted again has been evicted.
   */
  isExpected(
    name: number | string,
    key: Uint8Array,
    found: number | undefined,
    expected: number,
    mismatch: (found: number, expected: number) => string,
  ): boolean {
    if (found === expected) {
      this.#mismatches.delete(name);
      return true;
    }
    const count = (this.#mismatches.get(name) ?? 0) + 1;
    this.#mismatches.set(name, count);
    if (count > mismatchesMax) {
      const what = found === undefined ? "is missing" : mismatch(found, expected);
      throw new CorruptionError(`${describeRecord(key)} ${what}`);
    }
    return false;
  }

  /** Counts `page` among those in memory. */
  enter(ref: PageRef, page: Page): void {
    ref.page = page;
    ref.ring = this.#ring.length;
    this.#ring.push(ref);
    this.memoryBytes += page.bytes.length + pageOverheadBytes;
  }

  /** The reverse of `enter`. */
  leave(ref: PageRef): void {
    const page = ref.page as Page;
    this.joined.drop(page);
    const last = this.#ring.pop() as PageRef;
    if (last !== ref) {
      this.#ring[ref.ring] = last;
      last.ring = ref.ring;
    }
    ref.page = undefined;
    ref.ring = -1;
    this.memoryBytes -= page.bytes.length + pageOverheadBytes;
    this.markClean(page);
  }

  /** A page's buffer was replaced by one of another size. */
  resized(page: Page, oldBytes: number): void {
    const grown = page.bytes.length - oldBytes;
    this.memoryBytes += grown;
    if (page.isHeld) {
      this.heldBytes += grown;
    }
  }

  refsChanged(difference: number): void {
    this.memoryBytes += difference * refOverheadBytes;
    this.referenceBytes += difference * refOverheadBytes;
  }

  /** The page is about to differ, or differs, from what is on disk. */
  markDirty(group: Group, page: Page): void {
    page.wasPassed = false;
    this.joined.drop(page);
    if (!page.dirty) {
      page.dirty = true;
      if (this.#changedAt(group) === undefined) {
        this.#hold(page);
      }
    }
    if (group.dirtySince > this.revision) {
      this.markGroupDirty(group, this.revision);
    }
    if (this.walk < group.dirtyWalk) {
      group.dirtyWalk = this.walk;
    }
  }

  markGroupDirty(group: Group, since: number): void {
    group.dirtySince = Math.min(group.dirtySince, since);
    this.dirtyGroups.add(group);
  }

  markClean(page: Page): void {
    page.dirty = false;
    if (page.isHeld) {
      page.isHeld = false;
      this.heldBytes -= page.bytes.length;
    }
  }

  /** The patch kept of a page is in a checkpoint. Until that is done nobody can read it there. */
  patchTaken(ref: PageRef): void {
    this.heldBytes -= patchBytes(ref.keptPatch as Page);
    this.#writingPatches.add(ref);
  }

  checkpointDone(): void {
    for (const group of this.writingGroups) {
      group.writing = false;
    }
    this.writingGroups = [];
    for (const ref of this.#writingPatches) {
      this.#forgetPatch(ref);
    }
    this.#writingPatches.clear();
  }

  /**
   * Evicts pages that were not touched lately until `goalBytes` are in memory (second chance: a
   * touched page is passed over once). Of a dirty one its patch stays, if it has one. Looks at a
   * bounded number of pages, since it is called after every batch, but at more than a batch has
   * brought; the next call continues. Groups age at the same pace: otherwise the references to all
   * pages that were ever written would stay, until they have left no memory for pages.
   */
  evict(goalBytes: number): void {
    const excessPages = (this.memoryBytes - goalBytes) / this.limits.pageSizeBytesMax;
    let looks = Math.min(this.#ring.length * 2, evictionLooksMax + 4 * excessPages);
    while (this.memoryBytes > goalBytes && looks-- > 0 && this.#ring.length > 0) {
      if (this.#hand >= this.#ring.length) {
        this.#hand = 0;
      }
      this.#groupLooks += this.#loadedGroups.size / this.#ring.length;
      const ref = this.#ring[this.#hand] as PageRef;
      const page = ref.page as Page;
      if (page.isHeld || ref.group.writing || page.pinned) {
        this.#hand++;
      } else if (page.touched) {
        page.touched = false;
        this.#hand++;
      } else if (page.dirty && !this.#keepPatch(ref, page)) {
        this.#hold(page);
        this.#hand++;
      } else {
        this.leave(ref);
        ref.group.loadedPages--;
        // The newest page has taken its place, and was loaded to be used: it is evicted last.
        this.#hand++;
      }
    }
    this.#evictGroups(goalBytes);
  }

  #evictGroups(goalBytes: number): void {
    let owed = Math.floor(this.#groupLooks);
    this.#groupLooks -= owed;
    let looks = Math.min(this.#loadedGroups.size, evictionLooksMax);
    for (const group of this.#loadedGroups) {
      if ((this.memoryBytes <= goalBytes && owed-- <= 0) || looks-- <= 0) {
        return;
      }
      this.#evictGroup(group);
    }
  }

  /** A group made in memory, whose references are there already. */
  addGroup(group: Group): void {
    this.#loadedGroups.add(group);
  }

  /** `upper` has taken pages of `group`: both records change, or neither. */
  splitGroup(group: Group, upper: Group): void {
    group.forced = true;
    upper.forced = true;
    if (upper.writing) {
      this.writingGroups.push(upper);
    }
  }

  dropGroup(group: Group): void {
    this.#loadedGroups.delete(group);
    this.dirtyGroups.delete(group);
    this.removedGroups.push(group);
  }

  #changedAt(group: Group): PagedTree["layout"]["changedAt"] {
    return (this.trees.get(group.tree) as PagedTree).layout.changedAt;
  }

  #hold(page: Page): void {
    page.isHeld = true;
    this.heldBytes += page.bytes.length;
  }

  /** False when the page must be written as a whole. */
  #keepPatch(ref: PageRef, page: Page): boolean {
    const changedAt = this.#changedAt(ref.group);
    const patch = changedAt && makePatch(page, changedAt);
    if (patch === undefined) {
      return false;
    }
    if (patch.count > 0) {
      ref.keptPatch = patch;
      this.memoryBytes += patchBytes(patch);
      this.heldBytes += patchBytes(patch);
    }
    return true;
  }

  #forgetPatch(ref: PageRef): void {
    this.memoryBytes -= patchBytes(ref.keptPatch as Page);
    ref.keptPatch = undefined;
  }

  #evictGroup(group: Group): void {
    this.#loadedGroups.delete(group);
    this.#loadedGroups.add(group);
    if (group.touched) {
      group.touched = false;
      return;
    }
    if (group.loadedPages > 0 || group.dirty || group.writing || group.stamp === 0) {
      return;
    }
    this.refsChanged(-(group.refs?.length ?? 0));
    group.refs = undefined;
    group.refsChanged();
    this.#loadedGroups.delete(group);
  }
}

function patchBytes(patch: Page): number {
  return patch.bytes.length + pageOverheadBytes;
}

function patchName(page: number): number {
  return -page;
}

function groupNumber(tree: number, id: number): number {
  return tree * 2 ** 48 + id;
}

function groupName(tree: number, id: number): string {
  return `g${tree}/${id}`;
}

function stampMismatch(found: number, expected: number): string {
  return `has stamp ${found}, not ${expected}`;
}
