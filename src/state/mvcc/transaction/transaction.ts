// Write transactions. Each has one revision.
//
// Writes go directly to pages and to the end of history, so later reads in the same transaction
// see them. Every write first makes sure that all it needs is in memory, and records what it
// changes. A failed transaction is undone from these records. Deletions yield after a number of
// keys. Until the transaction ends nobody else can use the store, so what it has found stays
// valid.

import { compareBytes, noLease, successor } from "../../../base/index.ts";
import type { LeaseId, Revision, Steps } from "../../../base/index.ts";
import { deleteInBulk } from "./bulk-deletion.ts";
import type { Deletion, KeyMeta, KeyRange, StoredEvent, StoredKeyValue } from "../contract.ts";
import { HistoryEvent, readEvent } from "../history/event.ts";
import { type NewEvent, EventHead } from "../history/history-block.ts";
import { hasLeaseAt, isDeletedAt, keyImageBytesMax, levelOf } from "../tree/key-entry.ts";
import { isSingleKey, toBounds } from "../key-range.ts";
import { type PairNumbers, PairView } from "../history/key-value-codec.ts";
import { findVisible, visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import { dataRecords } from "../recovery/record-keys.ts";
import { areFlagsEnough, ReplacedImages, wholeImage } from "./replaced-images.ts";
import {
  attachedKeyAt,
  attachmentKey,
  attachmentsEnd,
  needAttachments,
  reattach,
} from "../tree/attachments.ts";
import type { PageTree } from "../tree/page-tree.ts";
import type { StoreState } from "../state.ts";

const noBytes = new Uint8Array(0);
/** Never added to: the first event of a transaction begins a list of its own. */
const noEvents: StoredEvent[] = [];
const nothing: Deletion = { deleted: 0, previous: [] };
const deletedOne: Deletion = { deleted: 1, previous: [] };
/** A transaction with more events leaves them to history: a million objects take 100 MB. */
const keptEventsMax = 10_000;

export class Writer {
  readonly #state: StoreState;
  /** Those of the transaction, while it `keepsEvents`. */
  events: StoredEvent[] = noEvents;
  /** Nobody watches the data store, and of very many events mostly nobody wants the objects. */
  keepsEvents: boolean;
  readonly #replaced = new ReplacedImages();
  #written = 0;
  /** Keys looked at or deleted since the last pause. */
  #sincePause = 0;
  readonly #isWatched: boolean;
  readonly #image = new Uint8Array(keyImageBytesMax);
  readonly #newEvent: NewEvent;

  constructor(state: StoreState) {
    this.#state = state;
    this.#isWatched = state.config.records !== dataRecords;
    this.keepsEvents = this.#isWatched;
    this.#newEvent = {
      deleted: false,
      key: noBytes,
      value: noBytes,
      revision: 0,
      sub: 0,
      depth: 0,
      level: 0,
      before: state.entry,
      create: 0,
      version: 0,
      lease: noLease,
      pairBytes: 0,
    };
  }

  begin(): void {
    this.#sincePause = 0;
    this.events = noEvents;
    this.keepsEvents = this.#isWatched;
    this.#state.located.forget();
    this.#state.history.mark();
  }

  /** Events since `begin`. */
  get eventCount(): number {
    return this.#written;
  }

  /** Ends a transaction whose changes stay. */
  commit(): void {
    this.#forget();
  }

  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): KeyMeta | undefined {
    const { keys, entry, located } = this.#state;
    const slot = located.locate(key);
    if (slot >= 0) {
      entry.read(keys.page, slot);
    } else {
      entry.clear();
    }
    const previousLease = entry.deleted ? noLease : entry.lease;
    needAttachments(this.#state.leases, key, previousLease, lease);
    const replaced = entry.deleted ? undefined : metaOf(entry);
    const newEvent = this.#newEvent;
    newEvent.deleted = false;
    newEvent.value = value;
    newEvent.lease = lease;
    newEvent.create = entry.deleted ? this.#state.revision + 1 : entry.create;
    newEvent.version = entry.deleted ? 1 : entry.version + 1;
    this.#write(key, slot);
    reattach(this.#state.leases, key, previousLease, lease);
    this.#state.putBytes += key.length + value.length;
    return replaced;
  }

  delete(key: Uint8Array, wantPrevious: boolean): Deletion {
    const { keys, entry, pager } = this.#state;
    const slot = keys.locate(key);
    if (slot >= 0) {
      entry.read(keys.page, slot);
    }
    if (slot < 0 || entry.deleted) {
      return nothing;
    }
    if (!wantPrevious && entry.lease === noLease) {
      this.#deleteAt(slot, key);
      return deletedOne;
    }
    const previous: StoredKeyValue[] = [];
    this.#need(key, wantPrevious ? previous : undefined);
    pager.throwIfMissing();
    this.#deleteAt(keys.locate(key), key);
    return { deleted: 1, previous };
  }

  /** Skips to `revision`, where a deletion of the empty key ends history, as after an import. */
  markAt(revision: number): void {
    const slot = this.#state.keys.locate(noBytes);
    this.#state.revision = revision - 1;
    this.#deleteAt(slot, noBytes);
  }

  *deleteLeaseKeys(lease: LeaseId): Steps<void> {
    const { keys, pager } = this.#state;
    // What is missing is named together, before anything must be rolled back.
    yield* this.#forLeaseKeys(lease, (key) => keys.isLoaded(key));
    pager.throwIfMissing();
    yield* this.#forLeaseKeys(lease, (key) => {
      const slot = keys.locate(key);
      if (slot >= 0 && !isDeletedAt(keys.page, slot)) {
        this.#deleteAt(slot, key);
      }
    });
    pager.throwIfMissing();
  }

  /** `use` may detach its key. Does not pause once something is missing. */
  *#forLeaseKeys(lease: LeaseId, use: (key: Uint8Array) => void): Steps<void> {
    const { leases, pager } = this.#state;
    const end = attachmentsEnd(lease);
    let from: Uint8Array | undefined = attachmentKey(lease);
    while (from !== undefined && !pager.wantsEnough) {
      const found: Uint8Array[] = [];
      from = this.#visit(leases, from, end, (page, first, beyond) => {
        for (let slot = first; slot < beyond; slot++) {
          found.push(attachedKeyAt(page, slot));
        }
      });
      found.forEach(use);
      if (!pager.wantsAny && this.#mayPause()) {
        yield;
      }
    }
  }

  *deleteRange(range: KeyRange, wantPrevious: boolean): Steps<Deletion> {
    if (isSingleKey(range)) {
      return this.delete(range.key, wantPrevious);
    }
    const { start, end, empty } = toBounds(range);
    const previous = empty ? [] : yield* this.#prepare(start, end, wantPrevious);
    const before = this.#written;
    const { keys } = this.#state;
    for (let from = empty ? undefined : findVisible(keys, start, end); from !== undefined;) {
      const next = this.#deleteInPage(from, end);
      from = next && findVisible(keys, next, end);
      if (this.#mayPause()) {
        yield;
      }
    }
    return { deleted: this.#written - before, previous };
  }

  /** Deletes keys of the page that has `from`. Returns where to continue; undefined at the end. */
  #deleteInPage(from: Uint8Array, end: Uint8Array | undefined): Uint8Array | undefined {
    const { keys } = this.#state;
    const found = keys.locate(from);
    const { page, ref } = keys;
    const { count } = page;
    const first = found < 0 ? -1 - found : found;
    const beyond = end === undefined ? count : page.lowerBound(end);
    this.#sincePause += beyond - first;
    let key = noBytes;
    for (let slot = first; slot < beyond; slot++) {
      if (!isDeletedAt(page, slot)) {
        const keyBytes = page.keyLengthAt(slot);
        key = key.length === keyBytes ? key : new Uint8Array(keyBytes);
        page.copyKey(slot, key);
        const hadLease = hasLeaseAt(page, slot);
        this.#deleteAt(slot, key);
        if (page.count !== count) {
          // The entry has grown and split its page.
          return key;
        }
        // Where one key has a lease, mostly its neighbours have one too.
        if (this.#isWatched && !this.keepsEvents && !hadLease) {
          slot = deleteInBulk(this.#state, this.#replaced, slot + 1, beyond) - 1;
          this.#written = this.#state.history.tail.lastSub + 1;
        }
      }
    }
    const above = keys.firstKeyAbove(ref);
    return above !== undefined && (end === undefined || compareBytes(above, end) < 0)
      ? above
      : undefined;
  }

  /** Rolls back everything that was written since `begin`. */
  undo(): void {
    const { keys, history } = this.#state;
    for (let i = this.#written - 1; i >= 0; i--) {
      const image = this.#replaced.pop();
      const event = this.#eventOf(i);
      const { key } = event;
      reattach(this.#state.leases, key, event.lease, event.previousLease);
      const slot = keys.locate(key);
      if (image === undefined) {
        keys.remove(slot);
      } else {
        keys.set(slot, key, wholeImage(this.#state, image, slot, i), 0);
      }
    }
    history.rollback();
    this.#forget();
  }

  #forget(): void {
    this.#state.located.forget();
    this.#written = 0;
    this.#replaced.clear();
    this.#state.visibleRevision = this.#state.revision;
  }

  /** Whether so much has been done since the last pause that it is time for one. */
  #mayPause(): boolean {
    if (this.#sincePause < this.#state.config.stepKeysMax) {
      return false;
    }
    this.#sincePause = 0;
    return true;
  }

  /**
   * Makes sure that all is in memory that deleting a range changes, and returns the pairs that are
   * there if they are wanted. Does not pause once something is missing: that is named at its end.
   */
  *#prepare(
    start: Uint8Array,
    end: Uint8Array | undefined,
    wantPrevious: boolean,
  ): Steps<StoredKeyValue[]> {
    const { entry, leases, pager } = this.#state;
    const previous: StoredKeyValue[] = [];
    const pairs = wantPrevious ? previous : undefined;
    const needMore = (page: Page, first: number, beyond: number): void => {
      for (let slot = first; slot < beyond && (wantPrevious || leases.total > 0); slot++) {
        if (!isDeletedAt(page, slot) && (wantPrevious || hasLeaseAt(page, slot))) {
          entry.read(page, slot);
          this.#need(page.keyAt(slot), pairs);
        }
      }
    };
    for (let from: Uint8Array | undefined = start; from !== undefined;) {
      from = this.#visit(this.#state.keys, from, end, needMore);
      if (!pager.wantsAny && this.#mayPause()) {
        yield;
      }
    }
    pager.throwIfMissing();
    return previous;
  }

  /** What deleting the key takes whose entry was read: its attachment, and its pair for `pairs`. */
  #need(key: Uint8Array, pairs: StoredKeyValue[] | undefined): void {
    const { entry, history, leases, pager } = this.#state;
    if (entry.lease !== noLease) {
      leases.isLoaded(attachmentKey(entry.lease, key));
    }
    if (
      pairs !== undefined &&
      !pager.wantsEnough &&
      history.seek(entry.mod, entry.sub) === "found"
    ) {
      const { block, index } = history;
      pairs.push(new PairView(block.bytes, block.fieldAt(index), block.endAt(index)));
    }
  }

  /**
   * Calls `see` for the slots from `from` on, page by page, until it is time to pause. Returns
   * where to continue; undefined at the end. Pages not in memory are wanted, unless all their keys
   * are deleted.
   */
  #visit(
    tree: PageTree,
    from: Uint8Array,
    end: Uint8Array | undefined,
    see: (page: Page, first: number, beyond: number) => void,
  ): Uint8Array | undefined {
    const { config } = this.#state;
    let next: Uint8Array | undefined;
    visitEntries(
      tree,
      from,
      end,
      (page, first, beyond) => {
        see(page, first, beyond);
        this.#sincePause += beyond - first;
        if (this.#sincePause >= config.stepKeysMax) {
          next = successor(page.keyAt(beyond - 1));
        }
        return next === undefined;
      },
      () => true,
      Number.POSITIVE_INFINITY,
    );
    return next;
  }

  /** Deletes the key that was located at the slot. */
  #deleteAt(slot: number, key: Uint8Array): void {
    const { keys, entry } = this.#state;
    if (slot >= 0) {
      entry.read(keys.page, slot);
    } else {
      entry.clear();
    }
    const previousLease = entry.lease;
    const newEvent = this.#newEvent;
    newEvent.deleted = true;
    newEvent.value = noBytes;
    newEvent.lease = noLease;
    newEvent.create = entry.create;
    newEvent.version = entry.version;
    this.#write(key, slot);
    reattach(this.#state.leases, key, previousLease, noLease);
  }

  /** Appends the prepared event and moves the key's entry, which is in `entry`, on to it. */
  #write(key: Uint8Array, slot: number): void {
    const { keys, entry, history } = this.#state;
    const newEvent = this.#newEvent;
    const revision = this.#state.revision + 1;
    newEvent.key = key;
    newEvent.revision = revision;
    newEvent.sub = this.#written;
    newEvent.depth = (entry.depth + 1) >>> 0;
    newEvent.level = levelOf(newEvent.depth);
    const size = history.append(newEvent);
    const { pairs } = history.cache;
    if (newEvent.deleted) {
      pairs.forget(key);
    } else {
      pairs.move(key, history.block, history.block.end - history.bodyBytes);
    }
    if (this.keepsEvents) {
      this.#keepEvent();
    }
    this.#replaced.push(keys.page, slot, areFlagsEnough(newEvent));
    this.#written++;
    const keepsLength = slot >= 0 && newEvent.level <= entry.anchors;
    entry.deleted = newEvent.deleted;
    entry.create = newEvent.create;
    entry.version = newEvent.version;
    entry.lease = newEvent.lease;
    entry.noteValue(newEvent.value);
    entry.advance(newEvent.depth, newEvent.level, revision, newEvent.sub, size);
    if (keepsLength) {
      keys.rewrite(slot, entry, revision);
    } else {
      entry.write(this.#image);
      keys.set(slot, key, this.#image, revision);
    }
    this.#state.visibleRevision = revision;
  }

  /** The event that was appended last, before the entry moves on to it. */
  #keepEvent(): void {
    const { entry, history } = this.#state;
    const newEvent = this.#newEvent;
    if (newEvent.sub === keptEventsMax) {
      this.events = noEvents;
      this.keepsEvents = false;
      return;
    }
    const block = history.block;
    const event = new HistoryEvent(
      block.bytes,
      block.end - history.bodyBytes,
      block.end,
      newEvent.deleted,
      entry.deleted,
      newEvent.revision,
      newEvent.sub,
      entry.mod,
      entry.sub,
      newEvent.lease,
      entry.deleted ? noLease : entry.lease,
    );
    if (newEvent.sub === 0) {
      this.events = [event];
    } else {
      this.events.push(event);
    }
  }

  /** That of a write since `begin`, for undoing it. */
  #eventOf(sub: number): StoredEvent {
    const { history, revision } = this.#state;
    if (this.keepsEvents) {
      return this.events[sub] as StoredEvent;
    }
    history.seek(revision + 1, sub);
    return readEvent(new EventHead(), history.block, history.index);
  }
}

export function metaOf({ create, mod, version, lease }: PairNumbers): KeyMeta {
  return {
    createRevision: create as Revision,
    modRevision: mod as Revision,
    version,
    lease,
  };
}
