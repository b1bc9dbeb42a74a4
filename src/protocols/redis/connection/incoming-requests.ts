// What a client has sent: parses its requests, and decides what each of them means.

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
import { Queuing, RateRefusal, Turn } from "./turn.ts";

/** What counts for a transaction, or for a command of many arguments: their size is not told. */
const unknownSizeBytes = 8 * 1024 * 1024;
/** For the rest of a long pipeline to arrive. Cut short, it might be sent again as a whole. */
const pipelineGraceMs = 2_000;

export class IncomingRequests {
  /** The connection is closed: nothing counts what it holds, so it may not wait. */
  isAbandoned = false;
  readonly #parser = new RequestParser();
  readonly #session: Session;
  readonly #context: Context;
  readonly #throttle: RequestThrottle;
  readonly #endConnection: () => void;
  /** Whether the last reservation was for a large request; otherwise it is of medium size. */
  #isLarge = false;
  /** During its last commands, so what follows them may not have been read. */
  #wasThrottled = false;
  /** Waits for the limit on the rate, since a refusal would lose it unnoticed. */
  #delayed: Request | undefined;
  #hasDropped = false;
  /** Of a client that is sent away. */
  #closesAtMs: number | undefined;

  /**
   * `endConnection` is called where the bytes are no requests or the client is sent away,
   * `onAdmitted` when a large request, or a client that writes much, has its turn.
   */
  constructor(
    session: Session,
    context: Context,
    flow: PipelineFlowControl,
    endConnection: () => void,
    onAdmitted: () => void,
  ) {
    this.#session = session;
    this.#context = context;
    this.#throttle = new RequestThrottle(flow, onAdmitted);
    this.#endConnection = endConnection;
  }

  feed(chunk: Buffer): void {
    this.#parser.feed(chunk);
  }

  /** Bytes that have not been looked at. */
  get waitingBytes(): number {
    return this.#parser.waitingBytes;
  }

  /** The same with those of a request or transaction that is not whole. */
  get heldBytes(): number {
    const delayedBytes = this.#delayed === undefined ? 0 : totalLength(this.#delayed.args);
    return this.#parser.heldBytes + delayedBytes + (this.#session.transaction?.sizeBytes ?? 0);
  }

  /** A large request waits for its turn. */
  get isHeldBack(): boolean {
    return this.#throttle.isQueued;
  }

  /** A large request has its turn, which ends with the first call of `next` after it is whole. */
  get isAdmitted(): boolean {
    return this.#throttle.isGranted;
  }

  /** The client writes much, and waits for its turn to send more. */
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

  endAdmission(): void {
    this.#throttle.release();
  }

  get unfinishedBytes(): number {
    return this.#parser.unfinishedBytes;
  }

  /** Forgets the bytes of a request that is not whole; it is refused when it is. */
  dropRequest(): void {
    this.#parser.dropRequest();
    this.#hasDropped = true;
  }

  /** What is to be done next; undefined when more bytes must come first. */
  next(): DataCommand | Turn | undefined {
    const session = this.#session;
    if (session.access.isDenied) {
      return this.#lastTurn(new ErrorReply(`DENIED ${protectedModeText}`));
    }
    if (session.isSentAway) {
      this.#planClose();
    }
    session.access.admitStranger();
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
      return this.#lastTurn(new ErrorReply(`ERR Protocol error: ${error.message}`));
    }
  }

  #delay(request: Request): Turn {
    this.#delayed = request;
    this.endAdmission();
    return new Turn(undefined, () => this.#session.access.rateRetry());
  }

  /** A subscriber stays until the outage is long, since it would miss messages. */
  #planClose(): void {
    const session = this.#session;
    const { clock, outage } = this.#context;
    if (outage.refusal === undefined || session.isSubscriber) {
      session.isSentAway = false;
      this.#closesAtMs = undefined;
    } else {
      const wasAllRead = this.waitingBytes <= readAheadBytesMin && !this.#wasThrottled;
      this.#closesAtMs ??= clock.monotonicMs() + (wasAllRead ? 0 : pipelineGraceMs);
    }
  }

  /** Not within a transaction, which would go on without its WATCH or MULTI. */
  #closeAfter(atMs: number): Turn | undefined {
    const { transaction, watched } = this.#session;
    const isOpen = transaction !== undefined || !watched.isEmpty || this.#parser.heldBytes > 0;
    return isOpen || this.#context.clock.monotonicMs() < atMs ? undefined : this.#lastTurn();
  }

  #parse(): Request | undefined {
    const parser = this.#parser;
    const { transaction } = this.#session;
    if (this.isAdmitted && parser.isBetweenRequests && transaction === undefined) {
      this.endAdmission();
    }
    const { isAdmitted } = this;
    const queuedBytes = transaction?.sizeBytes ?? 0;
    parser.roomBytes =
      isAdmitted && this.#isLarge ? Number.POSITIVE_INFINITY : largeRequestBytesMin - queuedBytes;
    parser.arrivingRoomBytes = isAdmitted
      ? Number.POSITIVE_INFINITY
      : mediumRequestBytesMin - queuedBytes;
    const request = parser.next();
    const length = request === undefined ? parser.awaitedLength : undefined;
    if (length === undefined || this.isHeldBack) {
      return request;
    }
    // A request of medium size may turn out to be large.
    this.endAdmission();
    this.#isLarge = parser.exceedsRoom;
    const [valueBytesMin, assumedBytes] = this.#isLarge
      ? [largeRequestBytesMin / 2, unknownSizeBytes]
      : [mediumRequestBytesMin, largeRequestBytesMin];
    const isOneValue = transaction === undefined && length > valueBytesMin;
    const sizeBytes = isOneValue ? length : Math.max(length, assumedBytes);
    this.#throttle.reserve(this.#isLarge ? "largeRequests" : "mediumRequests", sizeBytes);
    return this.#parse();
  }

  /** What came before is still executed and answered. */
  #lastTurn(reply?: ErrorReply): Turn {
    return new Turn(undefined, () => {
      this.#endConnection();
      return reply;
    });
  }
}
