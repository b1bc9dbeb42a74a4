// Finds a follower that has applied entries for which the leader still waits for its disk. Raft
// tells only what followers have written, so they are asked.
//
// Members with equally slow disks overtake each other all the time. So a lead counts only if the
// follower's own waits for its disk are much shorter.

import { type LogIndex, type MemberId, noMember } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { ApplyProgress } from "../peers/forwarding.ts";
import { slowFactor } from "./log-lag.ts";

export type AskApplied = (id: MemberId) => Promise<ApplyProgress>;

interface Lead {
  /** What the follower had applied at that tick. It stays until the leader has it too. */
  readonly applied: LogIndex;
  readonly tick: number;
  /** By its latest answer. */
  readonly slowestMs: number;
}

/** Lives for as long as each tick finds the leader waiting. */
export class ApplyLag {
  readonly #ask: AskApplied;
  readonly #leads = new Map<MemberId, Lead>();
  readonly #asked = new Set<MemberId>();
  #tick = 0;

  constructor(ask: AskApplied) {
    this.#ask = ask;
  }

  /**
   * The furthest of the voters that are `leadTicks` or more ahead and wait much less than `waitMs`,
   * or noMember.
   */
  tick({ applied, progress }: RaftStatus, leadTicks: number, waitMs: number): MemberId {
    this.#tick++;
    let best = { id: noMember, applied };
    for (const [id, { isLearner, recentlyActive }] of progress) {
      if (isLearner || !recentlyActive) {
        continue;
      }
      const lead = this.#leads.get(id);
      if (lead === undefined || lead.applied <= applied) {
        this.#leads.delete(id);
      } else if (this.#tick - lead.tick >= leadTicks && slowFactor * lead.slowestMs <= waitMs) {
        best = lead.applied > best.applied ? { id, applied: lead.applied } : best;
      }
      this.#askOnce(id);
    }
    return best.id;
  }

  #askOnce(id: MemberId): void {
    if (!this.#asked.has(id)) {
      this.#asked.add(id);
      void this.#ask(id)
        .then(({ applied, slowestMs }) => {
          const since = this.#leads.get(id) ?? { applied, tick: this.#tick };
          this.#leads.set(id, { ...since, slowestMs });
        })
        // It is down.
        .catch(() => undefined)
        .finally(() => this.#asked.delete(id));
    }
  }
}
