// Keeps the blocks that pinned readers see. A block that existed at a pin is never changed: the
// tree takes a copy, and *retires* the original until the last such reader is released. Ids rise,
// so the id of a block tells which pins came after it.

import type { BatchOperation } from "../../storage/engine/engine.ts";
import type { BlockCache } from "./block-cache.ts";
import { retiredKey } from "./engine-keys.ts";

interface Pin {
  /** It sees no block from here on. */
  readonly nextId: number;
  /** Retired while it was the newest pin. */
  readonly retired: number[];
}

export class Snapshots {
  /** Blocks below it must not be changed. */
  pinnedBelow = 0;
  readonly #cache: BlockCache;
  /** The oldest first. */
  readonly #pins: Pin[] = [];
  /** Retired blocks that the engine has no mark for yet. */
  readonly #unmarked = new Set<number>();
  /** Marks whose blocks are freed. */
  #spentMarks: number[];

  /** `marked` are the blocks that were retired when the last process ended. */
  constructor(cache: BlockCache, marked: readonly number[]) {
    this.#cache = cache;
    this.#spentMarks = [...marked];
    marked.forEach((id) => cache.free(id));
  }

  /** Returns the function that releases it. */
  pin(): () => void {
    const pin: Pin = { nextId: this.#cache.nextId, retired: [] };
    this.#pins.push(pin);
    this.pinnedBelow = pin.nextId;
    return () => this.#release(pin);
  }

  /** The tree refers to the block no more. */
  retire(id: number): void {
    if (id < this.pinnedBelow) {
      this.#pins.at(-1)?.retired.push(id);
      this.#unmarked.add(id);
    } else {
      this.#cache.free(id);
    }
  }

  #release(pin: Pin): void {
    const at = this.#pins.indexOf(pin);
    const older = this.#pins[at - 1];
    this.#pins.splice(at, 1);
    this.pinnedBelow = this.#pins.at(-1)?.nextId ?? 0;
    for (const id of pin.retired) {
      if (older !== undefined && id < older.nextId) {
        older.retired.push(id);
        continue;
      }
      this.#cache.free(id);
      if (!this.#unmarked.delete(id)) {
        this.#spentMarks.push(id);
      }
    }
  }

  collectChanges(operations: BatchOperation[]): void {
    for (const id of this.#unmarked) {
      operations.push({ kind: "put", key: retiredKey(id), value: new Uint8Array(0) });
    }
    for (const id of this.#spentMarks) {
      operations.push({ kind: "delete", key: retiredKey(id) });
    }
    this.#unmarked.clear();
    this.#spentMarks = [];
  }
}
