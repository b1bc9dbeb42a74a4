// Detects that compaction does not keep up with the writes.
//
// Each byte of new history must be walked once, and up to two bytes are swept for it. So while
// compaction has work, each byte that is written adds to a debt, and four bytes that it works
// through pay for one. Some debt is allowed: most compactions end before they reach it. Beyond it
// compaction is behind, and writes wait (src/node/compaction/compaction-wait.ts).

const workPerByte = 4;
/** The debt that is allowed, as a share of the store's size. */
const allowedShare = 1 / 8;
/** More than this share of the least allowance is not owed beyond it: nobody waits for long. */
const excessShare = 1 / 2;

export interface PacedStore {
  /** Rises with each event. */
  readonly writtenBytes: number;
  readonly sizeInUseBytes: number;
}

export class CompactionPace {
  readonly #store: PacedStore;
  readonly #allowedBytesMin: number;
  #debtBytes: number;
  #countedBytes: number;

  constructor(store: PacedStore, allowedBytesMin: number) {
    this.#store = store;
    this.#allowedBytesMin = allowedBytesMin;
    // What was owed before a start is not known. Frequent restarts must not forgive it each time.
    this.#debtBytes = allowedBytesMin;
    this.#countedBytes = store.writtenBytes;
  }

  /** Compaction gets work after it had none. */
  begin(): void {
    this.#debtBytes = 0;
    this.#countedBytes = this.#store.writtenBytes;
  }

  /** It has walked or swept this much. */
  worked(bytes: number): void {
    this.#debtBytes = Math.max(0, this.#debtBytes - bytes / workPerByte);
  }

  /**
   * It has work and cannot continue: what is written meanwhile uses up the allowance, and no more.
   */
  excuse(): void {
    this.#count(0);
  }

  isBehind(): boolean {
    return this.#count(this.#allowedBytesMin * excessShare);
  }

  /** Adds what was written since the last call. True if the debt is beyond what is allowed. */
  #count(excessBytesMax: number): boolean {
    const { writtenBytes, sizeInUseBytes } = this.#store;
    const allowedBytes = Math.max(this.#allowedBytesMin, sizeInUseBytes * allowedShare);
    const debtBytes = this.#debtBytes + writtenBytes - this.#countedBytes;
    this.#debtBytes = Math.min(debtBytes, allowedBytes + excessBytesMax);
    this.#countedBytes = writtenBytes;
    return this.#debtBytes > allowedBytes;
  }
}
