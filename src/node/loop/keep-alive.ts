// Keeps the leadership in place while a member is busy, or a large command is sent.
//
// A busy member sends and answers no heartbeats. Its busy signals (peer/busy-signals.ts) stand for
// them. A command of the log also calls `onWork` periodically, from where a leader tells what is
// committed, so that the followers apply the command at the same time, and not after it. Members
// below feature level 32 have only that.
//
// On a slow link heartbeats and their answers wait behind a large message. Its bytes stand for them
// as they arrive.

import type { Clock, LogIndex, MemberId } from "../../base/index.ts";
import { noMember } from "../../base/index.ts";
import type { Message, RaftStatus } from "../../raft/index.ts";

export type KeptStatus = Pick<
  RaftStatus,
  "self" | "role" | "term" | "leader" | "commit" | "progress"
>;

export interface KeptMember {
  status(): KeptStatus;
  /** Without waiting for the end of the event loop's tick. */
  sendAtOnce(messages: readonly Message[]): void;
  /** Steps Raft as if the message had arrived. */
  step(message: Message): void;
}

export class KeepAlive {
  readonly #member: KeptMember;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #silenceMsMax: number;
  #spokeMs: number;
  /** Whose bytes have stood for a message since the last tick. */
  readonly #heard = new Set<MemberId>();

  constructor(member: KeptMember, clock: Pick<Clock, "monotonicMs">, heartbeatIntervalMs: number) {
    this.#member = member;
    this.#clock = clock;
    this.#silenceMsMax = 1.5 * heartbeatIntervalMs;
    this.#spokeMs = clock.monotonicMs();
  }

  /** The loop is running. */
  tick(): void {
    this.#spokeMs = this.#clock.monotonicMs();
    this.#heard.clear();
  }

  /** A busy signal has come, or a further part of a large message. */
  onSignOfLife(from: MemberId): void {
    if (!this.#heard.has(from)) {
      this.#heard.add(from);
      const sign = signOfLifeFrom(from, this.#member.status());
      if (sign !== undefined) {
        this.#member.step(sign);
      }
    }
  }

  readonly onWork = (): void => {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#spokeMs >= this.#silenceMsMax) {
      this.#spokeMs = nowMs;
      this.#member.sendAtOnce(signsOfLife(this.#member.status()));
    }
  };
}

/** The members that would miss the heartbeats of this member, or its answers to them. */
export function listenersOf(status: KeptStatus): MemberId[] {
  return signsOfLife(status).map(({ to }) => to);
}

/** They name no round of reads, so they confirm no read and extend no lease. */
export function signsOfLife(status: KeptStatus): Message[] {
  const { self: from, role, term, leader } = status;
  if (role === "leader") {
    return [...status.progress].map(([to, { match }]) => {
      // A member may hold a conflicting entry beyond its match: it must not commit that.
      const commit = Math.min(match, status.commit) as LogIndex;
      return { kind: "heartbeatRequest", from, to, term, commit, readRound: 0 };
    });
  }
  return leader === noMember
    ? []
    : [{ kind: "heartbeatResponse", from, to: leader, term, readRound: 0 }];
}

/** It tells no more than any earlier heartbeat of this term has, or answer to one. */
export function signOfLifeFrom(from: MemberId, status: KeptStatus): Message | undefined {
  const { self: to, role, term, leader } = status;
  if (role === "leader") {
    return { kind: "heartbeatResponse", from, to, term, readRound: 0 };
  }
  return from === leader
    ? { kind: "heartbeatRequest", from, to, term, commit: 0 as LogIndex, readRound: 0 }
    : undefined;
}
