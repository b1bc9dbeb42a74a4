// Detects that this member may be missing the changes that the others make. It still answers PING,
// so its clients would trust their caches for as long as that lasts.

import { type Clock, noMember, type Timer } from "../../../base/index.ts";
import type { WatchedMember } from "../../../admission/index.ts";

const checkIntervalMs = 1_000;
/** An election should not empty all caches. */
const leaderlessChecksMax = 3;

export class PartitionDetector {
  readonly #member: WatchedMember;
  readonly #clock: Pick<Clock, "after">;
  readonly #onIsolated: () => void;
  #leaderlessChecks = 0;
  #timer: Timer;

  /** `onIsolated` is called at each check: between two, the member may have answered reads. */
  constructor(member: WatchedMember, clock: Pick<Clock, "after">, onIsolated: () => void) {
    this.#member = member;
    this.#clock = clock;
    this.#onIsolated = onIsolated;
    this.#timer = clock.after(checkIntervalMs, this.#check);
  }

  stop(): void {
    this.#timer.cancel();
  }

  readonly #check = (): void => {
    const { standing, isStalled } = this.#member;
    this.#timer = this.#clock.after(checkIntervalMs, this.#check);
    this.#leaderlessChecks = standing.leader === noMember ? this.#leaderlessChecks + 1 : 0;
    if (isStalled || this.#leaderlessChecks >= leaderlessChecksMax) {
      this.#onIsolated();
    }
  };
}
