// Applies committed membership changes to Raft, the member list and the links.

import { type Entry, idToHex, type MemberId } from "../../base/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import type { PendingProposals } from "../proposals/pending-proposals.ts";
import { decodeConfChange, toRaftChange } from "./conf-change.ts";
import { RemovedError } from "./member-errors.ts";

/** A removed member that nobody refuses stops after this many election timeouts. */
const removedStayElections = 30;

interface MembershipParts
  extends Pick<Environment, "config" | "clock" | "network" | "logger" | "lifecycle"> {
  readonly driver: Pick<RaftDriver, "applyConfChange" | "raft">;
  readonly machine: Pick<StateMachine, "state">;
  readonly proposals: Pick<PendingProposals, "applied">;
}

export class MembershipApplier {
  readonly #parts: MembershipParts;
  readonly #onChange: () => void;

  constructor(parts: MembershipParts, onChange: () => void) {
    this.#parts = parts;
    this.#onChange = onChange;
  }

  apply(entry: Entry): void {
    const { driver, machine, proposals, logger } = this.#parts;
    const { membership, store } = machine.state;
    const change = decodeConfChange(entry.data);
    // Checked again here, where every member sees the same: it may have become invalid meanwhile.
    const code = change && membership.check(change, { learnersMax: Number.POSITIVE_INFINITY });
    if (change !== undefined && code !== undefined) {
      driver.applyConfChange({ steps: [] });
      proposals.applied(change.origin, change.sequence, { kind: "error", code });
      return;
    }
    const conf = driver.applyConfChange(change && toRaftChange(change));
    membership.applyConfChange(change, conf);
    this.announce();
    if (change !== undefined) {
      const { revision } = store;
      proposals.applied(change.origin, change.sequence, { kind: "done", revision });
      const members = membership.members().map((member) => idToHex(member.id));
      logger.info({ members }, "the members have changed");
    }
    this.leaveIfRemoved();
  }

  /** Passes the current member list to the listener and the network. */
  announce(): void {
    const { config, network, machine } = this.#parts;
    this.#onChange();
    network.setPeers(
      machine.state.membership
        .members()
        .filter((member) => member.id !== config.memberId)
        .map((member) => ({ id: member.id, urls: member.peerUrls })),
    );
  }

  /**
   * A removed member stays until a voter refuses it, which shows that the change is durable there.
   * If it left earlier, a survivor that was killed at the wrong moment might lack its vote.
   */
  leaveIfRemoved(): void {
    const { config, clock, lifecycle, machine } = this.#parts;
    if (machine.state.membership.isRemoved(config.memberId)) {
      const stayMs = removedStayElections * config.electionTimeoutMs;
      clock.after(stayMs, () => lifecycle.fail(new RemovedError()));
    }
  }

  /**
   * Whether the removal of `id` is durable here, so that `id` may go: a voter who knows the change
   * can be elected without it. What a learner knows helps no voter who has not heard of the commit.
   */
  isRemovedForGood(id: MemberId): boolean {
    if (!this.#parts.machine.state.membership.isRemoved(id)) {
      return false;
    }
    const { confIsDurable, isLearner } = this.#parts.driver.raft.status();
    return confIsDurable && !isLearner;
  }
}
