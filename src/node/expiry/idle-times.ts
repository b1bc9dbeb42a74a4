// Estimates how long each key has been idle on this member, at most since its start.
//
// Nothing is kept for each key: a use marks two cells that the key's hash names, and the older of
// the two counts. A key may so look as if it had been used later than it was, but never earlier.
// Every read passes here, so both cells lie in one cache line, and they are only written.

const cellCount = 2 ** 20;
/** The cells of a line differ in these bits of their index. */
const lineMask = 15;

export class IdleTimes {
  readonly #sinceMs: number;
  /** Seconds since then. */
  #nowSeconds = 0;
  /** Not in a member that serves etcd's clients alone. */
  #cells: Uint32Array | undefined;

  /** Times are monotonic milliseconds. */
  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  /** Must be called several times a second. */
  tick(nowMs: number): void {
    this.#nowSeconds = Math.floor((nowMs - this.#sinceMs) / 1_000);
  }

  /** Of a key, by its hash of 48 bits. */
  note(hash: number): void {
    this.#cells ??= new Uint32Array(cellCount);
    this.#cells[firstIndexOf(hash)] = this.#nowSeconds;
    this.#cells[secondIndexOf(hash)] = this.#nowSeconds;
  }

  secondsOf(hash: number): number {
    const first = this.#cells?.[firstIndexOf(hash)] ?? 0;
    const second = this.#cells?.[secondIndexOf(hash)] ?? 0;
    return this.#nowSeconds - Math.min(first, second);
  }
}

function firstIndexOf(hash: number): number {
  return hash & (cellCount - 1);
}

function secondIndexOf(hash: number): number {
  return firstIndexOf(hash) ^ ((hash >>> 20) & lineMask);
}
