// Tracks the proposals that wait for their result. Each command carries the member that proposed it
// and a sequence number, by which that member finds the waiting caller when it applies the entry.
// The origin is chosen at random at each start, so entries from before a restart match no caller.

import { emptyBytes, QuorateError, RisingMap } from "../../base/index.ts";
import type { ErrorCode } from "../../base/index.ts";
import type { CommandResult } from "../../state/apply/command.ts";

/** A command without an answer may be lost after this, milliseconds. */
const retryAfterMs = 1_000;
/** A large command may still be on its way, and a second copy would hold up all else. */
const slowLinkBytesPerMs = 2_500;

/** Gets the result of each part of a command but the last. */
export type OnPart = (result: CommandResult) => void;

export interface Waiter {
  readonly sequence: number;
  readonly deadlineMs: number;
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (error: Error) => void;
  readonly onPart: OnPart | undefined;
  /** Under overload it is queued instead of refused. */
  waitsInOverload: boolean;
  /** As it was proposed last; empty for a change of the members. */
  command: Uint8Array;
  /** The last term in which that is valid; 0 if it must not be proposed again. */
  lastTerm: number;
  /**
   * When it is probably lost if it still has no answer; 0 until `takeOverdue` has first seen it.
   */
  overdueAtMs: number;
}

export class PendingProposals {
  /** Drawn at random at each start; stands in every command that this process proposes. */
  readonly origin: bigint;
  #nextSequence = 1;
  readonly #waiters = new RisingMap<Waiter>();
  /** The highest sequence number that was answered, now and when `takeOverdue` was last called. */
  #answered = 0;
  #answeredBefore = 0;
  /** When that number last rose. */
  #risenAtMs = 0;

  constructor(origin: bigint) {
    this.origin = origin;
  }

  get pending(): number {
    return this.#waiters.size;
  }

  /** The sequence number that is given next. */
  get next(): number {
    return this.#nextSequence;
  }

  /** Reserves a sequence number; `wait` must follow with it. */
  nextSequence(): number {
    return this.#nextSequence++;
  }

  /**
   * Resolves when an entry with `sequence` is applied here, rejects when it times out. `lastTerm`
   * is what the command says of itself, if it does.
   */
  wait(
    sequence: number,
    deadlineMs: number,
    command: Uint8Array = emptyBytes,
    lastTerm = 0,
    onPart?: OnPart,
  ): Promise<CommandResult> {
    return new Promise((resolve, reject) => {
      this.#waiters.set(sequence, {
        sequence,
        deadlineMs,
        resolve,
        reject,
        onPart,
        waitsInOverload: false,
        command,
        lastTerm,
        overdueAtMs: 0,
      });
    });
  }

  /** Undefined when nobody waits for it any more. */
  waiterOf(sequence: number): Waiter | undefined {
    return this.#waiters.get(sequence);
  }

  /** In no order. */
  waiting(): Waiter[] {
    return this.#waiters.values();
  }

  /** Returns whether it was proposed here, and nobody waits for it any more. */
  applied(origin: bigint, sequence: number, result: CommandResult, isPart = false): boolean {
    if (origin !== this.origin) {
      return false;
    }
    this.#answered = Math.max(this.#answered, sequence);
    const waiter = this.#waiters.get(sequence);
    if (isPart) {
      // Not within the state machine's run.
      queueMicrotask(() => waiter?.onPart?.(result));
    } else if (waiter !== undefined) {
      this.#waiters.delete(sequence);
      waiter.resolve(result);
    }
    // Nobody ever waits for what a leader appends by itself, under the number 0.
    return waiter === undefined && sequence > 0;
  }

  /**
   * Takes those of `waiters` that are probably lost, and counts them as proposed again. Answers
   * mostly come in the order of the commands, so one that others have overtaken is probably lost.
   * If none comes at all, all are.
   */
  takeOverdue(waiters: readonly Waiter[], nowMs: number): Waiter[] {
    if (this.#answered > this.#answeredBefore) {
      this.#answeredBefore = this.#answered;
      this.#risenAtMs = nowMs;
    }
    const isSilent = nowMs - this.#risenAtMs > retryAfterMs;
    return waiters.filter((waiter) => {
      const { sequence, overdueAtMs, deadlineMs } = waiter;
      if (overdueAtMs > nowMs) {
        return false;
      }
      const isOverdue = overdueAtMs > 0 && (isSilent || sequence < this.#answered);
      const waitMs = retryAfterMs + Math.floor(waiter.command.length / slowLinkBytesPerMs);
      const backsOff = overdueAtMs > 0 && Number.isFinite(deadlineMs);
      waiter.overdueAtMs = nowMs + (backsOff ? Math.max(waitMs, (deadlineMs - nowMs) / 2) : waitMs);
      return isOverdue;
    });
  }

  fail(sequence: number, code: ErrorCode): void {
    const waiter = this.#waiters.get(sequence);
    if (waiter !== undefined) {
      this.#waiters.delete(sequence);
      waiter.reject(new QuorateError(code));
    }
  }

  /** Gives up on what is overdue; the outcome of those is unknown. Returns how many. */
  expire(nowMs: number, code: ErrorCode): number {
    return this.#failAll(code, ({ deadlineMs }) => deadlineMs <= nowMs);
  }

  /**
   * Gives up on all up to `last` that must not be proposed again; the outcome of those is unknown.
   * Returns how many.
   */
  giveUp(last: number, code: ErrorCode): number {
    return this.#failAll(code, ({ sequence, lastTerm }) => sequence <= last && lastTerm === 0);
  }

  #failAll(code: ErrorCode, isMeant: (waiter: Waiter) => boolean): number {
    const waiters = this.#waiters.values().filter(isMeant);
    for (const { sequence } of waiters) {
      this.fail(sequence, code);
    }
    return waiters.length;
  }
}
