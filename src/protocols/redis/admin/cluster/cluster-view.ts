// The members of the cluster as Redis clients want to see them: the leader as the master of all
// slots, the others as its replicas. In truth every member takes every command. Members that
// serve no Redis clients are left out.

import { type MemberId, system } from "../../../../base/index.ts";
import { addressFor } from "./client-routes.ts";
import type { Session } from "../../connection/session.ts";

export const slotCount = 16_384;
/** The name that sentinels' own documentation gives to the master. */
export const masterName = "mymaster";

export interface ClusterMember {
  /** 40 hex digits, as Redis' ids have. */
  readonly id: string;
  readonly host: string;
  readonly port: number;
  readonly isLeader: boolean;
  /** The member that was asked. */
  readonly isSelf: boolean;
  /** That member has no link to it. Of the leader only if that is itself, in an outage. */
  readonly isDown: boolean;
  /** How much of the log it has. Only the leader knows that; others tell their own offset. */
  readonly offset: number;
}

export interface ClusterView {
  readonly self: ClusterMember;
  /**
   * The member itself while no leader is known, since it holds requests until there is one, and if
   * the leader serves no Redis clients.
   */
  readonly leader: ClusterMember;
  readonly followers: readonly ClusterMember[];
  /** Whether a leader is known, and is this member or has a link to it. */
  readonly hasLeader: boolean;
  /** Voters that this member is or has a link to, and how many it takes to elect a leader. */
  readonly reachedVoters: number;
  readonly quorum: number;
  readonly term: number;
  /** The log's length, which stands for the offset of a replication. */
  readonly offset: number;
}

export async function viewCluster(session: Session): Promise<ClusterView> {
  const { handle } = session.member.requests;
  const { listeners } = session.member;
  await listeners.refresh();
  const members = await handle.read(system, false, (state) => state.members());
  const { memberId, leader: leaderId, term, applied } = handle.status();
  const isLeaderKnown = members.some(({ id }) => id === leaderId);
  const { peers } = handle;
  const reached = [memberId, ...peers.connected()];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const offset = Number(applied);
  const serving = members.flatMap((member) => {
    const its = listeners.of(member.id);
    return its === "none" ? [] : [{ ...member, listeners: its, isSelf: member.id === memberId }];
  });
  const isLeaderShown = serving.some(({ id }) => id === leaderId);
  const shown = serving.map((member): ClusterMember => {
    const { isSelf } = member;
    const isLeader = isLeaderShown ? member.id === leaderId : isSelf;
    return {
      ...addressFor({ link: session.link, ownListeners: listeners.own, to: member }),
      id: hexIdOf(member.id),
      isLeader,
      isSelf,
      isDown: isLeader
        ? isSelf && session.member.outage.refusal !== undefined
        : !reached.includes(member.id),
      offset: isSelf ? offset : Math.min(offset, peers.matchIndexOf(member.id) ?? offset),
    };
  });
  const nowhere = {
    id: "0".repeat(40),
    host: "",
    port: 0,
    isLeader: true,
    isSelf: true,
    isDown: false,
    offset,
  };
  const self = shown.find(({ isSelf }) => isSelf) ?? nowhere;
  return {
    self,
    leader: shown.find(({ isLeader }) => isLeader) ?? self,
    followers: shown.filter(({ isLeader }) => !isLeader),
    hasLeader: isLeaderKnown && reached.includes(leaderId),
    reachedVoters: voters.filter(({ id }) => reached.includes(id)).length,
    quorum: Math.floor(voters.length / 2) + 1,
    term: Number(term),
    offset,
  };
}

/** For clients that look for the master. In an outage it fails, so that they ask another member. */
export function viewToRoute(session: Session): Promise<ClusterView> {
  const { refusal } = session.member.outage;
  return refusal === undefined ? viewCluster(session) : Promise.reject(refusal);
}

/** For ROLE and INFO. Some clients refuse to write to a server that calls itself a replica. */
export async function viewReplication(session: Session): Promise<ClusterView> {
  const view = await viewCluster(session);
  if (!session.member.isStandalone) {
    return view;
  }
  const self = { ...view.self, isLeader: true };
  return { ...view, self, leader: self, followers: [] };
}

export function hexIdOf(id: MemberId): string {
  return id.toString(16).padStart(40, "0");
}
