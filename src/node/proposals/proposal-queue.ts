// Submits this member's commands to Raft, queues them while that is not possible, and retries those
// that were lost.
//
// While there is no leader, or leadership is being transferred, they wait here, at most until their
// deadline. What a leader was given may be lost with it, or on the way to it. A command
// therefore names the last term in which it is valid, and is proposed again
//
// - for the present term, once an entry of a later term than its own was applied here: the log has
//   executed it by then, or never will;
// - unchanged, when it has had no answer for a while: a leader takes each number of a member once
//   (forwarded-numbers.ts).
//
// After a received snapshot was installed nobody knows whether it includes a command. Those who
// wait are told then that the outcome is unknown.
//
// While too much is not committed or not applied, etcd's commands are refused, as by etcd.
// They wait if only the bytes are too many, and entries are applied within some seconds.
// What clients of Redis and Memcached need waits here instead: they do not try again after an
// error, and their connections bring nothing further until they have their answers. A flood of
// their operations waits before it gets numbers, so other commands pass it (operation-window.ts).

import { encodeCommand } from "../../state/apply/index.ts";
import { must, QuorateError } from "../../base/index.ts";
import type { Caller, Clock, ErrorCode, Term } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import { withLastTerm } from "../../wire/index.ts";
import type { CommandKind, CommandResult } from "../handle.ts";
import { OperationWindow } from "./operation-window.ts";
import type { OnPart, PendingProposals, Waiter } from "./pending-proposals.ts";
import type { RaftDriver } from "../loop/raft-driver.ts";

const parkedMax = 10_000;
/** Behind such a backlog a command is likely to be answered before its request times out. */
const shortBacklogMsMax = 3_000;
/** What may wait behind it. */
const backlogParkedBytesMax = 32 * 1024 * 1024;

/**
 * A larger entry would not fit into a message between members, and nothing behind it would ever be
 * committed.
 * @limit all: Size of a request in a cluster, whatever `--max-request-bytes` says. It is refused.
 */
export const replicatedBytesMax: number = 63 * 1024 * 1024;

export interface ProposerCore {
  propose: RaftDriver["propose"];
  status(): Pick<RaftStatus, "term" | "role" | "conf">;
  /** For the envelope of a command. */
  unixSeconds(): number | undefined;
  /** Too many entries are committed and not applied. */
  isBehind(): boolean;
  /** For how long the oldest committed entry has waited to be applied. */
  backlogMs(): number;
  /** As that of `ReadIndex`. */
  linearize(): Promise<void>;
  /** This many commands are proposed again. */
  onRepeated(count: number): void;
}

export class ProposalQueue {
  readonly #core: ProposerCore;
  readonly #proposals: PendingProposals;
  readonly #window: OperationWindow;
  /** In the order of their numbers. None of them is in the log, or can get there. */
  #parked: Waiter[] = [];
  #parkedBytes = 0;
  #appliedTerm = 0;
  #catchingUp: Promise<void> | undefined;

  constructor(core: ProposerCore, proposals: PendingProposals, clock: Pick<Clock, "monotonicMs">) {
    this.#core = core;
    this.#proposals = proposals;
    this.#window = new OperationWindow(() => core.backlogMs(), clock);
  }

  /** Commands that have no answer yet. */
  get pending(): number {
    return this.#proposals.pending + this.#window.waitingCount;
  }

  /** The first that is parked; all after it are, too. */
  get first(): number | undefined {
    return this.#parked[0]?.sequence;
  }

