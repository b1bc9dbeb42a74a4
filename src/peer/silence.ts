// Tells when a peer has been silent for too long. It counts looks, and not time: after this process
// has stood still its timers run first, while what the peer has sent meanwhile is still unread.

export class Silence {
  readonly #looksMax: number;
  #looks = 0;

  /** It is looked at every `intervalMs`. */
  constructor(silenceMsMax: number, intervalMs: number) {
    this.#looksMax = silenceMsMax / intervalMs;
  }

  heard(): void {
    this.#looks = 0;
  }

  /** True when it is too long. */
  look(): boolean {
    return ++this.#looks > this.#looksMax;
  }
}
