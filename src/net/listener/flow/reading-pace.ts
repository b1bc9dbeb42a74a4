// Detects slow readers, by a check about once a second.

import type { UnreadLimits } from "./unread-limits.ts";

/** A client keeps pace when it takes at least this part of its queue within `shedStalledMs`. */
const paceDivisor = 256;

/** Whether so many queued bytes have not moved for too long. */
export function isStalled(limits: UnreadLimits, queuedBytes: number, sinceMs: number): boolean {
  const many = queuedBytes >= limits.stalledBytes && sinceMs > limits.stalledTimeoutMs;
  return many || sinceMs > limits.stalledAnyTimeoutMs;
}

export class ReadingPace {
  #takenBytes = 0;
  #sinceMs: number;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  /** When the client last had nothing to read, or had read its part: a dribble does not count. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** `takenBytes` is what the client has taken since it connected. */
  look(nowMs: number, queuedBytes: number, takenBytes: number): void {
    if ((takenBytes - this.#takenBytes) * paceDivisor >= queuedBytes) {
      this.#takenBytes = takenBytes;
      this.#sinceMs = nowMs;
    }
  }
}
