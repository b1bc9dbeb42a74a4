// How many streams a connection may have open (docs/decisions/http2.md).
//
// A client holds back all calls beyond SETTINGS_MAX_CONCURRENT_STREAMS, also the one that would end
// a wait. So the setting follows the number of long-lived calls, such as watches.

/** The streams that all connections together may still be given beyond their base. */
export interface ExtraStreams {
  freeCount: number;
}

export class StreamLimit {
  readonly #baseCount: number;
  readonly #extra: ExtraStreams;
  readonly #announce: (streamsMax: number) => void;
  #longLivedCount = 0;
  #announcedCount = 0;
  /** More than is announced while the client may not have heard of that. */
  #takenCount = 0;
  /** One SETTINGS frame is under way at a time; the first is that of the preface. */
  #isAcknowledged = false;

  constructor(baseCount: number, extra: ExtraStreams, announce: (streamsMax: number) => void) {
    this.#baseCount = baseCount;
    this.#extra = extra;
    this.#announce = announce;
  }

  get streamsMax(): number {
    return this.#baseCount + this.#takenCount;
  }

  /** A long-lived call has begun (1) or ended (-1). */
  count(difference: number): void {
    this.#longLivedCount += difference;
    this.adjust();
  }

  /** The client acknowledges SETTINGS; false if none were under way. */
  acknowledge(): boolean {
    const wasDue = !this.#isAcknowledged;
    this.#isAcknowledged = true;
    this.#take(this.#announcedCount);
    this.adjust();
    return wasDue;
  }

  /** Keeps from half of the base to all of it free for other calls. */
  adjust(): void {
    const inBaseCount = this.#longLivedCount - this.#announcedCount;
    if (!this.#isAcknowledged || (inBaseCount >= 0 && inBaseCount <= this.#baseCount / 2)) {
      return;
    }
    const wanted = Math.max(0, this.#longLivedCount - Math.floor(this.#baseCount / 4));
    const count = Math.min(wanted, this.#takenCount + this.#extra.freeCount);
    if (count !== this.#announcedCount) {
      this.#announcedCount = count;
      this.#isAcknowledged = false;
      this.#take(Math.max(count, this.#takenCount));
      this.#announce(this.#baseCount + count);
    }
  }

  /** The connection has ended. */
  close(): void {
    this.#isAcknowledged = false;
    this.#take(0);
  }

  #take(count: number): void {
    this.#extra.freeCount -= count - this.#takenCount;
    this.#takenCount = count;
  }
}
