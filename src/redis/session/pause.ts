// CLIENT PAUSE: clients wait before their next command, or before their next write.

import type { Session } from "./session.ts";

import { timerMsMax } from "../../base/index.ts";

export class Pause {
  /** Those that wait for its end. */
  readonly clients = new Set<Session>();
  #untilMs = 0;
  #isForAll = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #waiting: (() => void)[] = [];

  /** A pause under way is never shortened, nor does it let through what it has stopped. */
  begin(durationMs: number, isForAll: boolean): void {
    this.#isForAll = isForAll || (this.#isForAll && this.#timer !== undefined);
    this.#untilMs = Math.max(this.#untilMs, performance.now() + durationMs);
    clearTimeout(this.#timer);
    this.#startTimer();
  }

  #startTimer(): void {
    const leftMs = Math.ceil(this.#untilMs - performance.now());
    // Timers may fire a little early.
    const look = (): void => (performance.now() < this.#untilMs ? this.#startTimer() : this.end());
    this.#timer = setTimeout(look, Math.max(0, Math.min(leftMs, timerMsMax))).unref();
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#untilMs = 0;
    this.clients.clear();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resume of waiting) {
      resume();
    }
  }

  get isOn(): boolean {
    return this.#timer !== undefined;
  }

  stops(isWrite: boolean): boolean {
    return this.isOn && (this.#isForAll || isWrite);
  }

  /** Resolves when writes may go on; undefined for now. */
  forWrites(): Promise<void> | undefined {
    return this.stops(true) ? this.over() : undefined;
  }

  /** Resolves when the pause is over. */
  over(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
