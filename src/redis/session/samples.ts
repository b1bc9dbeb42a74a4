// Figures of INFO that only repeated looks can tell. Asking for them changes nothing.

import type { Clock, Timer } from "../../base/index.ts";

const sampleMs = 1_000;

export interface Sampled {
  /** Nobody asks while there are none, and the member is left alone. */
  hasClients(): boolean;
  commands(): number;
  sizeBytes(): number;
}

export class Samples {
  /** In the last second that was sampled. */
  commandsPerSecond = 0;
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

  /** To be called when a client has come. */
  start(): void {
    if (this.#timer !== undefined) {
      return;
    }
    const [sinceMs, before] = [this.#clock.monotonicMs(), this.#sampled.commands()];
    this.#timer = this.#clock.after(sampleMs, () => {
      this.#timer = undefined;
      // The count falls when it is reset.
      const count = Math.max(0, this.#sampled.commands() - before);
      const seconds = (this.#clock.monotonicMs() - sinceMs) / 1_000;
      this.commandsPerSecond = Math.round(count / seconds);
      this.peakBytes();
      if (count > 0 || this.#sampled.hasClients()) {
        this.start();
      }
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
