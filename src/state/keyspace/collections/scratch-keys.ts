// Reusable buffers for keys that are needed for one call. Each element of a large collection takes
// two, its own and that of its record, and allocating them takes longer than filling them. The
// store and packed maps copy what they are given.

const keyBytesMax = 256;

/** A key is valid until the next one is made. All its bytes must be filled in. */
export class ScratchKeys {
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
export const elementKeys: ScratchKeys = new ScratchKeys();
/** Those of the records that the elements have. */
export const recordKeys: ScratchKeys = new ScratchKeys();
