// Ends proposals that were sent to a former leader.
//
// Once this member has applied an entry of a later term, every proposal that the old log contains
// has been answered. Proposals that other members hold back for the next leader (raft/forwards.ts)
// reach the log within one election timeout or never. Whoever still waits after that is told that
// the outcome is unknown, instead of waiting for the full time limit.

import type { Term } from "../../base/index.ts";

export class FormerLeadership {
  readonly #graceMs: number;
  #term: Term;
  /** The last proposal that was given to an earlier term. */
  #lastSequence = 0;
  #appliedLaterAtMs: number | undefined;

  /** `graceMs`: how long a proposal may still be on its way when a later term's entry is here. */
  constructor(term: Term, graceMs: number) {
    this.#term = term;
    this.#graceMs = graceMs;
  }

  /** The term may have changed; `lastSequence` is the last proposal that was given to the core. */
  follow(term: Term, lastSequence: number): void {
    if (term !== this.#term) {
      this.#term = term;
      this.#lastSequence = lastSequence;
      this.#appliedLaterAtMs = undefined;
    }
  }

  /**
   * The last proposal of which nothing is to be expected any more, given the term of what is
   * applied here; 0 if there is none.
   */
  lostUpTo(appliedTerm: Term, nowMs: number): number {
    if (appliedTerm < this.#term) {
      return 0;
    }
    this.#appliedLaterAtMs ??= nowMs;
    return nowMs - this.#appliedLaterAtMs < this.#graceMs ? 0 : this.#lastSequence;
  }
}
