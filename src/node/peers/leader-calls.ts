// Forwards the calls that only the leader can answer: lease renewals, the remaining time of leases,
// and changes of the members.
//
// If the leader steps down, is removed or dies before it has answered, the call is sent again until
// a leader answers or the time limit is reached, as in etcd's LeaseRenew. A call that must not be
// executed twice provides `earlierResult`, which finds out whether it already was.

import { errorTable, QuorateError, noMember } from "../../base/index.ts";
import type { Clock, ErrorCode, MemberId } from "../../base/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import type { Parts } from "../parts.ts";

const retryMs = 50;
const forwardTimeoutMs = 5_000;

/** Transient errors: they end once there is a leader and every member knows it. */
const transientCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "noLeader",
  "notLeader",
  "leaderChanged",
  "timeout",
  "timeoutConnectionLost",
  "timeoutLeaderFailure",
]);

export interface LeaderCallsNode {
  isLeader(): boolean;
  leader(): MemberId;
  /** The deadline of a request that arrives now. */
  deadlineMs(): number;
  /** Calls with this deadline or an earlier one have timed out. */
  overdueMs(): number;
  /** This member has stopped, or is about to. */
  isOver(): boolean;
}

export type LeaderCallsParts = Parts<"clock" | "lifecycle" | "driver" | "deadlines">;

export function leaderCallsNode(parts: LeaderCallsParts): LeaderCallsNode {
  const { clock, lifecycle, driver, deadlines } = parts;
  return {
    isLeader: () => driver.isLeader,
    leader: () => driver.status.leader,
    deadlineMs: () => deadlines.deadlineMs(),
    overdueMs: () => deadlines.overdueMs(clock.monotonicMs()),
    isOver: () => lifecycle.isOver,
  };
}

export interface LeaderCall<T> {
  /** Answers the call locally, if this member leads. */
  here(): T | Promise<T>;
  /** What the call is to another member, and how that one's answer is read. */
  readonly kind: number;
  readonly body: Uint8Array;
  decode(answer: Uint8Array): T;
  /**
   * Whether an earlier attempt whose answer was lost has been carried out; undefined if it has not.
   * Absent where asking twice comes to the same as asking once.
   */
  earlierResult?(deadlineMs: number): Promise<T | undefined>;
}

export class LeaderCalls {
  readonly #node: LeaderCallsNode;
  readonly #network: PeerNetwork;
  readonly #clock: Clock;
  #leader = noMember;
  /** Gives up each call that another member has not answered yet. */
  readonly #forwarded = new Set<() => void>();

  constructor(node: LeaderCallsNode, network: PeerNetwork, clock: Clock) {
    this.#node = node;
    this.#network = network;
    this.#clock = clock;
  }

  /** Called whenever the leader may have changed: a former leader answers nobody. */
  followLeader(): void {
    const leader = this.#node.leader();
    if (leader !== this.#leader) {
      this.#leader = leader;
      for (const giveUp of this.#forwarded) {
        giveUp();
      }
    }
  }

  /** Rejects with an error that is not transient, or with the last one at the time limit. */
  async ask<T>(call: LeaderCall<T>): Promise<T> {
    const deadlineMs = this.#node.deadlineMs();
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#askOnce(call);
      } catch (error) {
        const isTransient = error instanceof QuorateError && transientCodes.has(error.code);
        if (isTransient || attempt > 1) {
          const earlier = await call.earlierResult?.(deadlineMs);
          if (earlier !== undefined) {
            return earlier;
          }
        }
        if (!isTransient || this.#node.isOver() || this.#node.overdueMs() >= deadlineMs) {
          throw error;
        }
      }
      await new Promise<void>((resolve) => {
        this.#clock.after(retryMs, resolve);
      });
    }
  }

  async #askOnce<T>(call: LeaderCall<T>): Promise<T> {
    const leader = this.#node.leader();
    if (leader === noMember) {
      throw new QuorateError("noLeader");
    }
    return this.#node.isLeader() ? call.here() : call.decode(await this.#forward(leader, call));
  }

  #forward(leader: MemberId, call: LeaderCall<unknown>): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => reject(new QuorateError("leaderChanged"));
      this.#forwarded.add(giveUp);
      this.#network.request(leader, call.kind, call.body, forwardTimeoutMs).then(
        (answer) => {
          this.#forwarded.delete(giveUp);
          resolve(answer);
        },
        (error: unknown) => {
          this.#forwarded.delete(giveUp);
          reject(new QuorateError(codeOf(error), { cause: error }));
        },
      );
    });
  }
}

/**
 * What the leader answered, found by the text of the error. A leader that stops says "server
 * stopped", which is no answer of the cluster.
 */
function codeOf(error: unknown): ErrorCode {
  const text = error instanceof Error ? error.message : "";
  const codes = Object.keys(errorTable) as ErrorCode[];
  // The longest, as some texts begin like others.
  const [code = "stopped"] = codes
    .filter((each) => text.includes(errorTable[each].text))
    .sort((a, b) => errorTable[b].text.length - errorTable[a].text.length);
  return code === "stopped" ? "timeoutConnectionLost" : code;
}
