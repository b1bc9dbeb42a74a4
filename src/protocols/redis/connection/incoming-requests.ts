// The input side of a connection: parses requests under flow control, and dispatches them.

import { protectedModeText } from "../../../admission/index.ts";
import { totalLength } from "../../../base/index.ts";
import {
  largeRequestBytesMin,
  mediumRequestBytesMin,
  type PipelineFlowControl,
  readAheadBytesMin,
  RequestThrottle,
} from "../../../net/listener/index.ts";
import type { Context } from "../admin/command.ts";
import { changesData } from "../executor/command-kinds.ts";
import type { DataCommand } from "../executor/contract.ts";
import { ErrorReply } from "../resp/reply.ts";
import { ProtocolError, type Request, RequestParser } from "../resp/request-parser.ts";
import { dispatch } from "./dispatch.ts";
import type { Session } from "../session/session.ts";
import { Queuing, RateRefusal, Action } from "./action.ts";

/** The assumed size of a transaction, or of a command of many arguments. */
const unknownSizeBytes = 8 * 1024 * 1024;
/** For the rest of a long pipeline to arrive. Cut short, it might be sent again as a whole. */
const pipelineGraceMs = 2_000;

export class IncomingRequests {
  /** The connection is closed: no budget counts its memory, so it must not wait. */
  isAbandoned = false;
  readonly #parser = new RequestParser();
  readonly #session: Session;
  readonly #context: Context;
  readonly #throttle: RequestThrottle;
  readonly #endConnection: () => void;
  /** Whether the last reservation was for a large request; otherwise it is of medium size. */
  #isLarge = false;
  /** It was throttled lately, so the rest of its pipeline may not have been read. */
  #wasThrottled = false;
  /** Waits for the limit on the rate, since a refusal would lose it unnoticed. */
  #delayed: Request | undefined;
  #hasDropped = false;
  /** Set while the connection is draining. */
  #closesAtMs: number | undefined;

  /**
   * `endConnection` is called after a protocol error and when draining ends, `onResume` when flow
   * control lets a large request or a bulk writer go on.
   */
  constructor(
    session: Session,
    context: Context,
    flow: PipelineFlowControl,
    endConnection: () => void,
    onResume: () => void,
  ) {
    this.#session = session;
    this.#context = context;
    this.#throttle = new RequestThrottle(flow, onResume);
    this.#endConnection = endConnection;
  }

  feed(chunk: Buffer): void {
    this.#parser.feed(chunk);
  }

  /** Bytes that have not been parsed. */
  get waitingBytes(): number {
    return this.#parser.waitingBytes;
  }

  /** The same, plus those of an incomplete request or transaction. */
  get heldBytes(): number {
    const delayedBytes = this.#delayed === undefined ? 0 : totalLength(this.#delayed.args);
    return this.#parser.heldBytes + delayedBytes + (this.#session.transaction?.sizeBytes ?? 0);
  }

  /** A large request is queued for memory. */
  get isQueued(): boolean {
    return this.#throttle.isQueued;
  }

  /** Memory is reserved for a large request, until the first `next` after it is complete. */
  get hasReservation(): boolean {
    return this.#throttle.isGranted;
  }

  /** The client writes in bulk, and must wait before it sends more. */
  get isThrottled(): boolean {
    return this.#throttle.isThrottled;
  }

  /** For commands that are being executed. */
  countWrites(commands: readonly DataCommand[], replies: unknown): void {
    if (replies instanceof Promise && commands.some(changesData)) {
      const sizeBytes = commands.reduce((sum, { args }) => sum + totalLength(args), 0);
      this.#throttle.countWrites(sizeBytes, replies);
    }
    this.#wasThrottled = this.isThrottled;
  }

  releaseReservation(): void {
    this.#throttle.release();
  }

  get unfinishedBytes(): number {
    return this.#parser.unfinishedBytes;
  }

  /** Discards the bytes of an incomplete request, which is refused once it is complete. */
  dropRequest(): void {
    this.#parser.dropRequest();
    this.#hasDropped = true;
  }

