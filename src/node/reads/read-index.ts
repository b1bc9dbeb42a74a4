// Runs Raft's ReadIndex rounds for the reads that wait in pending-reads.ts.

import { type LogIndex, noMember } from "../../base/index.ts";
import type { ReadReady } from "../../raft/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import type { RequestDeadlines } from "../loop/request-deadlines.ts";
import { PendingReads } from "./pending-reads.ts";

/** A round without an answer is repeated after this. */
const retryMs = 500;

interface ReadIndexParts extends Pick<Environment, "clock" | "rng" | "metrics"> {
  readonly driver: Pick<RaftDriver, "schedule" | "readIndex" | "status">;
  readonly machine: Pick<StateMachine, "applied">;
  readonly deadlines: Pick<RequestDeadlines, "deadlineMs">;
}

export class ReadIndex {
  readonly #parts: ReadIndexParts;
  readonly #pending: PendingReads;

  constructor(parts: ReadIndexParts) {
    this.#parts = parts;
    this.#pending = new PendingReads(1 + parts.rng.below(0x1000_0000) * 0x1_0000);
  }

  /**
   * Resolves when the state applied here includes everything acknowledged before this call; rejects
   * at `deadlineMs`.
   */
  linearize(deadlineMs: number = this.#parts.deadlines.deadlineMs()): Promise<void> {
    const done = this.#pending.wait(deadlineMs);
    this.#parts.driver.schedule();
    return done;
  }

  /** Begins a round if any read needs one. */
  request(): void {
    if (this.#pending.isQuestionDue) {
      this.#parts.driver.readIndex(this.#pending.ask(this.#parts.clock.monotonicMs()));
    }
  }

  confirmed(reads: readonly ReadReady[]): void {
    for (const { context, index } of reads) {
      this.#pending.confirmed(context, index, this.#parts.machine.applied);
    }
  }

  dropped(contexts: readonly number[]): void {
    for (const context of contexts) {
      this.#pending.dropped(context);
    }
  }

  applied(index: LogIndex): void {
    this.#pending.applied(index);
  }

  retryStale(nowMs: number): void {
    this.#parts.metrics.slowReadIndexes.inc(this.#pending.retryStale(nowMs, retryMs) ? 1 : 0);
  }

  /** Fails the reads whose deadline is up to `dueMs`. */
  expire(dueMs: number): void {
    const { driver, metrics } = this.#parts;
    const code = driver.status.leader === noMember ? "noLeader" : "timeout";
    metrics.readIndexesFailed.inc(this.#pending.expire(dueMs, code));
  }

  stop(): void {
    this.#pending.failAll("stopped");
  }
}
