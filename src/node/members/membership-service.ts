// Changes the members at run time. Only the leader can check a change, since only it knows how far
// the others are. Other members forward changes to it (peers/leader-calls.ts). It makes one change
// at a time and proposes the next when the last is applied.
//
// A leader that is removed, or dies, may not get its answer through although the change is in the
// log. The member that forwarded the change then looks in its own state whether it was applied,
// once that state is as current as the next leader's.

import { QuorateError, toMemberId } from "../../base/index.ts";
import type { Clock, ErrorCode, MemberId } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import type { Membership } from "../../state/membership/index.ts";
import { ConfChange, ConfChangeStepKind } from "../../wire/index.ts";
import type { ConfChangeStep } from "../../wire/index.ts";
import { toRaftChange } from "./conf-change.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import { LeaderCalls, leaderCallsNode } from "../peers/leader-calls.ts";
import type { LeaderCallsNode, LeaderCallsParts } from "../peers/leader-calls.ts";
import type { Member } from "../handle.ts";
import { deriveMemberId } from "./ids.ts";
import type { PendingProposals } from "../proposals/pending-proposals.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import { additionRefusal, promotionRefusal, removalRefusal } from "./strict-check.ts";
import type { Activity } from "./strict-check.ts";
import type { Parts } from "../parts.ts";

/** A learner may be promoted once it holds this share of the leader's log, as in etcd. */
const readyShare = 0.9;

export interface MembershipServiceNode extends LeaderCallsNode {
  readonly self: MemberId;
  readonly driver: Pick<RaftDriver, "proposeConfChange">;
  readonly proposals: PendingProposals;
  readonly learnersMax: number;
  /** --strict-reconfig-check. */
  readonly strict: boolean;
  membership(): Membership;
  raft(): RaftStatus;
  /**
   * Resolves when what is applied here includes everything acknowledged before; rejects at
   * `deadlineMs`.
   */
  linearize(deadlineMs: number): Promise<void>;
  /** A promotion was carried out on this leader, or refused with a text. */
  onPromotion(refused: string | undefined): void;
}

export function makeMembershipService(
  parts: LeaderCallsParts &
    Parts<"config" | "network" | "metrics" | "machine" | "proposals" | "readIndex">,
): MembershipService {
  const { config, clock, network, metrics, driver, machine, proposals, readIndex } = parts;
  const node: MembershipServiceNode = {
    ...leaderCallsNode(parts),
    self: config.memberId,
    driver,
    proposals,
    learnersMax: config.learnersMax,
    strict: config.strictReconfiguration,
    membership: () => machine.state.membership,
    raft: () => driver.raft.status(),
    linearize: (deadlineMs) => readIndex.linearize(deadlineMs),
    onPromotion: (refused) => metrics.promotion(refused),
  };
  return new MembershipService(node, network, clock);
}

export class MembershipService {
  readonly #node: MembershipServiceNode;
  readonly #leader: LeaderCalls;
  readonly #clock: Clock;
  /** The last change in progress; the next waits for it. */
  #last: Promise<unknown> = Promise.resolve();
  /** Resolves with the next change that is applied here. */
  #nextChange = Promise.withResolvers<void>();

  constructor(node: MembershipServiceNode, network: PeerNetwork, clock: Clock) {
    this.#node = node;
    this.#leader = new LeaderCalls(node, network, clock);
    this.#clock = clock;
  }

  /** Called whenever the leader may have changed. */
  followLeader(): void {
    this.#leader.followLeader();
  }

  /** Called when a change of the members has been applied here. */
  followMembership(): void {
    const { resolve } = this.#nextChange;
    this.#nextChange = Promise.withResolvers<void>();
    resolve();
  }

  /** Adds a member that is to be started with these peer URLs, and returns it. */
  async add(peerUrls: readonly string[], isLearner: boolean): Promise<Member> {
    const urls = [...peerUrls].sort();
    const id = deriveMemberId(urls, "", Math.floor(this.#clock.wallMs() / 1000));
    const kind = isLearner ? ConfChangeStepKind.ADD_LEARNER : ConfChangeStepKind.ADD_VOTER;
    await this.#change({ kind, memberId: id, peerUrls: urls });
    return { id, name: "", peerUrls: urls, clientUrls: [], isLearner };
  }

  remove(id: MemberId): Promise<void> {
    return this.#change({ kind: ConfChangeStepKind.REMOVE, memberId: id, peerUrls: [] });
  }

  /** Gives a member other peer URLs. */
  update(id: MemberId, peerUrls: readonly string[]): Promise<void> {
    const urls = [...peerUrls].sort();
    return this.#change({ kind: ConfChangeStepKind.UPDATE, memberId: id, peerUrls: urls });
  }

  /** Makes a voter of a learner that has caught up. */
  promote(id: MemberId): Promise<void> {
    return this.#change({ kind: ConfChangeStepKind.ADD_VOTER, memberId: id, peerUrls: [] });
  }

  /** Answers a change forwarded by another member. */
  async answer(body: Uint8Array): Promise<Uint8Array> {
    const [step] = ConfChange.decode(body).steps;
    if (step !== undefined) {
      await this.#lead(step);
    }
    return new Uint8Array(0);
  }

  async #change(step: ConfChangeStep): Promise<void> {
    await this.#leader.ask<true>({
      here: () => this.#lead(step).then(() => true),
      kind: forwardedCall.memberChange,
      body: ConfChange.encode({ origin: 0n, sequence: 0, steps: [step] }),
      decode: () => true,
      earlierResult: async (deadlineMs) => (await this.#isInEffect(step, deadlineMs)) || undefined,
    });
    // So that a list asked for next, here, shows the change.
    await this.#isInEffect(step, this.#node.deadlineMs());
  }

