// Keys of elements that serve for one call. Each element of a large collection takes two, its own
// and that of its record, and to make an array for each takes longer than to fill it. The store and
// packed maps copy what they are given.

const keyBytesMax = 256;

/** Each key is good until the next one is made here. All its bytes must be filled in. */
export class PassingKeys {
  readonly #bytes = new Uint8Array(keyBytesMax);
  /** By their length. */
  readonly #keys: Uint8Array[] = [];

  make(length: number): Uint8Array {
    if (length > keyBytesMax) {
      return new Uint8Array(length);
    }
    this.#keys[length] ??= this.#bytes.subarray(0, length);
    return this.#keys[length];
  }
}

/** Keys within a collection. */
export const elementKeys: PassingKeys = new PassingKeys();
/** Those of the records that the elements have. */
export const recordKeys: PassingKeys = new PassingKeys();
