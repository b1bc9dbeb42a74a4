// Presents the members as a Redis cluster: the leader as the master of all slots, the others as its
// replicas. In fact every member takes every command. Members that serve no Redis clients are left
// out.

import { type MemberId, system } from "../../../../base/index.ts";
import type { NodeHandle } from "../../../../node/handle.ts";
import type { Outage } from "../../session/outage.ts";
import { addressFor, type Route } from "./client-routes.ts";
import type { MemberListeners } from "./member-listeners.ts";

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

/**
 * "standalone" shows a single master. The others show the members, and only "cluster" says so in
 * INFO, where some standalone clients would refuse it.
 */
export type TopologyMode = "standalone" | "any" | "cluster";

type Node = Pick<NodeHandle, "peers" | "read" | "status">;

export class Topology {
  readonly listeners: MemberListeners;
  readonly mode: TopologyMode;
  readonly #node: Node;
  readonly #outage: Pick<Outage, "refusal">;

  constructor(
    node: Node,
    listeners: MemberListeners,
    outage: Pick<Outage, "refusal">,
    mode: TopologyMode,
  ) {
    this.listeners = listeners;
    this.mode = mode;
    this.#node = node;
    this.#outage = outage;
  }

  /** With the addresses at which the client of `link` reaches the members. */
  async view(link: Route["link"]): Promise<ClusterView> {
    const { listeners } = this;
    await listeners.refresh();
    const members = await this.#node.read(system, false, (state) => state.members());
    const { memberId, leader: leaderId, term, applied } = this.#node.status();
    const isLeaderKnown = members.some(({ id }) => id === leaderId);
    const { peers } = this.#node;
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
        ...addressFor({ link, ownListeners: listeners.own, to: member }),
        id: hexIdOf(member.id),
        isLeader,
        isSelf,
        isDown: isLeader
          ? isSelf && this.#outage.refusal !== undefined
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

  /**
   * For clients that look for the master. In an outage it fails, so that they ask another member.
   */
  viewToRoute(link: Route["link"]): Promise<ClusterView> {
    const { refusal } = this.#outage;
    return refusal === undefined ? this.view(link) : Promise.reject(refusal);
  }

  /** For ROLE and INFO. Some clients refuse to write to a server that calls itself a replica. */
  async viewReplication(link: Route["link"]): Promise<ClusterView> {
    const view = await this.view(link);
    if (this.mode !== "standalone") {
      return view;
    }
    const self = { ...view.self, isLeader: true };
    return { ...view, self, leader: self, followers: [] };
  }
}

export function hexIdOf(id: MemberId): string {
  return id.toString(16).padStart(40, "0");
}
