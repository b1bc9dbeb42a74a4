// The entry point for everything that this member puts into the log: its own proposals, those that
// followers forward, and what a leader appends by itself.

import { type CommandKind, type CommandResult, encodeCommand } from "../../state/apply/index.ts";
import {
  applyBacklogEntriesMax,
  type Caller,
  noMember,
  QuorateError,
  release03Level,
  system,
  type Term,
} from "../../base/index.ts";
import { commandSecondsOf, RevisionBump, setCommandSeconds } from "../../wire/index.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Environment } from "../environment.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";
import type { RequestDeadlines } from "../loop/request-deadlines.ts";
import type { ReadIndex } from "../reads/read-index.ts";
import { FormerLeadership } from "./former-leadership.ts";
import type { OnPart, PendingProposals } from "./pending-proposals.ts";
import { ProposalQueue } from "./proposal-queue.ts";

interface ProposerParts extends Pick<Environment, "config" | "clock" | "metrics" | "lifecycle"> {
  readonly driver: Pick<RaftDriver, "propose" | "status" | "isLeader" | "raft">;
  readonly machine: Pick<StateMachine, "state" | "applied" | "appliedTerm" | "backlogMs">;
  readonly deadlines: Pick<RequestDeadlines, "deadlineMs">;
  readonly proposals: PendingProposals;
}

type CommandsListener = (commands: readonly Uint8Array[]) => void;

export class Proposer {
  readonly queue: ProposalQueue;
  readonly #parts: ProposerParts;
  readonly #beforeCommands: CommandsListener;
  readonly #former: FormerLeadership;
  #bumpedTerm: Term | undefined;

  constructor(
    parts: ProposerParts,
    readIndex: Pick<ReadIndex, "linearize">,
    beforeCommands: CommandsListener,
  ) {
    const { config, clock, metrics, driver, machine, proposals } = parts;
    this.#parts = parts;
    this.#beforeCommands = beforeCommands;
    this.#former = new FormerLeadership(driver.status.term, config.electionTimeoutMs);
    const core = {
      propose: (data: Uint8Array) => {
        this.beforeCommands([data]);
        return driver.propose(data);
      },
      status: () => driver.status,
      unixSeconds: () => this.#unixSeconds,
      isBehind: () => driver.status.commit - machine.applied > applyBacklogEntriesMax,
      backlogMs: () => machine.backlogMs,
      linearize: () => readIndex.linearize(),
      onRepeated: (count: number) => metrics.agreements.proposalsRepeated.inc(count),
    };
    this.queue = new ProposalQueue(core, proposals, clock);
  }

  /** Resolves with the result of the command, once it is durable on a quorum and applied here. */
  propose(
    kind: CommandKind,
    encoded: Uint8Array,
    caller: Caller,
    onPart?: OnPart,
    deadlineMs: number = this.#parts.deadlines.deadlineMs(),
    sizeBytesMax?: number,
  ): Promise<CommandResult> {
    const { operationSizeBytesMax, requestSizeBytesMax } = this.#parts.config;
    const configured = kind === "operation" ? operationSizeBytesMax : requestSizeBytesMax;
    // Not an async function: that would be a second promise for each command.
    try {
      this.#parts.lifecycle.checkRunning();
      if (encoded.length > (sizeBytesMax ?? configured)) {
        throw new QuorateError("requestTooLarge");
      }
      return this.queue.propose(kind, encoded, caller, deadlineMs, onPart);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Appends a command of the leader itself, whose result nobody waits for. False if refused. */
  append(kind: CommandKind, encoded: Uint8Array): boolean {
    const { driver, proposals } = this.#parts;
    const envelope = {
      origin: proposals.origin,
      sequence: 0,
      unixSeconds: this.#unixSeconds,
      ...system,
    };
    return driver.propose(encodeCommand(kind, encoded, envelope)).kind !== "refused";
  }

  /** Must be called before commands go to Raft: a leader may have to append its own first. */
  beforeCommands(commands: readonly Uint8Array[]): void {
    this.proposeBump();
    this.#beforeCommands(commands);
    // What a former leader repeats is an entry of its log, whose bytes must not change.
    if (this.#parts.driver.isLeader) {
      const unixSeconds = commandSecondsOf(this.#parts.clock.wallMs());
      commands.forEach((command) => setCommandSeconds(command, unixSeconds));
    }
  }

  /** Members of release 0.2 would stop at a command that has a time. */
  get #unixSeconds(): number | undefined {
    const { clock, machine } = this.#parts;
    const isKnown = machine.state.features.value >= release03Level;
    return isKnown ? commandSecondsOf(clock.wallMs()) : undefined;
  }

  /**
   * Makes a pending revision bump the first command of a leader's term, so that no write gets a
   * revision from before it.
   */
  proposeBump(): void {
    const { pending } = this.#parts.machine.state.bumps;
    if (pending === undefined) {
      return;
    }
    const { role, term } = this.#parts.driver.raft.status();
    if (role === "leader" && term !== this.#bumpedTerm) {
      const wallClockMs = Math.floor(this.#parts.clock.wallMs());
      const bump = RevisionBump.encode({ ...pending, wallClockMs });
      this.#bumpedTerm = this.append("revisionBump", bump) ? term : undefined;
    }
  }

  /** Must be called after each Raft round. */
  observeTerm(term: Term): void {
    this.#former.follow(term, (this.queue.first ?? this.#parts.proposals.next) - 1);
  }

  /** Fails proposals that were lost with a former leader, or whose deadline is up to `dueMs`. */
  expire(nowMs: number, dueMs: number): void {
    const { driver, machine, proposals, metrics } = this.#parts;
    const overdue = driver.status.leader === noMember ? "timeoutLeaderFailure" : "timeout";
    const lost = this.#former.lostUpTo(machine.appliedTerm, nowMs);
    const failed = proposals.giveUp(lost, "timeoutLeaderFailure");
    metrics.proposalsFailed.inc(failed + this.queue.expire(dueMs, overdue));
  }

  stop(): void {
    this.queue.expire(Number.POSITIVE_INFINITY, "stopped");
  }
}
