// Promotes learners without an operator (AutoPromoteLearners, a gate that etcd has proposed). The
// leader makes a voter of each learner that has started and has kept up with it for a while.
//
// The condition is stricter than that for a promotion by hand, for which a learner needs nine
// tenths of the log. The last tenth can take hours, and a voter that cannot keep up endangers the
// quorum. If a promotion is refused, because too few members are healthy or another change is in
// progress, it is tried again. A new leader starts measuring again, which costs a second.

import { idToHex, type MemberId } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { Member } from "../handle.ts";
import type { Parts } from "../parts.ts";

/** Entries that a learner may be behind; those in progress to it are not counted as held. */
const lagEntriesMax = 5_000;
/** After a refusal, milliseconds. */
const retryMs = 2_000;

export interface LearnerPromotionNode {
  raft(): RaftStatus;
  members(): readonly Member[];
  promote(id: MemberId): Promise<void>;
}

export function makeLearnerPromotion(
  { config, logger, driver, machine }: Parts<"config" | "logger" | "driver" | "machine">,
  members: Pick<LearnerPromotionNode, "promote">,
): LearnerPromotion {
  const node: LearnerPromotionNode = {
    raft: () => driver.raft.status(),
    members: () => machine.state.membership.members(),
    promote: (id) => members.promote(id),
  };
  const log = (id: MemberId, error: unknown): void => {
    if (error === undefined) {
      logger.info({ member: idToHex(id) }, "promoted a learner that has caught up");
    } else {
      logger.warn({ member: idToHex(id), err: error }, "could not promote a learner");
    }
  };
  return new LearnerPromotion(node, config.promoteLearners ?? false, config.electionTimeoutMs, log);
}

export class LearnerPromotion {
  readonly #node: LearnerPromotionNode;
  readonly #enabled: boolean;
  /** How long a learner must have kept up, milliseconds. */
  readonly #steadyMs: number;
  readonly #onOutcome: (id: MemberId, error: unknown) => void;
  /** Since when each learner has kept up. */
  readonly #steadySince = new Map<MemberId, number>();
  #notBeforeMs = 0;
  #promoting = false;

  /** `onOutcome` hears of each attempt; without an error it has succeeded. */
  constructor(
    node: LearnerPromotionNode,
    enabled: boolean,
    steadyMs: number,
    onOutcome: (id: MemberId, error: unknown) => void,
  ) {
    this.#node = node;
    this.#enabled = enabled;
    this.#steadyMs = steadyMs;
    this.#onOutcome = onOutcome;
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    if (!this.#enabled) {
      return;
    }
    const raft = this.#node.raft();
    if (raft.role !== "leader") {
      this.#steadySince.clear();
      return;
    }
    const ready = this.#node
      .members()
      .filter((member) => member.isLearner && this.#isSteady(member, raft, nowMs))[0];
    if (ready !== undefined && !this.#promoting && nowMs >= this.#notBeforeMs) {
      this.#promote(ready.id, nowMs);
    }
  }

  /** Started, heard of lately, and close behind for long enough. */
  #isSteady({ id, name }: Member, raft: RaftStatus, nowMs: number): boolean {
    const progress = raft.progress.get(id);
    const keepsUp =
      name !== "" &&
      progress !== undefined &&
      progress.recentlyActive &&
      raft.lastIndex - progress.match <= lagEntriesMax;
    if (!keepsUp) {
      this.#steadySince.delete(id);
      return false;
    }
    const since = this.#steadySince.getOrInsert(id, nowMs);
    return nowMs - since >= this.#steadyMs;
  }

  #promote(id: MemberId, nowMs: number): void {
    this.#promoting = true;
    this.#notBeforeMs = nowMs + retryMs;
    const ended = (error: unknown): void => {
      this.#promoting = false;
      this.#onOutcome(id, error);
    };
    this.#node.promote(id).then(() => ended(undefined), ended);
  }
}
