// This member's estimate of the data store's current time.
//
// Only the log moves the clock of the state (data-maintainer.ts). Each member counts on from there
// with its monotonic clock, so setting a wall clock changes no time to live.
//
// A member that has just started does not know the time yet. The others tell it when they introduce
// themselves (peers/introductions.ts). If none of them knows it either, because the whole cluster
// was down, the median of their wall clocks is taken. Of two wall clocks the earlier one counts: a
// key may be gone late, but never early.
//
// While a machine is suspended its monotonic clock stops. If such a member became the leader, keys
// would get their deadlines from its time, and expire too early once the next leader has the right
// one. So it lets the others tell it the time again.

import type { Clock, MemberId, Term } from "../../base/index.ts";
import { resumedClockMs, type StateClock } from "../../state/keyspace/index.ts";
import { TimeSource } from "../../wire/index.ts";

export interface ToldTime {
  /** The time of the data store; 0 when the member does not know it. */
  readonly dataClockMs: number;
  /** Members of earlier versions do not say. */
  readonly timeSource?: TimeSource | undefined;
  readonly wallClockMs: number;
}

/** The wall clock has gone this much further than the monotonic one, milliseconds. */
const suspendedMsMin = 100;
/** Sources that lie no further apart are equally good, milliseconds. */
const sameAgeMs = 3_000;

interface KnownTime {
  readonly clockMs: number;
  /** When it was so: monotonic, and by the wall clock. */
  readonly atMs: number;
  readonly wallMs: number;
}

type Position = Pick<TimeSource, "term" | "index">;

function compare(a: Position, b: Position): number {
  return a.term - b.term || a.index - b.index;
}

export class DataClock {
  /** As far as the log is applied here. */
  stored: StateClock = { clockMs: 0, clockOffsetMs: 0 };
  readonly #clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly #isLeading: () => boolean;
  #known: KnownTime | undefined;
  /** Directly or through another member. An introduction may be of any age, and counts for less. */
  #isFromLog = false;
  #source = TimeSource.create();
  /** A leader's guess, minus its monotonic clock. */
  #keptGuessMs: number | undefined;
  /** How far the wall clocks of others are ahead of this member's monotonic clock. */
  readonly #wallClocks = new Map<MemberId, number>();

  /** The leader's time goes evenly, whatever others tell it. */
  constructor(clock: Pick<Clock, "monotonicMs" | "wallMs">, isLeading: () => boolean) {
    this.#clock = clock;
    this.#isLeading = isLeading;
  }

  get isKnown(): boolean {
    return this.#known !== undefined;
  }

  /** With fractions; a guess while it is not known. */
  get nowMs(): number {
    return this.isKnown ? this.entryMs : resumedClockMs(this.stored, this.entryMs);
  }

  /**
   * What a leader puts into the log. While it does not know the time, that is Unix time: the offset
   * may still change by entries that it has not applied.
   */
  get entryMs(): number {
    const atMs = this.#clock.monotonicMs();
    if (this.#known !== undefined) {
      return this.#known.clockMs + (atMs - this.#known.atMs);
    }
    return atMs + (this.#keptGuessMs ?? this.#medianAheadMs());
  }

  #medianAheadMs(): number {
    const ahead = [this.#clock.wallMs() - this.#clock.monotonicMs(), ...this.#wallClocks.values()];
    ahead.sort((a, b) => a - b);
    return ahead[(ahead.length - 1) >> 1] as number;
  }

  /** This leader counts on from here, whatever happens to wall clocks. */
  keep(): void {
    if (!this.isKnown) {
      this.#keptGuessMs = this.#medianAheadMs();
    } else if (!this.#isFromLog) {
      this.#know(this.nowMs);
      this.#isFromLog = true;
    }
  }

  /** This member leads, so its own time counts. */
  lead(term: Term): void {
    if (this.isKnown) {
      this.#source = { term, index: this.#source.index, clockMs: Math.floor(this.nowMs) };
    }
  }

  /**
   * An entry has the time `clockMs`: this member counts on from there. Its clock may be faster than
   * the leader's, so it goes back, too, unless it knows that the entry is merely late.
   */
  follow(clockMs: number, { term, index }: Position): void {
    const source = { term, index, clockMs: Math.floor(clockMs) };
    const isNew = compare(source, this.#source) > 0;
    if (!this.isKnown || (isNew && !this.#isLeading()) || clockMs > this.nowMs) {
      this.#know(clockMs);
      this.#isFromLog = true;
    }
    if (isNew) {
      this.#source = source;
    }
  }

  /** The leader has answered. */
  adopt(clockMs: number, source: TimeSource): void {
    if (clockMs > 0 && compare(source, this.#source) >= 0 && !this.#isLeading()) {
      this.#know(clockMs);
      this.#isFromLog = true;
      this.#source = source;
    }
  }

  /** Another member has answered, and there is no leader. */
  catchUp(clockMs: number, source: TimeSource): void {
    if (this.#isBetter(clockMs, source)) {
      this.adopt(clockMs, source);
    }
  }

  /**
   * Whoever has not heard the leader for long may be ahead of the time from which deadlines count.
   * Among equals the latest time is the best one, since what is told arrives late.
   */
  #isBetter(clockMs: number, source: TimeSource): boolean {
    const newer = Math.trunc((source.clockMs - this.#source.clockMs) / sameAgeMs);
    const laterMs = clockMs - (this.isKnown ? this.nowMs : 0);
    return (compare(source, this.#source) || newer || laterMs) > 0;
  }

  #know(clockMs: number): void {
    this.#known = { clockMs, atMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
  }

  /** Also true if the wall clock was set, which is harmless: others then report the same time. */
  get #wasSuspended(): boolean {
    const { atMs, wallMs } = this.#known as KnownTime;
    const passedMs = this.#clock.monotonicMs() - atMs;
    return this.#clock.wallMs() - wallMs - passedMs > suspendedMsMin;
  }

  /** What this member reports to the others. */
  get told(): ToldTime & { readonly timeSource: TimeSource } {
    return {
      dataClockMs: this.isKnown ? Math.floor(this.nowMs) : 0,
      timeSource: this.#source,
      wallClockMs: Math.floor(this.#clock.wallMs()),
    };
  }

  heard(from: MemberId, { dataClockMs, timeSource = this.#source, wallClockMs }: ToldTime): void {
    const atMs = this.#clock.monotonicMs();
    if (wallClockMs > 0) {
      this.#wallClocks.set(from, wallClockMs - atMs);
    }
    if (this.#isFromLog && !this.#isLeading() && this.#wasSuspended) {
      this.#isFromLog = false;
    }
    const isKept = this.#isFromLog || (this.#keptGuessMs !== undefined && this.#isLeading());
    if (!isKept && this.#isBetter(dataClockMs, timeSource)) {
      this.#know(dataClockMs);
      this.#source = timeSource;
    }
  }
}
