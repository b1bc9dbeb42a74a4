// Tells how far the destination is behind: in a line that is redrawn, or in lines for a log.

import type { Context } from "../../command-line/context.ts";
import { sizeText } from "../../output/go-text.ts";
import type { Progress } from "../../output/progress.ts";
import type { Io } from "../../terminal/io.ts";
import type { FollowedShard } from "./followed-shard.ts";

const logIntervalMs = 5_000;

export class LagReport implements Disposable {
  readonly #io: Io;
  readonly #progress: Progress;
  #loggedMs = performance.now();

  constructor(context: Context) {
    this.#io = context.io;
    this.#progress = context.progress("following:");
  }

  show(shards: readonly FollowedShard[], writeCount: number): void {
    const lags = shards.map(({ lag }) => lag);
    const seconds = (Math.max(...lags.map(({ ms }) => ms)) / 1_000).toFixed(1);
    const size = sizeText(lags.reduce((sum, { bytes }) => sum + bytes, 0));
    const text = `${writeCount} writes applied, ${seconds} s and ${size} behind`;
    this.#progress.note(text);
    const nowMs = performance.now();
    if (!this.#io.terminal.errors.isTerminal && nowMs > this.#loggedMs + logIntervalMs) {
      this.#loggedMs = nowMs;
      this.#io.errorLine(text);
    }
  }

  [Symbol.dispose](): void {
    this.#progress.end();
  }
}
