// Finds a follower that has applied entries for which the leader still waits for its disk. Raft
// tells only what followers have written, so they are asked.

import { type LogIndex, type MemberId, noMember } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";

export type AskApplied = (id: MemberId) => Promise<LogIndex>;

/** Lives for as long as each tick finds the leader waiting. */
export class ApplyLag {
  readonly #ask: AskApplied;
  readonly #answers = new Map<MemberId, { readonly applied: LogIndex; readonly tick: number }>();
  readonly #asked = new Set<MemberId>();
  #tick = 0;

  constructor(ask: AskApplied) {
    this.#ask = ask;
  }

  /** The furthest of the voters that are `leadTicks` or more ahead, or noMember. */
  tick({ applied, progress }: RaftStatus, leadTicks: number): MemberId {
    this.#tick++;
    let best = { id: noMember, applied };
    for (const [id, { isLearner, recentlyActive }] of progress) {
      if (isLearner || !recentlyActive) {
        continue;
      }
      const answer = this.#answers.get(id);
      if (answer === undefined || answer.applied <= applied) {
        this.#askOnce(id);
      } else if (this.#tick - answer.tick >= leadTicks && answer.applied > best.applied) {
        best = { id, applied: answer.applied };
      }
    }
    return best.id;
  }

  #askOnce(id: MemberId): void {
    if (!this.#asked.has(id)) {
      this.#asked.add(id);
      void this.#ask(id)
        .then((applied) => this.#answers.set(id, { applied, tick: this.#tick }))
        // It is down, or of a version that does not know the question.
        .catch(() => undefined)
        .finally(() => this.#asked.delete(id));
    }
  }
}
