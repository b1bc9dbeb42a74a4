// A map for keys that only rise, such as sequence numbers and stream ids.

/** Places at first, and at most; powers of two. */
const placesMin = 8;
const placesMax = 4096;

/**
 * A map whose keys are whole numbers, each above all before it, and mostly removed soon.
 *
 * A key's place follows from its last bits; what still stands there when a later key needs the
 * place moves to an ordinary map. That map alone would do, but for the garbage collector: it makes
 * its table anew after every few hundred removals, and an old table that has outlived some
 * collections keeps alive all that stood in it.
 */
export class RisingMap<T extends object> {
  #keys: number[] = [];
  #values: (T | undefined)[] = [];
  #young = 0;
  readonly #old = new Map<number, T>();

  constructor() {
    this.#resize(placesMin);
  }

  get size(): number {
    return this.#young + this.#old.size;
  }

  get(key: number): T | undefined {
    const place = this.#placeOf(key);
    return this.#keys[place] === key ? this.#values[place] : this.#old.get(key);
  }

  /** `key` is above all keys before. */
  set(key: number, value: T): void {
    const places = this.#keys.length;
    if (this.#young * 4 >= places && places < placesMax) {
      this.#resize(places * 2);
    }
    const place = this.#placeOf(key);
    const before = this.#values[place];
    if (before === undefined) {
      this.#young++;
    } else {
      this.#old.set(this.#keys[place] as number, before);
    }
    this.#keys[place] = key;
    this.#values[place] = value;
  }

  delete(key: number): void {
    const place = this.#placeOf(key);
    if (this.#keys[place] !== key) {
      this.#old.delete(key);
    } else if (this.#values[place] !== undefined) {
      this.#values[place] = undefined;
      this.#young--;
    }
  }

  /** What it holds now, in no order. */
  values(): T[] {
    return [...this.#old.values(), ...this.#values.filter((value) => value !== undefined)];
  }

  #placeOf(key: number): number {
    return key & (this.#keys.length - 1);
  }

  #resize(places: number): void {
    const keys = this.#keys;
    const values = this.#values;
    this.#keys = new Array<number>(places).fill(-1);
    this.#values = new Array<T | undefined>(places).fill(undefined);
    for (const [i, value] of values.entries()) {
      if (value !== undefined) {
        // Keys whose last bits differ still do when more of them are looked at.
        const key = keys[i] as number;
        this.#keys[this.#placeOf(key)] = key;
        this.#values[this.#placeOf(key)] = value;
      }
    }
  }
}
