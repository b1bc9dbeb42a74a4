// Events in the form that watchers get. Watchers with the same options share one object, so a
// protocol can encode it once.

import { equalBytes } from "../../base/index.ts";
import { MissingRecords, nameOfRecord } from "../paging/index.ts";
import type { StoredEvent, StoreReader } from "../mvcc/contract.ts";
import type { WatchEvent } from "./contract.ts";
import { variantNoDelete, variantNoPut, variantPrevious } from "./watcher.ts";

export class EventViews {
  readonly #events: readonly StoredEvent[];
  readonly #store: StoreReader;
  readonly #plain: (WatchEvent | undefined)[] = [];
  readonly #full: (WatchEvent | undefined)[] = [];
  /** Batches of all events, by variant. */
  readonly #whole: (readonly WatchEvent[] | undefined)[] = [];
  #previousBytes = 0;

  constructor(events: readonly StoredEvent[], store: StoreReader) {
    this.#events = events;
    this.#store = store;
  }

  /** Bytes of the replaced pairs read so far. */
  get previousBytes(): number {
    return this.#previousBytes;
  }

  /**
   * Reads the replaced pair of an event if one of the variants wants it. What it misses goes to
   * `missing`, by name.
   */
  prepare(position: number, variants: readonly number[], missing: Map<string, Uint8Array>): void {
    const event = this.#events[position] as StoredEvent;
    if (!variants.some((variant) => (variant & variantPrevious) !== 0 && lets(variant, event))) {
      return;
    }
    try {
      this.#withPrevious(position, event);
    } catch (error) {
      if (!(error instanceof MissingRecords) || error.keys.length === 0) {
        throw error;
      }
      for (const key of error.keys) {
        missing.set(nameOfRecord(key), key);
      }
    }
  }

  /**
   * The events at the positions `matched` (ascending) that a variant lets through. Throws
   * MissingRecords when a replaced pair that it wants is not in memory.
   */
  batch(variant: number, matched: readonly number[]): readonly WatchEvent[] {
    const isWhole = matched.length === this.#events.length;
    if (isWhole) {
      const known = this.#whole[variant];
      if (known !== undefined) {
        return known;
      }
    }
    const batch: WatchEvent[] = [];
    for (const position of matched) {
      const event = this.#events[position] as StoredEvent;
      if (lets(variant, event)) {
        batch.push(
          (variant & variantPrevious) !== 0
            ? this.#withPrevious(position, event)
            : this.#withoutPrevious(position, event),
        );
      }
    }
    if (isWhole) {
      this.#whole[variant] = batch;
    }
    return batch;
  }

  /**
   * The earliest event of the transaction on the same key: what it replaced stood there before.
   * Undefined for a put to a key that the transaction made: it counts as having made it.
   */
  #firstOfRevision(position: number, event: StoredEvent): StoredEvent | undefined {
    let first = event;
    for (let i = position - 1; i >= 0; i--) {
      const earlier = this.#events[i] as StoredEvent;
      if (earlier.revision !== event.revision) {
        break;
      }
      if (equalBytes(earlier.key, event.key)) {
        if (event.kind === "put" && earlier.created) {
          return undefined;
        }
        first = earlier;
      }
    }
    return first;
  }

  #withoutPrevious(position: number, event: StoredEvent): WatchEvent {
    let view = this.#plain[position];
    if (view === undefined) {
      view = { event, previous: undefined };
      this.#plain[position] = view;
    }
    return view;
  }

  #withPrevious(position: number, event: StoredEvent): WatchEvent {
    let view = this.#full[position];
    if (view === undefined) {
      view = this.#readPrevious(position, event);
      this.#full[position] = view;
    }
    return view;
  }

  /**
   * As in etcd, the pair at the revision before the event's, whatever else its own transaction did
   * to the key before; none below the compacted revision.
   */
  #readPrevious(position: number, event: StoredEvent): WatchEvent {
    const origin =
      event.previousRevision === event.revision ? this.#firstOfRevision(position, event) : event;
    if (
      origin === undefined ||
      origin.created ||
      origin.previousRevision === 0 ||
      event.revision <= this.#store.compactedRevision
    ) {
      return this.#withoutPrevious(position, event);
    }
    const previous = this.#store.at(origin.previousRevision, origin.previousSub);
    this.#previousBytes += previous === undefined ? 0 : previous.message.length;
    return { event, previous };
  }
}

/** Whether watchers of the variant get the event. */
function lets(variant: number, event: StoredEvent): boolean {
  return (variant & (event.kind === "put" ? variantNoPut : variantNoDelete)) === 0;
}
