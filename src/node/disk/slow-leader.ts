// Hands leadership over when this member's disk is much slower than the others'
// (docs/architecture/consensus.md). Leases, expiry and its own clients all wait for a leader's
// disk.

import { type Logger, type MemberId, noMember } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import { ApplyLag, type AskApplied } from "./apply-lag.ts";
import { LogLag } from "./log-lag.ts";

/** After this many election timeouts without a hand-over, earlier ones are forgotten. */
const calmTimeouts = 300;

export interface SlowLeaderNode {
  readonly electionTicks: number;
  readonly askApplied: AskApplied;
  status(): RaftStatus;
  /** Whether entries that were committed more than a tick ago wait for a read or a checkpoint. */
  isApplyHeld(): boolean;
  /** Its longest recent checkpoint or read, or an election timeout, since short ones add up. */
  slowestMs(): number;
  handOver(to: MemberId): void;
}

export class SlowLeader {
  readonly #node: SlowLeaderNode;
  readonly #logger: Logger;
  #log: LogLag | undefined;
  #apply: ApplyLag | undefined;
  /**
   * Each one doubles the threshold, so that members that are slow alternately do not pass
   * leadership around.
   */
  #handOvers = 0;
  #calmTicks = 0;

  constructor(node: SlowLeaderNode, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
  }

  tick(): void {
    const node = this.#node;
    if (++this.#calmTicks > calmTimeouts * node.electionTicks) {
      this.#handOvers = 0;
    }
    const status = node.status();
    if (status.role !== "leader" || status.transferee !== noMember) {
      this.#log = undefined;
      this.#apply = undefined;
      return;
    }
    this.#log ??= new LogLag();
    this.#apply = node.isApplyHeld() ? (this.#apply ?? new ApplyLag(node.askApplied)) : undefined;
    const thresholdTicks = node.electionTicks * 2 ** this.#handOvers;
    const ahead = this.#apply?.tick(status, thresholdTicks, node.slowestMs()) ?? noMember;
    if (this.#log.tick(status) >= thresholdTicks) {
      this.#handOver("the log cannot be written in time", ahead);
    } else if (ahead !== noMember) {
      this.#handOver("entries wait for the disk and cannot be applied in time", ahead);
    }
  }

  #handOver(reason: string, to: MemberId): void {
    this.#handOvers++;
    this.#calmTicks = 0;
    this.#logger.warn({}, `${reason}: handing leadership over`);
    this.#node.handOver(to);
  }
}
