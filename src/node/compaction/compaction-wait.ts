// Stalls the applying of entries while compaction is behind
// (src/state/mvcc/compaction/compaction-pace.ts). Otherwise a member that is written to at its full
// rate would fill its disk.
//
// A wait mostly ends after some milliseconds, when compaction has made up for the last writes. It
// is bounded, so writes keep a share of the time however slow compaction is.

import type { Clock, Timer } from "../../base/index.ts";

/** A wait takes at most this many times the time since the last one, and this many milliseconds. */
const waitFactorMax = 16;
const waitMsMax = 200;

export interface CompactionWaitHooks {
  isBehind(): boolean;
  onBegin(): void;
  onEnd(waitedMs: number): void;
}

export class CompactionWait {
  readonly #clock: Clock;
  readonly #hooks: CompactionWaitHooks;
  #wait: { readonly sinceMs: number; readonly timer: Timer } | undefined;
  #endedMs = Number.NEGATIVE_INFINITY;
  /** A wait has ended, and nothing was applied since. */
  #isResuming = false;

  constructor(clock: Clock, hooks: CompactionWaitHooks) {
    this.#clock = clock;
    this.#hooks = hooks;
  }

  /** Whether entries must wait for `onEnd`. */
  holds(): boolean {
    if (this.#wait !== undefined) {
      return true;
    }
    if (this.#isResuming || !this.#hooks.isBehind()) {
      return false;
    }
    const sinceMs = this.#clock.monotonicMs();
    const waitMs = Math.min(waitMsMax, Math.max(1, sinceMs - this.#endedMs) * waitFactorMax);
    this.#wait = { sinceMs, timer: this.#clock.after(waitMs, () => this.#end()) };
    this.#hooks.onBegin();
    return true;
  }

  /** Until then writes are not stalled again: an entry may need several rounds of loading. */
  noteApplied(): void {
    this.#isResuming = false;
  }

  /** Compaction has made a step. */
  check(): void {
    if (this.#wait !== undefined && !this.#hooks.isBehind()) {
      this.#end();
    }
  }

  stop(): void {
    this.#wait?.timer.cancel();
    this.#wait = undefined;
  }

  #end(): void {
    this.#endedMs = this.#clock.monotonicMs();
    const waitedMs = this.#endedMs - (this.#wait?.sinceMs ?? this.#endedMs);
    this.stop();
    this.#isResuming = true;
    this.#hooks.onEnd(waitedMs);
  }
}
