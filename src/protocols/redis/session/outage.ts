// Disconnects clients from a member that cannot serve them, since a majority may go on without it.
//
// Clients look for another server when their connection closes, and mostly not after an error. But
// they also repeat what was unanswered then. So after a timeout a connection is drained: its
// further commands are refused, and it closes when all are answered
// (../connection/incoming-requests.ts).
//
// Other connections are not refused: workers such as BullMQ's would spin on immediate errors.
// Subscribers and blocked clients have no timeout, so they are failed once the outage is long.

import { type Clock, QuorateError, type Timer } from "../../../base/index.ts";
import {
  outageOf,
  showsOutage,
  timeoutMsMin,
  type WatchedMember,
} from "../../../admission/index.ts";
import { errorReplyOf } from "../errors.ts";
import { ErrorReply } from "../resp/reply.ts";

const checkIntervalMs = 500;
/** Redis Cluster fails clients that wait for an element after as long (`cluster-node-timeout`). */
const longMs = 15_000;

const refusals = {
  noLeader: errorReplyOf(new QuorateError("noLeader")),
  diskStalled: new ErrorReply("CLUSTERDOWN The disk of this member hangs"),
};

export class Outage {
  readonly #member: WatchedMember;
  readonly #clock: Pick<Clock, "after">;
  readonly #onLong: (refusal: ErrorReply) => void;
  /** Process pauses do not count. */
  #lastedMs = 0;
  #timer: Timer | undefined;

  /** `onLong` is called once in each long outage. */
  constructor(
    member: WatchedMember,
    clock: Pick<Clock, "after">,
    onLong: (refusal: ErrorReply) => void,
  ) {
    this.#member = member;
    this.#clock = clock;
    this.#onLong = onLong;
  }

  /** Call it when a client connects. */
  start(): void {
    this.#timer ??= this.#clock.after(checkIntervalMs, this.#check);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The error for clients during an outage; otherwise undefined. */
  get refusal(): ErrorReply | undefined {
    return this.#lastedMs >= timeoutMsMin ? this.#cause : undefined;
  }

  /** A command has failed after so long. Returns whether that shows an outage. */
  noteFailure(elapsedMs: number): boolean {
    const isShown = showsOutage(this.#member, elapsedMs);
    if (isShown) {
      this.#lastedMs = Math.max(this.#lastedMs, timeoutMsMin);
    }
    return isShown;
  }

  get #cause(): ErrorReply | undefined {
    const outage = outageOf(this.#member);
    return outage && refusals[outage];
  }

  readonly #check = (): void => {
    this.#timer = this.#clock.after(checkIntervalMs, this.#check);
    const cause = this.#cause;
    this.#lastedMs = cause === undefined ? 0 : this.#lastedMs + checkIntervalMs;
    if (cause !== undefined && this.#lastedMs === longMs) {
      this.#onLong(cause);
    }
  };
}