  /** Whether `step` was carried out, once this member knows what the leader knows. */
  async #isInEffect(step: ConfChangeStep, deadlineMs: number): Promise<boolean> {
    let isCurrent = false;
    const current = this.#node.linearize(deadlineMs).then(() => {
      isCurrent = true;
    });
    // A member that sees its own removal need not, and may not, hear from the leader any more.
    current.catch(() => undefined);
    while (!isCurrent && !isApplied(step, this.#node.membership())) {
      await Promise.race([current, this.#nextChange.promise]);
    }
    return isApplied(step, this.#node.membership());
  }

  #lead(step: ConfChangeStep): Promise<void> {
    const change = this.#last.then(() => this.#proposeChange(step));
    this.#last = change.catch(() => {});
    if (isPromotion(step)) {
      change.then(
        () => this.#node.onPromotion(undefined),
        (error: unknown) =>
          this.#node.onPromotion(error instanceof Error ? error.message : String(error)),
      );
    }
    return change;
  }

  async #proposeChange(step: ConfChangeStep): Promise<void> {
    // A new leader may not have applied yet what the last one has answered.
    await this.#node.linearize(this.#node.deadlineMs());
    if (!this.#node.isLeader()) {
      throw new QuorateError("notLeader");
    }
    const code = this.#refusal(step);
    if (code !== undefined) {
      throw new QuorateError(code);
    }
    const { proposals, driver } = this.#node;
    const sequence = proposals.nextSequence();
    const change: ConfChange = { origin: proposals.origin, sequence, steps: [step] };
    // Throws for a step of a kind unknown here, which a peer may ask for: before anybody waits.
    const raftChange = toRaftChange(change);
    const answer = proposals.wait(sequence, this.#node.deadlineMs());
    const outcome = driver.proposeConfChange(raftChange, ConfChange.encode(change));
    if (outcome.kind === "refused") {
      // Both pass: an earlier leader's change is not applied yet, or leadership is moving.
      proposals.fail(sequence, outcome.reason === "pendingChange" ? "timeout" : "leaderChanged");
    }
    const result = await answer;
    if (result.kind === "error") {
      throw new QuorateError(result.code);
    }
  }

  #refusal(step: ConfChangeStep): ErrorCode | undefined {
    const { learnersMax, strict } = this.#node;
    const membership = this.#node.membership();
    const change: ConfChange = { origin: 0n, sequence: 0, steps: [step] };
    const code = membership.check(change, { learnersMax });
    if (code !== undefined || step.kind === ConfChangeStepKind.UPDATE) {
      return code;
    }
    if (isPromotion(step) && !this.#hasCaughtUp(step.memberId)) {
      return "learnerNotReady";
    }
    if (!strict) {
      return undefined;
    }
    const state = {
      members: membership.members(),
      activity: (id: MemberId) => this.#activity(id),
    };
    if (isPromotion(step)) {
      return promotionRefusal(state);
    }
    return step.kind === ConfChangeStepKind.REMOVE
      ? removalRefusal(state, toMemberId(step.memberId))
      : additionRefusal(state, step.kind === ConfChangeStepKind.ADD_LEARNER);
  }

  #hasCaughtUp(id: bigint): boolean {
    const { progress, lastIndex } = this.#node.raft();
    const match = progress.get(id as MemberId)?.match ?? 0;
    return match >= lastIndex * readyShare;
  }

  #activity(id: MemberId): Activity {
    const progress = this.#node.raft().progress.get(id);
    if (id === this.#node.self) {
      return "active";
    }
    if (progress?.recentlyActive !== true) {
      return "silent";
    }
    // Until a member has confirmed a part of the log to this leader, nothing was heard of it.
    return progress.match > 0 ? "active" : "unknown";
  }
}

function isPromotion({ kind, peerUrls }: ConfChangeStep): boolean {
  return kind === ConfChangeStepKind.ADD_VOTER && peerUrls.length === 0;
}

/** Whether the members are as `step` makes them. */
function isApplied(step: ConfChangeStep, membership: Membership): boolean {
  const id = toMemberId(step.memberId);
  const member = membership.member(id);
  if (step.kind === ConfChangeStepKind.REMOVE) {
    return membership.isRemoved(id);
  }
  if (step.kind === ConfChangeStepKind.UPDATE) {
    return member !== undefined && member.peerUrls.join() === step.peerUrls.join();
  }
  return member !== undefined && !(isPromotion(step) && member.isLearner);
}
