// The buffers that pages live in. They are used again and again: a buffer that is left to the
// garbage collector costs more than the read that fills it, and stays until a full collection.

/** Of each size. Those that a checkpoint gives back come on top. */
const spareFramesMax = 1024;

export class Frames {
  /** Changes when a checkpoint has been written. */
  lease = 0;
  readonly frameBytes: number;
  /** Of one frame, and of two: those are for a page that is about to be split. */
  readonly #spare: readonly [Uint8Array[], Uint8Array[]] = [[], []];
  #leased: Uint8Array[] = [];

  constructor(frameBytes: number) {
    this.frameBytes = frameBytes;
  }

  /** It has this size at least, and any contents. */
  take(sizeBytes: number): Uint8Array {
    const count = Math.max(1, Math.ceil(sizeBytes / this.frameBytes));
    return this.#spare[count - 1]?.pop() ?? new Uint8Array(count * this.frameBytes);
  }

  /** `lease` is the one under which a checkpoint last got it, which may still be reading it. */
  give(frame: Uint8Array, lease: number): void {
    if (lease === this.lease) {
      this.#leased.push(frame);
      return;
    }
    const spare = frame.length === 0 ? undefined : this.#spare[frame.length / this.frameBytes - 1];
    if (spare !== undefined && spare.length < spareFramesMax) {
      spare.push(frame);
    }
  }

  endLease(): void {
    this.lease++;
    // As many pages will move while the next checkpoint is written.
    const [single] = this.#spare;
    single.length = Math.min(single.length, spareFramesMax);
    this.#leased
      .filter(({ length }) => length === this.frameBytes)
      .forEach((frame) => single.push(frame));
    this.#leased = [];
  }
}
