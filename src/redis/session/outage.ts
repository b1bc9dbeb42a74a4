// Sends clients away from a member that cannot serve them, since a majority may go on without it.
//
// Clients look for another server when their connection closes, and mostly not after an error. But
// they also repeat what was not answered then. So after a timeout, the commands behind it are
// refused, and the connection closes when all are answered (../incoming-requests.ts).
//
// Other connections are not refused: workers such as BullMQ's would spin on immediate errors.

import { type Clock, noMember, QuorateError, type Timer } from "../../base/index.ts";
import { errorReplyOf } from "../errors.ts";
import { ErrorReply } from "../reply.ts";
import type { WatchedMember } from "../tracking/isolation-watch.ts";

const lookMs = 500;
/** No request times out sooner. */
const patienceMs = 5_000;

const noLeader = errorReplyOf(new QuorateError("noLeader"));
const diskHangs = new ErrorReply("CLUSTERDOWN The disk of this member hangs");

export class Outage {
  readonly #member: WatchedMember;
  readonly #clock: Pick<Clock, "after">;
  /** Without time in which the member stood still. */
  #lastedMs = 0;
  #timer: Timer | undefined;

  constructor(member: WatchedMember, clock: Pick<Clock, "after">) {
    this.#member = member;
    this.#clock = clock;
  }

  /** To be called when a client has come. */
  start(): void {
    this.#timer ??= this.#clock.after(lookMs, this.#look);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Undefined unless there is one. */
  get refusal(): ErrorReply | undefined {
    return this.#lastedMs >= patienceMs ? this.#cause : undefined;
  }

  /** A command has failed after so long. Returns whether that shows an outage. */
  noteFailure(elapsedMs: number): boolean {
    const isShown = elapsedMs >= patienceMs && this.#cause !== undefined;
    if (isShown) {
      this.#lastedMs = patienceMs;
    }
    return isShown;
  }

  get #cause(): ErrorReply | undefined {
    const { standing, isStalled } = this.#member;
    if (isStalled) {
      return diskHangs;
    }
    return standing.leader === noMember ? noLeader : undefined;
  }

  readonly #look = (): void => {
    this.#timer = this.#clock.after(lookMs, this.#look);
    this.#lastedMs = this.#cause === undefined ? 0 : this.#lastedMs + lookMs;
  };
}
