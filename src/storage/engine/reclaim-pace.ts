// Holds writes back that outrun the garbage collection of the value log. Both take turns, and one
// checkpoint may write sixty times as much as one step of the collection frees.

export class ReclaimPace {
  /** Defined while files are cleared. */
  #isPressing: (() => boolean) | undefined;
  #owedBytes = 0;
  #paid: PromiseWithResolvers<void> | undefined;

  /** Files are cleared until the result is disposed of. */
  begin(isPressing: () => boolean): Disposable {
    this.#isPressing = isPressing;
    return {
      [Symbol.dispose]: () => {
        this.#isPressing = undefined;
        this.noteCleared(this.#owedBytes);
      },
    };
  }

  /** Resolves once as many dead bytes are cleared as a write adds. Undefined: it need not wait. */
  before(writtenBytes: number): Promise<void> | undefined {
    if (writtenBytes > 0 && this.#isPressing?.() === true) {
      this.#owedBytes += writtenBytes;
      this.#paid ??= Promise.withResolvers<void>();
    }
    return this.#paid?.promise;
  }

  noteCleared(deadBytes: number): void {
    this.#owedBytes = Math.max(0, this.#owedBytes - deadBytes);
    if (this.#owedBytes === 0) {
      this.#paid?.resolve();
      this.#paid = undefined;
    }
  }
}
