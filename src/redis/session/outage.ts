// Sends clients away from a member that cannot serve them, since a majority may go on without it.
//
// Clients look for another server when their connection closes, and mostly not after an error. But
// they also repeat what was not answered then. So commands on data are refused first, and a
// connection is closed when it has had refusals for a while: nothing is executed twice.

import { type Clock, noMember, QuorateError, type Timer } from "../../base/index.ts";
import { errorReplyOf } from "../errors.ts";
import { ErrorReply } from "../reply.ts";
import type { WatchedMember } from "../tracking/isolation-watch.ts";
import type { Session } from "./session.ts";

const lookMs = 500;
/** Noticing the loss of a leader takes time too, so the first requests time out about then. */
const patienceMsMin = 5_000;
const electionsMax = 3;
/** Clients with nowhere else to go come back, and handshakes must not keep the member busy. */
const connectionAgeMsMin = 5_000;
const closedPerLookMax = 50;

const noLeader = errorReplyOf(new QuorateError("noLeader"));
const diskHangs = new ErrorReply("CLUSTERDOWN The disk of this member hangs");

export class Outage {
  readonly #member: WatchedMember;
  readonly #clock: Pick<Clock, "after">;
  readonly #looksMax: number;
  /** In a row, at which it could not serve. Time in which the member stood still does not count. */
  #looks = 0;
  /** With `#looks` at their first refusal. */
  readonly #refused = new Map<Session, number>();
  #timer: Timer | undefined;

  constructor(member: WatchedMember, clock: Pick<Clock, "after">, electionTimeoutMs: number) {
    this.#member = member;
    this.#clock = clock;
    this.#looksMax = Math.max(patienceMsMin, electionsMax * electionTimeoutMs) / lookMs;
  }

  /** To be called when a client has come. */
  start(): void {
    this.#timer ??= this.#clock.after(lookMs, this.#look);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  get isOn(): boolean {
    return this.#looks >= this.#looksMax && this.#lasts();
  }

  /** For a command that needs a leader. */
  refusalFor(session: Session): ErrorReply | undefined {
    if (!this.isOn) {
      return undefined;
    }
    if (!this.#refused.has(session)) {
      this.#refused.set(session, this.#looks);
    }
    return this.#member.isStalled ? diskHangs : noLeader;
  }

  /** Otherwise forgets the outage: who was refused may write again, and must not be closed then. */
  #lasts(): boolean {
    const { standing, isStalled } = this.#member;
    if (standing.leader === noMember || isStalled) {
      return true;
    }
    this.#looks = 0;
    this.#refused.clear();
    return false;
  }

  readonly #look = (): void => {
    this.#timer = this.#clock.after(lookMs, this.#look);
    if (this.#lasts()) {
      this.#closeRefused();
      this.#looks++;
    }
  };

  #closeRefused(): void {
    let left = closedPerLookMax;
    for (const [session, looks] of this.#refused) {
      if (session.link.isEnding) {
        this.#refused.delete(session);
      } else if (left > 0 && looks < this.#looks && mayClose(session)) {
        session.link.end();
        left--;
      }
    }
  }
}

/** A transaction would go on without its WATCH or MULTI, and a subscriber would miss messages. */
function mayClose({ transaction, watched, isSubscriber, sinceMs }: Session): boolean {
  const hasState = transaction !== undefined || !watched.isEmpty || isSubscriber;
  return !hasState && performance.now() - sinceMs >= connectionAgeMsMin;
}
