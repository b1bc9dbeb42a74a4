// Notices that this member may not hear of changes that the others make. It still answers PING, so
// its clients would trust their caches for as long as that lasts.

import { type Clock, noMember, type Timer } from "../../../base/index.ts";
import type { WatchedMember } from "../../../admission/index.ts";

const lookMs = 1_000;
/** An election should not empty all caches. */
const leaderlessLooksMax = 3;

export class IsolationWatch {
  readonly #member: WatchedMember;
  readonly #clock: Pick<Clock, "after">;
  readonly #onIsolated: () => void;
  #leaderlessLooks = 0;
  #timer: Timer;

  /** `onIsolated` is called at each look: between two, the member may have answered reads. */
  constructor(member: WatchedMember, clock: Pick<Clock, "after">, onIsolated: () => void) {
    this.#member = member;
    this.#clock = clock;
    this.#onIsolated = onIsolated;
    this.#timer = clock.after(lookMs, this.#look);
  }

  stop(): void {
    this.#timer.cancel();
  }

  readonly #look = (): void => {
    const { standing, isStalled } = this.#member;
    this.#timer = this.#clock.after(lookMs, this.#look);
    this.#leaderlessLooks = standing.leader === noMember ? this.#leaderlessLooks + 1 : 0;
    if (isStalled || this.#leaderlessLooks >= leaderlessLooksMax) {
      this.#onIsolated();
    }
  };
}
