// Batches linearizable reads into ReadIndex rounds (Raft dissertation 6.4). All reads that arrive
// in one tick of the event loop share one context; the core folds contexts that wait into one
// ReadIndex round. A read is released once its index is applied here. Rounds lost to a leader
// change are asked again until their readers' deadline. A round that is only slow stays valid while
// it is asked again: an answer serves all who came before its request.

import { QuorateError } from "../../base/index.ts";
import type { ErrorCode, LogIndex } from "../../base/index.ts";

interface Reader {
  readonly deadlineMs: number;
  readonly release: () => void;
  readonly fail: (error: Error) => void;
}

interface Round {
  readers: readonly Reader[];
  askedAtMs: number;
}

interface Confirmed {
  readonly index: LogIndex;
  readonly readers: readonly Reader[];
}

export class PendingReads {
  #nextContext: number;
  #batch: Reader[] = [];
  /** Some of those who were asked for need a new round. */
  #isRetryDue = false;
  /** By context, ascending. */
  readonly #asked = new Map<number, Round>();
  #confirmed: Confirmed[] = [];

  /** Contexts start at a random point: an answer meant for an earlier process matches nothing. */
  constructor(firstContext: number) {
    this.#nextContext = firstContext;
  }

  /** Whether new readers have come, or a round must be asked again. */
  get isQuestionDue(): boolean {
    return this.#batch.length > 0 || this.#isRetryDue;
  }

  /** Resolves when the state applied here includes everything acknowledged before this call. */
  wait(deadlineMs: number): Promise<void> {
    return new Promise((release, fail) => {
      this.#batch.push({ deadlineMs, release, fail });
    });
  }

  /** Closes the current batch and returns the context to ask for. */
  ask(nowMs: number): number {
    const context = this.#nextContext++;
    this.#asked.set(context, { readers: this.#batch, askedAtMs: nowMs });
    this.#batch = [];
    this.#isRetryDue = false;
    return context;
  }

  /** The core's answer for `context`. */
  confirmed(context: number, index: LogIndex, applied: LogIndex): void {
    if (context >= this.#nextContext) {
      return;
    }
    for (const [asked, { readers }] of this.#asked) {
      if (asked > context) {
        break;
      }
      this.#asked.delete(asked);
      if (index <= applied) {
        releaseAll(readers);
      } else {
        this.#confirmed.push({ index, readers });
      }
    }
  }

  /** The core will not answer `context`. */
  dropped(context: number): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#asked.keys();
    this.#isRetryDue ||= oldest <= context;
  }

  applied(index: LogIndex): void {
    if (this.#confirmed.length === 0) {
      return;
    }
    const late: Confirmed[] = [];
    for (const group of this.#confirmed) {
      if (group.index <= index) {
        releaseAll(group.readers);
      } else {
        late.push(group);
      }
    }
    this.#confirmed = late;
  }

  /** Has all rounds asked again if one has no answer after `timeoutMs`; returns whether so. */
  retryStale(nowMs: number, timeoutMs: number): boolean {
    const rounds = [...this.#asked.values()];
    const isStale = rounds.some(
      ({ readers, askedAtMs }) => readers.length > 0 && nowMs - askedAtMs > timeoutMs,
    );
    if (isStale) {
      this.#isRetryDue = true;
      for (const round of rounds) {
        round.askedAtMs = nowMs;
      }
    }
    return isStale;
  }

  /**
   * Fails overdue readers: with `code` those without an answer, else with timeoutAppliedIndex.
   * Returns how many had no answer.
   */
  expire(nowMs: number, code: ErrorCode): number {
    let unanswered = 0;
    const keep = (reader: Reader, reason: ErrorCode): boolean => {
      if (reader.deadlineMs > nowMs) {
        return true;
      }
      unanswered += reason === code ? 1 : 0;
      reader.fail(new QuorateError(reason));
      return false;
    };
    this.#batch = this.#batch.filter((reader) => keep(reader, code));
    for (const [context, round] of this.#asked) {
      const left = round.readers.filter((reader) => keep(reader, code));
      if (left.length === 0) {
        this.#asked.delete(context);
      } else {
        round.readers = left;
      }
    }
    this.#confirmed = this.#confirmed
      .map((group) => ({
        index: group.index,
        readers: group.readers.filter((reader) => keep(reader, "timeoutAppliedIndex")),
      }))
      .filter((group) => group.readers.length > 0);
    return unanswered;
  }

  failAll(code: ErrorCode): void {
    const fail = (reader: Reader): void => reader.fail(new QuorateError(code));
    this.#batch.forEach(fail);
    for (const round of this.#asked.values()) {
      round.readers.forEach(fail);
    }
    for (const group of this.#confirmed) {
      group.readers.forEach(fail);
    }
    this.#batch = [];
    this.#asked.clear();
    this.#confirmed = [];
  }
}

function releaseAll(readers: readonly Reader[]): void {
  for (const reader of readers) {
    reader.release();
  }
}
