// Decides when the history store of release 0.2 is compacted. No client asks for its old revisions,
// so they go once they may take a third as much space as what is current, and some time after the
// last change.

import type { Clock } from "../../base/index.ts";
import type { ValueStore } from "../../state/mvcc/contract.ts";

/** Overwritten data that is not worth a compaction of its own, which writes all changed pages. */
const overwrittenBytesMinDefault = 64 * 1024 * 1024;
const compactAfterMs = 30_000;
/** In this time members begin to hash a revision that must still be there. */
const holdMs = 5_000;

export class HistoryCompaction {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #overwrittenBytesMin: number;
  /** The last compaction that this member has seen, and how things were then. */
  #compactedRevision = -1;
  #compactedAtMs = 0;
  #putBytesThen = 0;
  #heldUntilMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, overwrittenBytesMin = overwrittenBytesMinDefault) {
    this.#clock = clock;
    this.#overwrittenBytesMin = overwrittenBytesMin;
  }

  /** Nothing is due for some seconds. */
  hold(): void {
    this.#heldUntilMs = this.#clock.monotonicMs() + holdMs;
  }

  /** 0 or less if it is due now; Infinity while there is nothing to compact. */
  dueInMs(history: ValueStore | undefined): number {
    if (history === undefined) {
      return Number.POSITIVE_INFINITY;
    }
    const { revision, compactedRevision, putBytes, liveBytes } = history;
    const nowMs = this.#clock.monotonicMs();
    if (compactedRevision !== this.#compactedRevision) {
      this.#compactedRevision = compactedRevision;
      this.#compactedAtMs = nowMs;
      this.#putBytesThen = putBytes;
    }
    if (revision <= Math.max(1, compactedRevision)) {
      return Number.POSITIVE_INFINITY;
    }
    const overwrittenBytes = putBytes - this.#putBytesThen;
    const isMuch = overwrittenBytes > Math.max(this.#overwrittenBytesMin, liveBytes / 3);
    return Math.max(this.#heldUntilMs, isMuch ? 0 : this.#compactedAtMs + compactAfterMs) - nowMs;
  }
}
