// Detects a peer that has been silent for too long. It counts checks, not time: after a process
// pause the timers run first, while what the peer has sent meanwhile is still unread.

export class LivenessTimer {
  readonly #looksMax: number;
  #looks = 0;

  /** It is checked every `intervalMs`. */
  constructor(silenceMsMax: number, intervalMs: number) {
    this.#looksMax = silenceMsMax / intervalMs;
  }

  heard(): void {
    this.#looks = 0;
  }

  /** True if the peer has been silent for too long. */
  hasExpired(): boolean {
    return ++this.#looks > this.#looksMax;
  }
}
