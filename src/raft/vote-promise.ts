// The promise that makes reads by lease safe: whoever has heard a leader gives no vote for one
// election timeout, and does not stand for election. Until then that leader may count on being the
// only one (read-lease.ts).
//
// The promise does not belong to a term: a message of a later term must not end it. A restart must
// not either. But a member does not remember whom it heard before, so after a restart it keeps the
// promise to everybody, until the time has passed or nobody can rely on it: all other voters have
// said since that they do not lead, and there are no others that this member has not heard of.

import type { ConfState, MemberId } from "../base/index.ts";
import { votersOf } from "./confchange.ts";
import type { RaftLog } from "./log/log.ts";

/** The part of the core's state that tells who the voters are. */
interface KnownVoters {
  readonly self: MemberId;
  readonly conf: ConfState;
  readonly log: RaftLog;
}

export class VotePromise {
  /** How long a promise lasts; 0 for a member that makes none. */
  readonly #promiseTicks: number;
  /** Ticks left since a leader was heard, and since the start. */
  #heardTicks = 0;
  #restartTicks: number;
  /** Who has said since the start that it does not lead. */
  readonly #followers = new Set<MemberId>();

  constructor(promiseTicks: number, restartTicks: number) {
    this.#promiseTicks = promiseTicks;
    this.#restartTicks = restartTicks;
  }

  /** No vote may be given or asked for, unless the leader itself hands over. */
  get isBinding(): boolean {
    return this.#heardTicks > 0 || this.#restartTicks > 0;
  }

  heardLeader(): void {
    this.#heardTicks = this.#promiseTicks;
  }

  heardFollower(from: MemberId, core: KnownVoters): void {
    if (this.#restartTicks > 0) {
      this.#followers.add(from);
      this.release(core);
    }
  }

  tick(core: KnownVoters): void {
    if (this.#heardTicks > 0) {
      this.#heardTicks--;
    }
    if (this.#restartTicks > 0) {
      this.#restartTicks--;
      this.release(core);
    }
  }

  /**
   * Ends what is left from before the restart if no other voter can rely on it. A leader counts
   * only on members whose log holds its configuration. So whoever leads is known here, unless the
   * log holds a change that is not applied.
   */
  release({ conf, log, self }: KnownVoters): void {
    const isFollower = (id: MemberId): boolean => id === self || this.#followers.has(id);
    if (votersOf(conf).every(isFollower) && !log.hasUnappliedConfChange(log.lastIndex)) {
      this.#restartTicks = 0;
    }
  }
}
