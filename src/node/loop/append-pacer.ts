// Decides which appends of a busy leader leave at once.
//
// Each append costs a follower a wake-up and a write to its disk, but a commit waits for a quorum
// only. So while appends follow each other closely, they leave at once for the fastest followers
// that make a quorum, and for those with clients that wait. The others get them some milliseconds
// later, joined into one. Who then acknowledges an entry before one of the fastest takes its place.
//
// Messages are only delayed, and keep their order, so nothing that raft promises depends on this.

import type { Clock, Entry, MemberId, Timer } from "../../base/index.ts";
import type { AppendRequest, Message, RaftStatus } from "../../raft/index.ts";

export const holdMsMax = 4;
/** A leader is busy after so many appends, each within `holdMsMax` of the one before. */
export const busyAppendsMin = 8;
/** Joining more saves nothing. */
const heldBytesMax = 256 * 1024;
/** So long after a follower has passed on a request, it is expected to have more. */
const clientMemoryMs = 100;

export interface PacedMember {
  send(message: Message): void;
  status(): Pick<RaftStatus, "role" | "conf">;
}

interface Follower {
  readonly id: MemberId;
  acknowledged: number;
  hasClientsUntilMs: number;
  /** Each continues the one before it. */
  held: AppendRequest[];
  heldBytes: number;
}

export class AppendPacer {
  readonly #member: PacedMember;
  readonly #clock: Pick<Clock, "after" | "monotonicMs">;
  /** Who has acknowledged more, or as much earlier, stands before the others. */
  #followers: Follower[] = [];
  #term = 0;
  #lastIndex = 0;
  #appendedMs = 0;
  #closeAppends = 0;
  #timer: Timer | undefined;

  constructor(member: PacedMember, clock: Pick<Clock, "after" | "monotonicMs">) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Takes every message of this member. */
  send(message: Message): void {
    if (message.kind === "appendRequest") {
      this.#sendAppend(message);
    } else {
      this.#release(this.#find(message.to));
      this.#member.send(message);
    }
  }

  /** Is told of every message to this member. */
  received(message: Message): void {
    const follower = message.term === this.#term ? this.#find(message.from) : undefined;
    if (follower === undefined) {
      return;
    }
    if (message.kind === "proposeForward" || message.kind === "readIndexRequest") {
      follower.hasClientsUntilMs = this.#clock.monotonicMs() + clientMemoryMs;
    } else if (message.kind === "appendResponse" && !message.rejected) {
      this.#rank(follower, message.index);
    }
  }

  /** Sends all that is held. */
  readonly flush = (): void => {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const follower of this.#followers) {
      this.#release(follower);
    }
  };

  #sendAppend(append: AppendRequest): void {
    const nowMs = this.#clock.monotonicMs();
    this.#count(append, nowMs);
    const follower = this.#find(append.to) ?? this.#add(append.to);
    const last = follower.held.at(-1);
    if (last !== undefined && endOf(last) !== append.previousIndex) {
      this.#release(follower);
    }
    follower.held.push(append);
    if (this.#mayHold(follower, append, nowMs)) {
      for (const { data } of append.entries) {
        follower.heldBytes += data.length;
      }
      if (follower.heldBytes < heldBytesMax) {
        this.#timer ??= this.#clock.after(holdMsMax, this.flush);
        return;
      }
    }
    this.#release(follower);
  }

  #count(append: AppendRequest, nowMs: number): void {
    if (append.term !== this.#term) {
      this.flush();
      this.#term = append.term;
      this.#followers = [];
      this.#lastIndex = 0;
    }
    if (nowMs - this.#appendedMs > holdMsMax) {
      this.#closeAppends = 0;
    }
    if (endOf(append) > this.#lastIndex) {
      this.#lastIndex = endOf(append);
      this.#appendedMs = nowMs;
      this.#closeAppends++;
    }
  }

  #mayHold(follower: Follower, append: AppendRequest, nowMs: number): boolean {
    if (this.#closeAppends <= busyAppendsMin || nowMs < follower.hasClientsUntilMs) {
      return false;
    }
    const { role, conf } = this.#member.status();
    const { voters, learners } = conf;
    // The last words to a member that leaves, or of one, must leave before the link is closed.
    if (role !== "leader" || !(voters.includes(follower.id) || learners.includes(follower.id))) {
      return false;
    }
    // An empty one tells the commit index, or asks where the follower stands.
    return append.entries.length === 0 ? append.quiet : !this.#isInQuorum(follower, voters);
  }

  #isInQuorum(follower: Follower, voters: readonly MemberId[]): boolean {
    let missing = Math.floor(voters.length / 2);
    for (const each of this.#followers) {
      if (voters.includes(each.id) && missing-- > 0 && each === follower) {
        return true;
      }
    }
    return false;
  }

  #rank(follower: Follower, index: number): void {
    const followers = this.#followers;
    follower.acknowledged = Math.max(follower.acknowledged, index);
    for (let at = followers.indexOf(follower); at > 0; at--) {
      const before = followers[at - 1] as Follower;
      if (before.acknowledged >= index) {
        return;
      }
      followers[at] = before;
      followers[at - 1] = follower;
      // The next commit may wait for it.
      this.#release(follower);
    }
  }

  #release(follower: Follower | undefined): void {
    if (follower !== undefined && follower.held.length > 0) {
      const append = join(follower.held);
      follower.held = [];
      follower.heldBytes = 0;
      this.#member.send(append);
    }
  }

  #find(id: MemberId): Follower | undefined {
    return this.#followers.find((each) => each.id === id);
  }

  #add(id: MemberId): Follower {
    const follower = { id, acknowledged: 0, hasClientsUntilMs: 0, held: [], heldBytes: 0 };
    this.#followers.push(follower);
    return follower;
  }
}

function endOf({ previousIndex, entries }: AppendRequest): number {
  return previousIndex + entries.length;
}

function join(appends: readonly AppendRequest[]): AppendRequest {
  const first = appends[0] as AppendRequest;
  const last = appends.at(-1) as AppendRequest;
  if (first.previousIndex === last.previousIndex) {
    // Those before the last one have only told a commit index.
    return last;
  }
  const entries: Entry[] = [];
  for (const append of appends) {
    for (const entry of append.entries) {
      entries.push(entry);
    }
  }
  return { ...first, entries, commit: last.commit, quiet: false };
}
