// Remembers how the streams of a connection were closed. That decides whether a further frame on
// one is an error (RFC 9113 section 5.1).

const rememberedResets = 1_024;
const rememberedGaps = 32;

export class ClosedStreams {
  /** Ranges of ids that the client left out. */
  readonly #skipped: { readonly from: number; readonly to: number }[] = [];
  readonly #resetHere = new Set<number>();
  readonly #resetByPeer = new Set<number>();
  #highestForgottenId = 0;

  skip(from: number, to: number): void {
    this.#skipped.push({ from, to });
    if (this.#skipped.length > rememberedGaps) {
      this.#skipped.shift();
    }
  }

  resetHere(streamId: number): void {
    const forgottenId = remember(this.#resetHere, streamId);
    this.#highestForgottenId = Math.max(this.#highestForgottenId, forgottenId);
  }

  resetByPeer(streamId: number): void {
    remember(this.#resetByPeer, streamId);
  }

  /** Whether a stream was never opened, though later ones were. */
  wasSkipped(streamId: number): boolean {
    return this.#skipped.some(({ from, to }) => from <= streamId && streamId <= to);
  }

  /** If so, frames may have been under way. */
  mayHaveBeenResetHere(streamId: number): boolean {
    return streamId <= this.#highestForgottenId || this.#resetHere.has(streamId);
  }

  wasResetByPeer(streamId: number): boolean {
    return this.#resetByPeer.has(streamId);
  }
}

/** Returns the id that is forgotten for it, or 0. */
function remember(ids: Set<number>, streamId: number): number {
  ids.add(streamId);
  if (ids.size <= rememberedResets) {
    return 0;
  }
  const [oldest = 0] = ids;
  ids.delete(oldest);
  return oldest;
}
