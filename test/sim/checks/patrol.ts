// Looked at now and then, as it takes more than a glance: whether leaders that hear nobody step
// down and members that cannot read their disk stop, whether leases, members and users, which
// answers show only in part, are the model's, and whether queues are within bounds.

import { nobody, QuorateError } from "../../../src/base/index.ts";
import type { Member, QuorateNode } from "../../../src/node/index.ts";
import type { SimMember } from "../member.ts";
import { isInExpiry } from "./ledger.ts";
import { demand } from "../violation.ts";
import type { World } from "../world.ts";

/** Rounds of which one looks at queues. */
const roundsPerCount = 16;
/** More than the clients of a run, or a log that comes all at once, can have under way. */
const queueMax = 1000;

/** From the first failure of its disk until a member is gone, milliseconds. */
const stopMsMax = 100;

interface Reign {
  readonly start: number;
  readonly term: number;
  readonly sinceMs: number;
}

export class Patrol {
  readonly #world: World;
  readonly #reigns = new Map<SimMember, Reign>();
  #rounds = 0;

  /** Whether a member is on its way to an orderly end: it takes no part, and its office is idle. */
  readonly #isStopping: (member: SimMember) => boolean;

  constructor(world: World, isStopping: (member: SimMember) => boolean) {
    this.#world = world;
    this.#isStopping = isStopping;
  }

  begin(): void {
    const { scheduler, options } = this.#world;
    scheduler.after(options.electionTimeoutMs, () => {
      const counts = this.#rounds++ % roundsPerCount === 0;
      try {
        for (const member of this.#world.members) {
          const isAwake = member.process?.paused === false && !this.#isStopping(member);
          if (isAwake && member.node !== undefined) {
            this.#checkDisk(member);
            this.#checkReign(member);
            this.#checkState(member, member.node);
            if (counts) {
              this.#checkQueues(member, member.node);
            }
          }
        }
      } catch (error) {
        this.#world.fail(error);
      }
      this.begin();
    });
  }

  /** Whoever cannot read its disk stops at once. */
  #checkDisk({ name, device, process }: SimMember): void {
    const sinceMs = Math.max(
      device?.readFailedMs ?? Number.POSITIVE_INFINITY,
      process?.awakeSinceMs ?? 0,
    );
    demand(
      this.#world.scheduler.nowMs - sinceMs < stopMsMax,
      () => `${name} goes on although it cannot read its disk`,
    );
  }

  /** A leader that no quorum talks to is out of office after an election timeout of its clock. */
  #checkReign(member: SimMember): void {
    const { scheduler, network, ledger, options } = this.#world;
    const { nowMs } = scheduler;
    const status = member.status();
    const reign = this.#reigns.get(member);
    if (status?.isLeader !== true) {
      this.#reigns.delete(member);
      return;
    }
    const { term } = status;
    if (reign?.start !== member.starts || reign.term !== term) {
      this.#reigns.set(member, { start: member.starts, term, sinceMs: nowMs });
      return;
    }
    const silentMs = 4 * options.electionTimeoutMs;
    const awakeMs = nowMs - (member.process?.awakeSinceMs ?? nowMs);
    if (Math.min(nowMs - reign.sinceMs, awakeMs) < silentMs) {
      return;
    }
    const isHeard = ledger.isQuorum(
      (id) => id === member.id || network.heardMs(id, member.id) > nowMs - silentMs,
    );
    demand(isHeard, () => `${member.name} has led for ${silentMs} ms without hearing a quorum`);
  }

  /** What waits, and what is kept of the log, does not grow with the age of a process. */
  #checkQueues(member: SimMember, node: QuorateNode): void {
    const { snapshotCount, catchUpEntries, segmentBytes, valueBytesMax } = this.#world.options;
    const { commit, applied } = node.status();
    const { durable, logBytes } = member.disk;
    const entriesMax = snapshotCount + catchUpEntries + queueMax;
    const most: readonly (readonly [string, number, number])[] = [
      ["proposals pending", member.pendingProposals, queueMax],
      // What a snapshot stands for is committed before that is installed, and is not in the log.
      ["entries to apply", Math.min(commit - applied, durable.entries.length), queueMax],
      ["entries to commit", durable.lastIndex - commit, queueMax],
      ["entries in its log", durable.entries.length, entriesMax],
      ["bytes of log", logBytes, 8 * segmentBytes + entriesMax * (valueBytesMax + 500)],
    ];
    for (const [what, count, bound] of most) {
      demand(count <= bound, () => `${member.name} has ${count} ${what}`);
    }
  }

  #checkState(member: SimMember, node: QuorateNode): void {
    const { ledger } = this.#world;
    ledger.checkAuth(member);
    const { applied, isLearner } = node.status();
    if (applied !== ledger.length || isInExpiry(member, applied)) {
      return;
    }
    // Its consensus core has a membership of its own, which comes by log entries or by snapshot.
    demand(
      isLearner === ledger.membership.confState.learners.includes(member.id),
      () => `${member.name} takes itself for a ${isLearner ? "learner" : "voter"}, and is none`,
    );
    const told = stateOf(node);
    if (told === undefined) {
      return;
    }
    const leases = told.leases.map(String).sort().join(" ");
    const rightLeases = [...ledger.model.leases.keys()].map(String).sort().join(" ");
    demand(leases === rightLeases, () => `${member.name} has leases ${leases}, not ${rightLeases}`);
    const members = told.members.map(render).sort().join(" ");
    const rightMembers = ledger.membership.members().map(render).sort().join(" ");
    demand(
      members === rightMembers,
      () => `${member.name} lists ${members}; right is ${rightMembers}`,
    );
  }
}

/** Undefined for a node that is about to stop. */
function stateOf(
  node: QuorateNode,
): { readonly leases: readonly bigint[]; readonly members: readonly Member[] } | undefined {
  try {
    const told = node.read(nobody, false, (state) => ({
      leases: state.leaseIds(Number.POSITIVE_INFINITY),
      members: state.members(),
    }));
    return told instanceof Promise ? undefined : told;
  } catch (error) {
    if (error instanceof QuorateError) {
      return undefined;
    }
    throw error;
  }
}

function render({ id, isLearner, peerUrls }: Member): string {
  return `${id}${isLearner ? "?" : ""}(${peerUrls.join(",")})`;
}