  /** The next command or action; undefined until more bytes arrive. */
  next(): DataCommand | Action | undefined {
    const session = this.#session;
    if (session.access.isDenied) {
      return this.#finalAction(new ErrorReply(`DENIED ${protectedModeText}`));
    }
    if (session.isDraining) {
      this.#planClose();
    }
    session.access.logInAsDefault();
    this.#parser.isTrusted = session.access.isLoggedIn;
    try {
      const request = this.#delayed ?? this.#parse();
      this.#delayed = undefined;
      if (request === undefined) {
        return this.#closesAtMs === undefined ? undefined : this.#closeAfter(this.#closesAtMs);
      }
      const { recorder, statistics } = this.#context;
      const decided = dispatch(
        session,
        this.#hasDropped ? { ...request, lackedMemory: true } : request,
        this.#context,
      );
      this.#hasDropped = false;
      if (session.replyMode !== "on" && decided instanceof RateRefusal && !this.isAbandoned) {
        return this.#delay(request);
      }
      statistics.commands++;
      if (decided.name !== undefined && !(decided instanceof Queuing)) {
        recorder.started(decided.name);
      }
      return decided;
    } catch (error) {
      if (!(error instanceof ProtocolError)) {
        throw error;
      }
      return this.#finalAction(new ErrorReply(`ERR Protocol error: ${error.message}`));
    }
  }

  #delay(request: Request): Action {
    this.#delayed = request;
    this.releaseReservation();
    return new Action(undefined, () => this.#session.access.rateRetry());
  }

  /** A subscriber stays until the outage is long, since it would miss messages. */
  #planClose(): void {
    const session = this.#session;
    const { clock, outage } = this.#context;
    if (outage.refusal === undefined || session.isSubscriber) {
      session.isDraining = false;
      this.#closesAtMs = undefined;
    } else {
      const wasAllRead = this.waitingBytes <= readAheadBytesMin && !this.#wasThrottled;
      this.#closesAtMs ??= clock.monotonicMs() + (wasAllRead ? 0 : pipelineGraceMs);
    }
  }

  /** Not within a transaction, which would go on without its WATCH or MULTI. */
  #closeAfter(atMs: number): Action | undefined {
    const { transaction, watched } = this.#session;
    const isOpen = transaction !== undefined || !watched.isEmpty || this.#parser.heldBytes > 0;
    return isOpen || this.#context.clock.monotonicMs() < atMs ? undefined : this.#finalAction();
  }

  #parse(): Request | undefined {
    const parser = this.#parser;
    const { transaction } = this.#session;
    if (this.hasReservation && parser.isBetweenRequests && transaction === undefined) {
      this.releaseReservation();
    }
    const { hasReservation } = this;
    const queuedBytes = transaction?.sizeBytes ?? 0;
    parser.capacityBytes =
      hasReservation && this.#isLarge
        ? Number.POSITIVE_INFINITY
        : largeRequestBytesMin - queuedBytes;
    parser.arrivalCapacityBytes = hasReservation
      ? Number.POSITIVE_INFINITY
      : mediumRequestBytesMin - queuedBytes;
    const request = parser.next();
    const length = request === undefined ? parser.awaitedLength : undefined;
    if (length === undefined || this.isQueued) {
      return request;
    }
    // A request of medium size may turn out to be large.
    this.releaseReservation();
    this.#isLarge = parser.exceedsCapacity;
    const [valueBytesMin, assumedBytes] = this.#isLarge
      ? [largeRequestBytesMin / 2, unknownSizeBytes]
      : [mediumRequestBytesMin, largeRequestBytesMin];
    const isOneValue = transaction === undefined && length > valueBytesMin;
    const sizeBytes = isOneValue ? length : Math.max(length, assumedBytes);
    this.#throttle.reserve(this.#isLarge ? "largeRequests" : "mediumRequests", sizeBytes);
    return this.#parse();
  }

  /** What came before is still executed and answered. */
  #finalAction(reply?: ErrorReply): Action {
    return new Action(undefined, () => {
      this.#endConnection();
      return reply;
    });
  }
}
