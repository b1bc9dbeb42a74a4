// The tracking table: which clients cache which keys. Most keys have one holder, so a set is made
// only for those with several.

import { NameMap } from "../name-map.ts";

/** The approximate overhead of a key and its holder. */
const pairOverheadBytes = 150;

export class KeyHolders<Holder extends object> {
  /** In the order in which the keys came. */
  readonly #holders = new NameMap<Holder | Set<Holder>>();
  readonly #keys = new Map<Holder, Set<string>>();
  #pairs = 0;
  #nameBytes = 0;

  /** How many keys are held. */
  get size(): number {
    return this.#holders.size;
  }

  /** The number of pairs of a key and a holder. */
  get pairs(): number {
    return this.#pairs;
  }

  /** About what all this takes in memory. */
  get sizeBytes(): number {
    return this.#nameBytes + this.#pairs * pairOverheadBytes;
  }

  /**
   * The `count` oldest keys. Ask for many at a time: each call iterates past all deleted entries.
   */
  oldest(count: number): string[] {
    const oldest: string[] = [];
    for (const key of this.#holders.keys()) {
      if (oldest.push(key) >= count) {
        break;
      }
    }
    return oldest;
  }

  of(key: string): readonly Holder[] {
    const held = this.#holders.get(key);
    if (held === undefined) {
      return [];
    }
    return held instanceof Set ? [...held] : [held];
  }

  /** Returns whether the pair is new. */
  add(key: string, holder: Holder): boolean {
    const keys = this.#keys.get(holder) ?? new Set();
    if (keys.has(key)) {
      return false;
    }
    this.#keys.set(holder, keys.add(key));
    this.#pairs++;
    // Each holder has a string of its own.
    this.#nameBytes += key.length;
    const held = this.#holders.get(key);
    if (held === undefined) {
      this.#holders.set(key, holder);
    } else if (held instanceof Set) {
      held.add(holder);
    } else {
      this.#holders.set(key, new Set([held, holder]));
    }
    return true;
  }

  /** Returns whether `holder` held the key. */
  delete(key: string, holder: Holder): boolean {
    const keys = this.#keys.get(holder);
    if (keys?.delete(key) !== true) {
      return false;
    }
    if (keys.size === 0) {
      this.#keys.delete(holder);
    }
    this.#pairs--;
    this.#nameBytes -= key.length;
    const held = this.#holders.get(key);
    if (held instanceof Set && held.size > 1) {
      held.delete(holder);
    } else {
      this.#holders.delete(key);
    }
    return true;
  }

  /** Takes up to `keysMax` keys from `holder`. Returns whether it has more. */
  release(holder: Holder, keysMax: number): boolean {
    let left = keysMax;
    for (const key of this.#keys.get(holder) ?? []) {
      if (left-- === 0) {
        return true;
      }
      this.delete(key, holder);
    }
    return false;
  }

  clear(): void {
    this.#holders.clear();
    this.#keys.clear();
    this.#pairs = 0;
    this.#nameBytes = 0;
  }
}
