// Encoded key-value pairs of one page of keys, joined in one buffer for long ranges.
//
// Keys written at random are scattered over history, and finding their pairs is most of the cost
// of a long range. The second range that passes an unchanged page therefore leaves its pairs here,
// and later ranges copy the whole buffer or a part of it. A change of the page discards the
// buffer.

/** What a piece costs besides its bytes, roughly. */
const overheadBytes = 400;

export class JoinedPairs {
  readonly #firstSlot: number;
  /** Where the pair of each slot begins, and the last one ends; a deleted key's is empty. */
  readonly #starts: Uint32Array;
  readonly #bytes: Uint8Array;
  /** The newest change among these keys, deletions included. */
  readonly newest: number;
  touched = true;

  constructor(firstSlot: number, starts: Uint32Array, bytes: Uint8Array, newest: number) {
    this.#firstSlot = firstSlot;
    this.#starts = starts;
    this.#bytes = bytes;
    this.newest = newest;
  }

  get count(): number {
    return this.#starts.length - 1;
  }

  get costBytes(): number {
    return this.#bytes.length + this.#starts.byteLength + overheadBytes;
  }

  covers(from: number, to: number): boolean {
    return from >= this.#firstSlot && to <= this.#firstSlot + this.count;
  }

  /** Bytes of the pair of a slot; 0 if the key is deleted. */
  lengthAt(slot: number): number {
    const index = slot - this.#firstSlot;
    return (this.#starts[index + 1] as number) - (this.#starts[index] as number);
  }

  /** The pairs of the keys in slots from..to, one after the other. */
  slice(from: number, to: number): Uint8Array {
    const first = this.#firstSlot;
    return this.#bytes.subarray(this.#starts[from - first], this.#starts[to - first]);
  }
}
