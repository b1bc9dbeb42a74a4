// Flow control: bounds the operations that a member's Redis and Memcached clients have in flight.
//
// Entries are applied in order, so etcd's writes and all linearizable reads wait for whatever is
// committed before them. Operations therefore wait here instead, where others can pass them.
//
// The bound adapts as TCP's congestion window does. It grows while it is used and entries are
// applied soon after their commit, and shrinks otherwise. The time up to the commit counts only
// when it is long: distant members need a large window, but on a saturated link everything else
// queues behind it.
//
// Bytes say nothing of how long a script takes. So after a long operation the window starts again
// with one at a time, and admits one more with each that ends and was short.

import { type Clock, type ErrorCode, Fifo, QuorateError } from "../../base/index.ts";

/** Enough that the records of many commands are loaded together. */
export const windowBytesMin: number = 128 * 1024;
/** It leaves a leader capacity for the other members. */
export const windowBytesMax: number = 8 * 1024 * 1024;
/** What a committed entry should wait at most. */
export const backlogMsMax = 50;
/** Operations that take longer in all shrink the window, though not far: it may be the disk. */
export const latencyMsMax = 500;
export const slowWindowBytes: number = 1024 * 1024;
/** Each answer grows or shrinks the window by this share of its operation's size. */
const stepShare = 1 / 2;
const waitingMax = 10_000;

interface Waiting {
  readonly deadlineMs: number;
  readonly begin: () => void;
  readonly reject: (error: Error) => void;
}

export class OperationWindow {
  readonly #backlogMs: () => number;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #waiting = new Fifo<Waiting>();
  #windowBytes = windowBytesMin;
  #usedBytes = 0;
  #countMax = Number.POSITIVE_INFINITY;
  #count = 0;
  #pauses = 0;

  /** `backlogMs`: for how long the oldest committed entry has waited to be applied. */
  constructor(backlogMs: () => number, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#backlogMs = backlogMs;
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  /**
   * Calls `propose` when the window allows, in the order of these calls. Its deadline is later by
   * the time spent here: else the oldest of a long queue would be executed only to time out.
   */
  run<T>(
    bytes: number,
    deadlineMs: number,
    propose: (deadlineMs: number) => Promise<T>,
  ): Promise<T> {
    if (this.#waiting.length === 0 && this.#isOpen) {
      return this.#track(bytes, propose(deadlineMs));
    }
    if (this.#waiting.length >= waitingMax) {
      return Promise.reject(new QuorateError("tooManyRequests"));
    }
    const timeoutMs = deadlineMs - this.#clock.monotonicMs();
    return new Promise((resolve, reject) => {
      const begin = (): void =>
        resolve(this.#track(bytes, propose(this.#clock.monotonicMs() + timeoutMs)));
      this.#waiting.push({ deadlineMs, begin, reject });
    });
  }

  /** Nothing is proposed until then. */
  pause(until: Promise<void>): void {
    this.#pauses++;
    void until.then(() => {
      this.#pauses--;
      this.#beginWaiting();
    });
  }

  /** A command was long. Nothing is proposed until then, and little at first. */
  restart(at: Promise<void>): void {
    this.#countMax = 1;
    this.pause(at);
  }

  /** Gives up on those that still wait at their deadline. Returns how many. */
  expire(nowMs: number, code: ErrorCode): number {
    const before = this.#waiting.length;
    while (this.#waiting.length > 0 && (this.#waiting.peek() as Waiting).deadlineMs <= nowMs) {
      this.#waiting.shift()?.reject(new QuorateError(code));
    }
    return before - this.#waiting.length;
  }

  #track<T>(bytes: number, answer: Promise<T>): Promise<T> {
    const sinceMs = this.#clock.monotonicMs();
    const end = (): void => this.#end(bytes, sinceMs);
    this.#usedBytes += bytes;
    this.#count++;
    answer.then(end, end);
    return answer;
  }

  #end(bytes: number, sinceMs: number): void {
    const isUsed = this.#waiting.length > 0 || this.#usedBytes > this.#windowBytes / 2;
    const isSlow =
      this.#windowBytes > slowWindowBytes && this.#clock.monotonicMs() - sinceMs > latencyMsMax;
    const grows = isUsed && !isSlow && this.#backlogMs() <= backlogMsMax;
    const windowBytes = this.#windowBytes + (grows ? bytes : -bytes) * stepShare;
    this.#windowBytes = Math.min(windowBytesMax, Math.max(windowBytesMin, windowBytes));
    this.#usedBytes -= bytes;
    this.#count--;
    this.#countMax += this.#pauses === 0 ? 1 : 0;
    this.#beginWaiting();
  }

  get #isOpen(): boolean {
    return (
      this.#pauses === 0 && this.#usedBytes < this.#windowBytes && this.#count < this.#countMax
    );
  }

  #beginWaiting(): void {
    while (this.#waiting.length > 0 && this.#isOpen) {
      this.#waiting.shift()?.begin();
    }
  }
}
