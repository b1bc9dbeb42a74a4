// A chunked array of numbers. A single array is copied whenever it grows, which for ten million
// blocks the event loop for some tenths of a second.

const pieceBits = 13;
const pieceMask = (1 << pieceBits) - 1;

export class NumberList {
  readonly #pieces: number[][] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get(index: number): number {
    return (this.#pieces[index >>> pieceBits] as number[])[index & pieceMask] as number;
  }

  /** Of a number that is there. */
  set(index: number, value: number): void {
    (this.#pieces[index >>> pieceBits] as number[])[index & pieceMask] = value;
  }

  push(value: number): void {
    const piece = (this.#pieces[this.#length >>> pieceBits] ??= []);
    piece[this.#length++ & pieceMask] = value;
  }

  /** Keeps the first so many, and the memory of the others. */
  truncate(length: number): void {
    this.#length = length;
  }
}
