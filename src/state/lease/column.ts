// A column of a table of numbers, by row. It grows and shrinks in chunks, so it is never copied as
// a whole. A chunk has one byte for each row until a number needs two, four or eight. Rows are
// dense: the last one takes the place of one that is removed.

type Numbers = Float64Array | Uint32Array | Uint16Array | Uint8Array;

const pieceBits = 12;
const rowsPerPiece = 1 << pieceBits;
const rowMask = rowsPerPiece - 1;

export class Column {
  readonly #pieces: Numbers[] = [];
  #length = 0;

  /** Begins with `length` zeros. */
  constructor(length = 0) {
    this.#length = length;
    for (let rows = 0; rows < length; rows += rowsPerPiece) {
      this.#pieces.push(new Uint8Array(rowsPerPiece));
    }
  }

  get length(): number {
    return this.#length;
  }

  get(row: number): number {
    return (this.#pieces[row >>> pieceBits] as Numbers)[row & rowMask] as number;
  }

  set(row: number, value: number): void {
    const piece = this.#pieces[row >>> pieceBits] as Numbers;
    piece[row & rowMask] = value;
    if (piece[row & rowMask] !== value) {
      const wider = widened(piece, value);
      wider[row & rowMask] = value;
      this.#pieces[row >>> pieceBits] = wider;
    }
  }

  push(value: number): void {
    const row = this.#length++;
    if (row >>> pieceBits === this.#pieces.length) {
      this.#pieces.push(new Uint8Array(rowsPerPiece));
    }
    this.set(row, value);
  }

  /** The last row takes its place. */
  remove(row: number): void {
    const last = --this.#length;
    this.set(row, this.get(last));
    // One chunk more than needed stays, so that a row that comes and goes does not allocate.
    if (this.#pieces.length > (last >>> pieceBits) + 2) {
      this.#pieces.pop();
    }
  }

  /** Removes all rows. As in `remove`, two chunks stay. */
  clear(): void {
    this.#length = 0;
    this.#pieces.length = Math.min(this.#pieces.length, 2);
  }
}

function widened(piece: Numbers, value: number): Numbers {
  if ((value & 0xffff) === value) {
    return new Uint16Array(piece);
  }
  return value >>> 0 === value ? new Uint32Array(piece) : new Float64Array(piece);
}
