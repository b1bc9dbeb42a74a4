// Fills a new store with history from elsewhere, in order and with its original revisions.
// Compacted events are missing there: create revisions and versions refer to events that no longer
// exist, and revisions have gaps. Each imported event is stored as it would look here after a
// compaction.
//
// The caller, which may await, follows these steps:
//   1. `add(event)` for each event in order. On MissingRecords it loads the records and adds the
//      same event again. Beyond some `store.pendingBytes` it writes a checkpoint.
//   2. `finish(point)`, then checkpoints until `isWritten` is true.

import { assert, CorruptionError, emptyBytes, noLease } from "../../../base/index.ts";
import type { LeaseId } from "../../../base/index.ts";
import type { Store } from "../contract.ts";
import type { NewEvent } from "../history/history-block.ts";
import { keyImageBytesMax, levelOf } from "../tree/key-entry.ts";
import { emptyMeta, StoreState } from "../state.ts";
import type { StoreConfig } from "../state.ts";
import { MvccStore } from "../store.ts";
import { needAttachments, reattach } from "../tree/attachments.ts";

export interface ImportedEvent {
  readonly revision: number;
  readonly sub: number;
  readonly isTombstone: boolean;
  readonly key: Uint8Array;
  /** The rest says nothing for a tombstone. */
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
  /** Whether there is that lease; a pair may name one that is long gone. */
  readonly isAttached: boolean;
}

export interface ImportPoint {
  /** At or beyond the last event's. */
  readonly revision: number;
  readonly compactedRevision: number;
  /** Up to where what compaction frees is missing already. */
  readonly freedTo: number;
}

/**
 * History ends at the store's revision, always. Where the event of that revision is missing the
 * deletion of the empty key, which nobody can have put, stands for it.
 */
const markEvent = {
  sub: 0,
  isTombstone: true,
  key: emptyBytes,
  value: emptyBytes,
  createRevision: 0,
  version: 0,
  lease: noLease,
  isAttached: false,
};

/** An import that is cut off is started again, so no page need be written to keep a redo short. */
const redoSizeBytesMax = Number.MAX_SAFE_INTEGER;

export class HistoryImport {
  readonly store: Store;
  readonly #state: StoreState;
  readonly #image = new Uint8Array(keyImageBytesMax);
  #revision = 1;
  #sub = -1;

  constructor(config: StoreConfig) {
    this.#state = new StoreState({ ...config, redoSizeBytesMax }, emptyMeta, []);
    this.#state.history.tree.pinLast();
    this.store = new MvccStore(this.#state);
  }

  /** Throws together the pages that these keys miss. Keys in no order need one each. */
  prefetch(keys: readonly Uint8Array[]): void {
    for (const key of keys) {
      this.#state.keys.isLoaded(key);
    }
    this.#state.pager.throwIfMissing();
  }

  /** Throws MissingRecords, having changed nothing; CorruptionError when events do not fit. */
  add(event: ImportedEvent): void {
    const { revision, sub, key } = event;
    if (revision < this.#revision || (revision === this.#revision && sub <= this.#sub)) {
      throw new CorruptionError(`event ${revision}.${sub} is out of order`);
    }
    const state = this.#state;
    const { keys, entry, history, pager } = state;
    const slot = keys.locate(key);
    if (slot >= 0) {
      entry.read(keys.page, slot);
    } else {
      entry.clear();
    }
    const from = entry.deleted ? noLease : entry.lease;
    const lease = event.isTombstone ? noLease : event.lease;
    const to = event.isAttached ? lease : noLease;
    needAttachments(this.#state.leases, key, from, to);
    const newEvent = this.#newEvent(event, lease);
    pager.revision = revision - 1;
    const size = history.append(newEvent);
    entry.deleted = newEvent.deleted;
    entry.create = newEvent.create;
    entry.version = newEvent.version;
    entry.lease = newEvent.lease;
    entry.noteValue(newEvent.value);
    entry.advance(newEvent.depth, newEvent.level, revision, sub, size);
    entry.write(this.#image);
    keys.set(slot, key, this.#image, revision);
    reattach(this.#state.leases, key, from, to);
    this.#revision = revision;
    this.#sub = sub;
    state.revision = revision;
    state.visibleRevision = revision;
    pager.revision = revision;
  }

  /** Everything has been added. Throws MissingRecords, as `add` does. */
  finish({ revision, compactedRevision, freedTo }: ImportPoint): void {
    const state = this.#state;
    assert(revision >= this.#revision && compactedRevision <= revision, "the point covers all");
    if (revision > this.#revision) {
      this.add({ ...markEvent, revision });
    }
    state.compacted = compactedRevision;
    state.walked = Math.min(freedTo, compactedRevision);
    this.store.writeBack();
  }

  /** After a checkpoint. Nobody reads the history that it has written. */
  trim(): void {
    this.#state.history.cache.evict(0);
    this.store.trim();
  }

  /** Whether the last checkpoint left nothing to be written. */
  get isWritten(): boolean {
    return this.store.isWrittenBack && this.store.pendingBytes === 0;
  }

  #newEvent(event: ImportedEvent, lease: LeaseId): NewEvent {
    const { entry } = this.#state;
    const depth = (entry.depth + 1) >>> 0;
    return {
      deleted: event.isTombstone,
      key: event.key,
      value: event.value,
      revision: event.revision,
      sub: event.sub,
      depth,
      level: levelOf(depth),
      before: entry,
      create: event.isTombstone ? entry.create : event.createRevision,
      version: event.isTombstone ? entry.version : event.version,
      lease,
      pairBytes: 0,
    };
  }
}
