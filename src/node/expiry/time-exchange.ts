// Synchronizes the data store's clock between members, each second and when the leader changes.
//
// - The time in the log arrives late, by seconds on a member that was paused. If it led next, all
//   keys would live longer by as much. An answer is late by one way through the network only.
// - While nothing is written, or a member is cut off, a fast clock gains on the leader's. If that
//   member led next, new keys would expire early by as much. So followers take the leader's answer.
// - A follower learns how late it may be on the leader, so that its reads see no expired key.
// - The leader learns between which bounds a majority of the wall clocks is. The log takes these to
//   the state, which corrects its date by them (apply/data-maintenance.ts).

import type { DateBounds } from "../../state/apply/index.ts";
import { type Clock, emptyBytes, type MemberId, noMember } from "../../base/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import { majoritySize } from "../../raft/index.ts";
import { TimeAnswer } from "../../wire/index.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import type { DataClock } from "./data-clock.ts";

/** An answer counts for this long after it was asked for. */
const validMs = 3_000;
/** By this much the leader's clock is taken to be faster than this member's, at most. */
const driftMax = 0.001;

export interface TimeExchangeNode {
  readonly self: MemberId;
  readonly network: Pick<PeerNetwork, "links" | "request">;
  voters(): readonly MemberId[];
  leader(): MemberId;
}

/** A wall clock was read at some moment between two monotonic times. */
interface Sample {
  readonly askedMs: number;
  readonly wallMs: number;
  readonly answeredMs: number;
}

export class TimeExchange {
  readonly #node: TimeExchangeNode;
  readonly #time: DataClock;
  readonly #clock: Clock;
  readonly #samples = new Map<MemberId, Sample>();
  /** The last answer of a leader: at `askedMs` its clock was not beyond `clockMs`. */
  #ofLeader: { id: MemberId; askedMs: number; clockMs: number } | undefined;

  constructor(node: TimeExchangeNode, time: DataClock, clock: Clock) {
    this.#node = node;
    this.#time = time;
    this.#clock = clock;
  }

  /** As `ExpiryHorizon`. Without a recent answer of the leader any deadline may have passed. */
  readonly horizon = (): number => {
    const leader = this.#node.leader();
    if (leader === this.#node.self) {
      return Math.floor(this.#time.nowMs);
    }
    const answer = this.#ofLeader;
    const ageMs = this.#clock.monotonicMs() - (answer?.askedMs ?? 0);
    return answer?.id === leader && answer.clockMs > 0 && ageMs < validMs
      ? Math.floor(answer.clockMs + ageMs * (1 + driftMax))
      : Number.MAX_SAFE_INTEGER;
  };

  ask(): void {
    for (const { id, connected } of this.#node.network.links()) {
      if (connected) {
        // It is asked again in a second.
        this.#askMember(id).catch(() => undefined);
      }
    }
  }

  async #askMember(id: MemberId): Promise<void> {
    const askedMs = this.#clock.monotonicMs();
    const askedWallMs = this.#clock.wallMs();
    const body = await this.#node.network.request(id, forwardedCall.time, emptyBytes, validMs);
    // This process may have been paused, and its timer with it.
    if (this.#clock.wallMs() - askedWallMs > validMs) {
      return;
    }
    const { dataClockMicroseconds, index, timeSource, wallClockMs } = TimeAnswer.decode(body);
    this.#samples.set(id, { askedMs, wallMs: wallClockMs, answeredMs: this.#clock.monotonicMs() });
    const clockMs = dataClockMicroseconds / 1_000;
    const source = timeSource ?? { ...this.#time.told.timeSource, index };
    const leader = this.#node.leader();
    if (leader === id) {
      this.#ofLeader = { id, askedMs, clockMs };
      this.#time.adopt(clockMs, source);
    } else if (leader === noMember) {
      this.#time.catchUp(clockMs, source);
    }
  }

  answer(): Uint8Array {
    const { isKnown, nowMs, told } = this.#time;
    const { timeSource, wallClockMs } = told;
    return TimeAnswer.encode({
      dataClockMicroseconds: isKnown ? Math.floor(nowMs * 1_000) : 0,
      index: timeSource.index,
      timeSource,
      wallClockMs,
    });
  }

  /** For a moment from the monotonic time `sinceMs` until now. Undefined without a majority. */
  boundsSince(sinceMs: number): DateBounds | undefined {
    const wallMs = this.#clock.wallMs();
    const nowMs = this.#clock.monotonicMs();
    this.#samples.set(this.#node.self, { askedMs: sinceMs, wallMs, answeredMs: nowMs });
    const voters = this.#node.voters();
    const samples = voters
      .flatMap((id) => this.#samples.get(id) ?? [])
      .filter(({ askedMs }) => nowMs - askedMs < validMs);
    const earliest = samples.map((each) => each.wallMs + sinceMs - each.answeredMs);
    const latest = samples.map((each) => each.wallMs + nowMs - each.askedMs);
    const deciding = majoritySize(voters.length) - 1;
    const earliestMs = earliest.sort((a, b) => b - a)[deciding];
    const latestMs = latest.sort((a, b) => a - b)[deciding];
    return earliestMs === undefined || latestMs === undefined
      ? undefined
      : { earliestMs: Math.max(0, Math.floor(earliestMs)), latestMs: Math.ceil(latestMs) };
  }
}
