// Samples the rates and the peak size that INFO reports, once a second.

import type { Clock, Timer } from "../../../base/index.ts";

const sampleMs = 1_000;

export interface Traffic {
  readonly commands: number;
  readonly inputBytes: number;
  readonly outputBytes: number;
}

export interface Sampled {
  /** Without clients sampling stops, so that an idle member has no timer. */
  hasClients(): boolean;
  /** Cumulative. */
  traffic(): Traffic;
  sizeBytes(): number;
}

export class Samples {
  /** In the last second that was sampled. */
  perSecond: Traffic = { commands: 0, inputBytes: 0, outputBytes: 0 };
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  readonly #sampled: Sampled;
  #peakBytes = 0;
  #timer: Timer | undefined;

  constructor(clock: Pick<Clock, "after" | "monotonicMs">, sampled: Sampled) {
    this.#clock = clock;
    this.#sampled = sampled;
  }

  /** The largest size of the data that was seen, the present one included. */
  peakBytes(): number {
    this.#peakBytes = Math.max(this.#peakBytes, this.#sampled.sizeBytes());
    return this.#peakBytes;
  }

  /** Call it when a client connects. */
  start(): void {
    if (this.#timer !== undefined) {
      return;
    }
    const sinceMs = this.#clock.monotonicMs();
    const { commands, inputBytes, outputBytes } = this.#sampled.traffic();
    this.#timer = this.#clock.after(sampleMs, () => {
      this.#timer = undefined;
      const seconds = (this.#clock.monotonicMs() - sinceMs) / 1_000;
      const now = this.#sampled.traffic();
      // The counts fall when they are reset.
      const rateOf = (added: number): number => Math.max(0, added) / seconds;
      this.perSecond = {
        commands: rateOf(now.commands - commands),
        inputBytes: rateOf(now.inputBytes - inputBytes),
        outputBytes: rateOf(now.outputBytes - outputBytes),
      };
      this.peakBytes();
      if (Object.values(this.perSecond).some((rate) => rate > 0) || this.#sampled.hasClients()) {
        this.start();
      }
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
