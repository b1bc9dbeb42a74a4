// A map for monotonically increasing keys, such as sequence numbers and stream ids.

/** The initial and the largest number of slots; powers of two. */
const slotsMin = 8;
const slotsMax = 4096;

/**
 * A map for increasing integer keys, most of which are removed soon.
 *
 * A key's low bits select a slot in a ring. An entry that is still there when a later key needs the
 * slot moves to an ordinary Map. That Map alone would burden the garbage collector: it rebuilds its
 * table every few hundred removals, and a promoted table keeps all its former entries alive.
 */
export class RisingMap<T extends object> {
  #keys: number[] = [];
  #values: (T | undefined)[] = [];
  #young = 0;
  readonly #old = new Map<number, T>();

  constructor() {
    this.#resize(slotsMin);
  }

  get size(): number {
    return this.#young + this.#old.size;
  }

  get(key: number): T | undefined {
    const slot = this.#slotOf(key);
    return this.#keys[slot] === key ? this.#values[slot] : this.#old.get(key);
  }

  /** `key` is above all keys before. */
  set(key: number, value: T): void {
    const slots = this.#keys.length;
    if (this.#young * 4 >= slots && slots < slotsMax) {
      this.#resize(slots * 2);
    }
    const slot = this.#slotOf(key);
    const before = this.#values[slot];
    if (before === undefined) {
      this.#young++;
    } else {
      this.#old.set(this.#keys[slot] as number, before);
    }
    this.#keys[slot] = key;
    this.#values[slot] = value;
  }

  delete(key: number): void {
    const slot = this.#slotOf(key);
    if (this.#keys[slot] !== key) {
      this.#old.delete(key);
    } else if (this.#values[slot] !== undefined) {
      this.#values[slot] = undefined;
      this.#young--;
    }
  }

  /** The current values, in no order. */
  values(): T[] {
    return [...this.#old.values(), ...this.#values.filter((value) => value !== undefined)];
  }

  #slotOf(key: number): number {
    return key & (this.#keys.length - 1);
  }

  #resize(slots: number): void {
    const keys = this.#keys;
    const values = this.#values;
    this.#keys = new Array<number>(slots).fill(-1);
    this.#values = new Array<T | undefined>(slots).fill(undefined);
    for (const [i, value] of values.entries()) {
      if (value !== undefined) {
        // Keys that differ in their low bits still differ under a wider mask.
        const key = keys[i] as number;
        this.#keys[this.#slotOf(key)] = key;
        this.#values[this.#slotOf(key)] = value;
      }
    }
  }
}
