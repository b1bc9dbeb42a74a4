// A chunked array of numbers. A single array is copied whenever it grows, which for ten million
// blocks the event loop for some tenths of a second.

const chunkBits = 13;
const chunkMask = (1 << chunkBits) - 1;

export class NumberList {
  readonly #chunks: number[][] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get(index: number): number {
    return (this.#chunks[index >>> chunkBits] as number[])[index & chunkMask] as number;
  }

  /** Of a number that is there. */
  set(index: number, value: number): void {
    (this.#chunks[index >>> chunkBits] as number[])[index & chunkMask] = value;
  }

  push(value: number): void {
    const chunk = (this.#chunks[this.#length >>> chunkBits] ??= []);
    chunk[this.#length++ & chunkMask] = value;
  }

  /** Keeps the first so many, and the memory of the others. */
  truncate(length: number): void {
    this.#length = length;
  }
}