  /** Gives a command to the core now, or as soon as there is a leader to take it. */
  propose(
    kind: CommandKind,
    encoded: Uint8Array,
    caller: Caller,
    deadlineMs: number,
    onPart?: OnPart,
  ): Promise<CommandResult> {
    if (encoded.length > replicatedBytesMax && this.#hasPeers) {
      throw new QuorateError("requestTooLarge");
    }
    // The window expects deadlines in the order of its queue.
    return kind === "operation" && Number.isFinite(deadlineMs)
      ? this.#window.run(encoded.length, deadlineMs, (laterMs) =>
          this.#submit(kind, encoded, caller, laterMs, onPart),
        )
      : this.#submit(kind, encoded, caller, deadlineMs, onPart);
  }

  /** Other commands overtake them meanwhile. */
  pauseOperations(until: Promise<void>): void {
    this.#window.pause(until);
  }

  /** The same after a long command. They begin slowly then, since the next ones may be as long. */
  restartOperations(at: Promise<void>): void {
    this.#window.restart(at);
  }

  /**
   * Pauses operations until this member is current again. The others would execute them while their
   * clients here get timeouts, and each pop would lose an element.
   */
  pauseUntilCurrent(): Promise<void> {
    if (this.#catchingUp === undefined) {
      this.#catchingUp = this.#catchUp();
      this.#window.pause(this.#catchingUp);
    }
    return this.#catchingUp;
  }

  /** While operations are paused for that. */
  get catchingUp(): Promise<void> | undefined {
    return this.#catchingUp;
  }

  async #catchUp(): Promise<void> {
    for (let isOver = false; !isOver;) {
      isOver = await this.#core.linearize().then(
        () => true,
        ({ code }: QuorateError) => code === "stopped",
      );
    }
    this.#catchingUp = undefined;
  }

  /** Gives up on all commands that are overdue. Returns how many. */
  expire(nowMs: number, code: ErrorCode): number {
    const queued = this.#window.expire(nowMs, code);
    const proposed = this.#proposals.expire(nowMs, code);
    if (proposed > 0 && this.#core.status().role !== "leader") {
      void this.pauseUntilCurrent();
    }
    return queued + proposed;
  }

  /** Gives a command its sequence number. Commands go to the core in the order of these. */
  #submit(
    kind: CommandKind,
    encoded: Uint8Array,
    { user, authRevision }: Caller,
    deadlineMs: number,
    onPart: OnPart | undefined,
  ): Promise<CommandResult> {
    const waitsInOverload =
      kind === "operation" ||
      kind === "dataSettings" ||
      kind === "trashChange" ||
      kind === "featureLevel";
    // One is in progress at a time. Refused, it would keep locks held until the overload ends.
    const isExempt = kind === "leaseExpiry";
    if (!waitsInOverload && !isExempt && this.#core.isBehind()) {
      throw new QuorateError("tooManyRequests");
    }
    const { origin } = this.#proposals;
    const sequence = this.#proposals.nextSequence();
    const lastTerm = this.#core.status().term;
    const unixSeconds = this.#core.unixSeconds();
    const envelope = { origin, sequence, user, authRevision, lastTerm, unixSeconds };
    const command = encodeCommand(kind, encoded, envelope);
    const answer = this.#proposals.wait(sequence, deadlineMs, command, lastTerm, onPart);
    const waiter = must(this.#proposals.waiterOf(sequence), "it waits for its answer");
    waiter.waitsInOverload = waitsInOverload;
    this.#propose(waiter);
    return answer;
  }

  get #hasPeers(): boolean {
    const { voters, learners } = this.#core.status().conf;
    return voters.length + learners.length > 1;
  }

  #propose(waiter: Waiter): void {
    // Behind others that wait, so that one client's requests keep their order.
    if (this.#parked.length > 0 || !this.#offer(waiter)) {
      const isTooMuch =
        !waiter.waitsInOverload &&
        this.#parkedBytes >= backlogParkedBytesMax &&
        this.#isBacklogShort;
      if ((isTooMuch || this.#parked.length >= parkedMax) && Number.isFinite(waiter.deadlineMs)) {
        this.#proposals.fail(waiter.sequence, "tooManyRequests");
      } else {
        this.#parked.push(waiter);
        this.#parkedBytes += waiter.command.length;
      }
    }
  }

  #setParked(waiters: Waiter[]): void {
    this.#parked = waiters;
    this.#parkedBytes = waiters.reduce((sum, { command }) => sum + command.length, 0);
  }

  /** Tries again what is parked, in order. */
  retry(): void {
    let done = 0;
    for (const waiter of this.#parked) {
      if (this.#isWaiting(waiter) && !this.#offer(waiter)) {
        break;
      }
      done++;
    }
    if (done > 0) {
      this.#setParked(this.#parked.slice(done));
    }
  }

  #isWaiting(waiter: Waiter): boolean {
    return this.#proposals.waiterOf(waiter.sequence) === waiter;
  }

  /** An entry of `term` was applied here. */
  applied(term: Term): void {
    if (term !== this.#appliedTerm) {
      this.#appliedTerm = term;
      this.#proposeLost();
    }
    this.retry();
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    // Without a leader nothing is tried again, and proposals that have timed out would fill the
    // queue.
    this.#setParked(this.#parked.filter((each) => this.#isWaiting(each)));
    this.#proposeLost();
    const { role, term } = this.#core.status();
    if (role === "leader") {
      return;
    }
    const offered = this.#offered().filter(({ lastTerm }) => lastTerm === term);
    const overdue = this.#proposals.takeOverdue(offered, nowMs);
    for (const { command } of overdue) {
      // It may be in the log all the same: it must not wait here for a leader of a later term.
      this.#core.propose(command);
    }
    this.#core.onRepeated(overdue.length);
  }

  /** A received snapshot may include what was offered. */
  stateReplaced(): void {
    for (const waiter of this.#offered()) {
      waiter.lastTerm = 0;
      if (!Number.isFinite(waiter.deadlineMs)) {
        this.#proposals.fail(waiter.sequence, "timeout");
      }
    }
  }

  /** Retries the proposals whose last valid term has passed. */
  #proposeLost(): void {
    const lost = this.#offered().filter(({ lastTerm }) => lastTerm < this.#appliedTerm);
    if (lost.length > 0) {
      this.#core.onRepeated(lost.length);
      this.#setParked([...lost, ...this.#parked].sort((a, b) => a.sequence - b.sequence));
      this.retry();
    }
  }

  /** What may be proposed again and is not parked. */
  #offered(): Waiter[] {
    const parked = new Set(this.#parked);
    return this.#proposals.waiting().filter((each) => each.lastTerm > 0 && !parked.has(each));
  }

  /** Large values reach the bound on bytes within a checkpoint or two, where etcd refuses none. */
  get #isBacklogShort(): boolean {
    const backlogMs = this.#core.backlogMs();
    return backlogMs > 0 && backlogMs < shortBacklogMsMax;
  }

  /** False if it must stay in the queue. */
  #offer(waiter: Waiter): boolean {
    if (waiter.waitsInOverload && this.#core.isBehind()) {
      return false;
    }
    const lastTerm = this.#core.status().term;
    if (lastTerm !== waiter.lastTerm) {
      waiter.command = withLastTerm(waiter.command, lastTerm);
      waiter.lastTerm = lastTerm;
    }
    const outcome = this.#core.propose(waiter.command);
    if (outcome.kind !== "refused") {
      return true;
    }
    switch (outcome.reason) {
      case "noLeader":
      case "transferring":
        return false;
      case "backlog":
        if (waiter.waitsInOverload || this.#isBacklogShort) {
          return false;
        }
        this.#proposals.fail(waiter.sequence, "tooManyRequests");
        return true;
      default:
        this.#proposals.fail(waiter.sequence, "stopped");
        return true;
    }
  }
}
