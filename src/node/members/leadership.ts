// Transfers leadership: on request (MoveLeader), before a stop, and when this member's disk is too
// slow to lead.

import { QuorateError, idToHex, noMember } from "../../base/index.ts";
import type { Clock, Logger, MemberId } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { Parts } from "../parts.ts";

export interface LeadershipNode {
  readonly self: MemberId;
  readonly electionTimeoutMs: number;
  status(): RaftStatus;
  transfer(to: MemberId): void;
}

export function makeLeadership(parts: Parts<"config" | "clock" | "logger" | "driver">): Leadership {
  const { config, clock, logger, driver } = parts;
  const node: LeadershipNode = {
    self: config.memberId,
    electionTimeoutMs: config.electionTimeoutMs,
    status: () => driver.raft.status(),
    transfer: (to) => driver.transferLeadership(to),
  };
  return new Leadership(node, clock, logger);
}

export class Leadership {
  readonly #node: LeadershipNode;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Called for each new leader and each broken link; noMember stands for no change. */
  readonly #waiters = new Set<(leader: MemberId, unreachable: MemberId) => void>();

  constructor(node: LeadershipNode, clock: Clock, logger: Logger) {
    this.#node = node;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The status has changed from `before`; true when another leader is known. */
  follow(before: RaftStatus, now: RaftStatus): boolean {
    if (before.leader === now.leader && before.term === now.term) {
      return false;
    }
    if (before.leader !== now.leader && now.leader !== noMember) {
      this.#logger.info(
        { leader: idToHex(now.leader), term: now.term, role: now.role },
        "leader elected",
      );
    } else if (now.leader === noMember && before.leader !== noMember) {
      this.#logger.warn({ term: now.term, was: idToHex(before.leader) }, "lost the leader");
    }
    this.#tell(now.leader, noMember);
    return before.leader !== now.leader && now.leader !== noMember;
  }

  /** MoveLeader: this member must lead and `to` must be a voter. */
  async move(to: MemberId): Promise<void> {
    const status = this.#node.status();
    if (status.role !== "leader") {
      throw new QuorateError("notLeader");
    }
    if (status.leader === to) {
      return;
    }
    const target = status.progress.get(to);
    if (target === undefined || target.isLearner) {
      throw new QuorateError("badLeaderTransferee");
    }
    this.#node.transfer(to);
    const isDone = (leader: MemberId): true | undefined => leader === to || undefined;
    if ((await this.#verdict(isDone, 2 * this.#node.electionTimeoutMs)) === undefined) {
      throw new QuorateError("leaderTransferTimeout");
    }
  }

  /**
   * `first` takes over, or else the follower that is furthest, if there is one; the next, when its
   * link breaks, as it may be stopping too. Never rejects.
   */
  async handOver(first: MemberId = noMember): Promise<void> {
    const endMs = this.#clock.monotonicMs() + this.#node.electionTimeoutMs;
    const gone = new Set<MemberId>();
    for (;;) {
      const status = this.#node.status();
      const to = first === noMember || gone.has(first) ? this.#bestFollower(status, gone) : first;
      if (status.role !== "leader" || to === noMember) {
        return;
      }
      this.#logger.info({ to: idToHex(to) }, "handing leadership over");
      this.#node.transfer(to);
      const outcome = await this.#verdict((leader, unreachable) => {
        if (leader !== noMember && leader !== this.#node.self) {
          return "taken";
        }
        return unreachable === to ? "lost" : undefined;
      }, endMs - this.#clock.monotonicMs());
      if (outcome === undefined) {
        this.#logger.warn({ to: idToHex(to) }, "leadership was not taken over in time");
      }
      if (outcome !== "lost") {
        return;
      }
      gone.add(to);
    }
  }

  /** Frames to a member were lost: its link broke, or takes no more. */
  unreachable(id: MemberId): void {
    this.#tell(this.#node.status().leader, id);
  }

  #tell(leader: MemberId, unreachable: MemberId): void {
    for (const waiter of [...this.#waiters]) {
      waiter(leader, unreachable);
    }
  }

  #bestFollower(status: RaftStatus, gone: ReadonlySet<MemberId>): MemberId {
    let best: MemberId = noMember;
    let bestMatch = -1;
    for (const [id, progress] of status.progress) {
      const eligible =
        id !== this.#node.self && !progress.isLearner && progress.recentlyActive && !gone.has(id);
      if (eligible && progress.match > bestMatch) {
        best = id;
        bestMatch = progress.match;
      }
    }
    return best;
  }

  /** The first result of `judge` for a new leader or a broken link; undefined after `withinMs`. */
  #verdict<T>(
    judge: (leader: MemberId, unreachable: MemberId) => T | undefined,
    withinMs: number,
  ): Promise<T | undefined> {
    return new Promise((resolve) => {
      const end = (verdict: T | undefined): void => {
        timer.cancel();
        this.#waiters.delete(hear);
        resolve(verdict);
      };
      const hear = (leader: MemberId, unreachable: MemberId): void => {
        const verdict = judge(leader, unreachable);
        if (verdict !== undefined) {
          end(verdict);
        }
      };
      const timer = this.#clock.after(withinMs, () => end(undefined));
      this.#waiters.add(hear);
      hear(this.#node.status().leader, noMember);
    });
  }
}
