// Persists this member's promise not to vote for a while after it has heard a leader. Leaders rely
// on it when they answer reads by a lease (raft/read-lease.ts), so it holds over a restart, even
// one with a shorter --election-timeout or without --lease-reads. Therefore it is on the disk
// before it is told. A member without that flag promises nothing, and neither writes nor waits for
// this.

import type { Incarnations } from "../../storage/index.ts";
import type { NodeConfig } from "../devices.ts";

export function electionTicksOf(config: NodeConfig): number {
  return Math.max(2, Math.round(config.electionTimeoutMs / config.heartbeatIntervalMs));
}

/** A timer may fire early by this much, milliseconds. */
const timerSlackMs = 1;

/** The least time between two ticks. */
function tickMsMin({ heartbeatIntervalMs }: NodeConfig): number {
  return Math.max(0.1, heartbeatIntervalMs - timerSlackMs);
}

/** The first of the ticks may follow at once. 0 for a member that promises nothing. */
function promiseMsOf(config: NodeConfig): number {
  return config.leaseReads === true
    ? Math.floor((electionTicksOf(config) - 1) * tickMsMin(config))
    : 0;
}

/** For how many ticks a member that starts is bound by what it promised before. */
export function restartPromiseTicks(config: NodeConfig, { promiseMs }: Incarnations): number {
  return promiseMs === 0
    ? 0
    : Math.max(electionTicksOf(config), Math.ceil(promiseMs / tickMsMin(config)) + 1);
}

export class ElectionPromise {
  readonly #ownMs: number;
  readonly #incarnations: Incarnations;
  readonly #startedMs: number;
  #isWriting = false;

  constructor(config: NodeConfig, incarnations: Incarnations, nowMs: number) {
    this.#ownMs = promiseMsOf(config);
    this.#incarnations = incarnations;
    this.#startedMs = nowMs;
  }

  /** For the other members; 0 while it is not durable. */
  get toldMs(): number {
    return this.#ownMs <= this.#incarnations.promiseMs ? this.#ownMs : 0;
  }

  /**
   * Persists the promise if it is not the one on the disk. A longer one of an earlier start must
   * have passed before. Resolves with whether there is a new promise to announce.
   */
  async tick(nowMs: number): Promise<boolean> {
    const writtenMs = this.#incarnations.promiseMs;
    const isDue =
      this.#ownMs > writtenMs || (this.#ownMs < writtenMs && nowMs - this.#startedMs > writtenMs);
    if (this.#isWriting || !isDue) {
      return false;
    }
    this.#isWriting = true;
    await this.#incarnations.promise(this.#ownMs);
    this.#isWriting = false;
    return this.#ownMs > writtenMs;
  }
}
