// What a client has sent: parses its requests, and decides what each of them means.

import {
  type Admission,
  largeRequestBytesMin,
  type LargeRequests,
  mediumRequestBytesMin,
  readAheadBytesMin,
} from "../port/index.ts";
import type { DataCommand } from "./data-access.ts";
import { ProtocolError, type Request, RequestParser } from "./protocol/request-parser.ts";
import { ErrorReply } from "./reply.ts";
import { dispatch, Queuing, Turn } from "./session/dispatch.ts";
import type { Session } from "./session/session.ts";

/** What counts for a transaction, or for a command of many arguments: their size is not told. */
const unknownSizeBytes = 8 * 1024 * 1024;
/** For the rest of a long pipeline to arrive. Cut short, it might be sent again as a whole. */
const pipelineGraceMs = 2_000;

export class IncomingRequests {
  readonly #parser = new RequestParser();
  readonly #session: Session;
  readonly #endConnection: () => void;
  readonly #onAdmitted: () => void;
  /** Of the large request or transaction that is being read or executed. */
  #admission: Admission | undefined;
  /** Otherwise that request is of medium size. */
  #isLarge = false;
  /** Decided before. */
  #early: DataCommand | Turn | undefined;
  #hasDropped = false;
  /** Of a client that is sent away. */
  #closesAtMs: number | undefined;

  /**
   * `endConnection` is called where the bytes are no requests or the client is sent away,
   * `onAdmitted` when a large request has its turn.
   */
  constructor(session: Session, endConnection: () => void, onAdmitted: () => void) {
    this.#onAdmitted = onAdmitted;
    this.#session = session;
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
    return this.#parser.heldBytes + (this.#session.transaction?.sizeBytes ?? 0);
  }

  /** A large request waits for its turn. */
  get isHeldBack(): boolean {
    return this.#admission?.isGranted === false;
  }

  /** A large request has its turn, which ends with the first call of `next` after it is whole. */
  get isAdmitted(): boolean {
    return this.#admission?.isGranted === true;
  }

  endAdmission(): void {
    if (this.#admission !== undefined) {
      this.#queue.release(this.#admission);
      this.#admission = undefined;
    }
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
    const early = this.#early;
    if (early !== undefined) {
      this.#early = undefined;
      return early;
    }
    if (session.isSentAway) {
      this.#planClose();
    }
    session.admitStranger();
    this.#parser.isTrusted = session.isLoggedIn;
    try {
      const request = this.#parse();
      if (request === undefined) {
        return this.#closesAtMs === undefined ? undefined : this.#closeAfter(this.#closesAtMs);
      }
      const { metrics, statistics } = session.member;
      const decided = dispatch(
        session,
        this.#hasDropped ? { ...request, lackedMemory: true } : request,
      );
      this.#hasDropped = false;
      statistics.commands++;
      if (decided.name !== undefined && !(decided instanceof Queuing)) {
        metrics.started(decided.name);
      }
      return decided;
    } catch (error) {
      if (!(error instanceof ProtocolError)) {
        throw error;
      }
      return this.#lastTurn(new ErrorReply(`ERR Protocol error: ${error.message}`));
    }
  }

  /** A subscriber stays until the outage is long, since it would miss messages. */
  #planClose(): void {
    const session = this.#session;
    const { clock, outage } = session.member;
    if (outage.refusal === undefined || session.isSubscriber) {
      session.isSentAway = false;
      this.#closesAtMs = undefined;
    } else {
      const wasAllRead = this.waitingBytes <= readAheadBytesMin;
      this.#closesAtMs ??= clock.monotonicMs() + (wasAllRead ? 0 : pipelineGraceMs);
    }
  }

  /** Not within a transaction, which would go on without its WATCH or MULTI. */
  #closeAfter(atMs: number): Turn | undefined {
    const { transaction, watched, member } = this.#session;
    const isOpen = transaction !== undefined || !watched.isEmpty || this.#parser.heldBytes > 0;
    return isOpen || member.clock.monotonicMs() < atMs ? undefined : this.#lastTurn();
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
    this.#admission = this.#queue.ask(sizeBytes, this.#onAdmitted);
    return this.#parse();
  }

  get #queue(): LargeRequests {
    const { member } = this.#session;
    return this.#isLarge ? member.largeRequests : member.mediumRequests;
  }

  /** What came before is still executed and answered. */
  #lastTurn(reply?: ErrorReply): Turn {
    return new Turn(undefined, () => {
      this.#endConnection();
      return reply;
    });
  }

  /** `next` returns it once more. */
  putBack(decided: DataCommand | Turn | undefined): void {
    this.#early = decided;
  }
}
