// What a client has sent: parses its requests, and decides what each of them means.

import type { DataCommand } from "./data-access.ts";
import { ProtocolError, RequestParser } from "./protocol/request-parser.ts";
import { ErrorReply } from "./reply.ts";
import { dispatch, Queuing, Turn } from "./session/dispatch.ts";
import type { Session } from "./session/session.ts";

export class IncomingRequests {
  readonly #parser = new RequestParser();
  readonly #session: Session;
  readonly #endConnection: () => void;
  /** Decided before. */
  #early: DataCommand | Turn | undefined;

  /** `endConnection` is called where the bytes are no requests. */
  constructor(session: Session, endConnection: () => void) {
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

  /** The same with those of a request that is not whole. */
  get heldBytes(): number {
    return this.#parser.heldBytes;
  }

  get unfinishedBytes(): number {
    return this.#parser.unfinishedBytes;
  }

  /** Forgets the bytes of a request that is not whole; it is refused when it is. */
  dropRequest(): void {
    this.#parser.dropRequest();
  }

  /** What is to be done next; undefined when more bytes must come first. */
  next(): DataCommand | Turn | undefined {
    const session = this.#session;
    const early = this.#early;
    if (early !== undefined) {
      this.#early = undefined;
      return early;
    }
    this.#parser.isTrusted = session.isLoggedIn;
    try {
      const request = this.#parser.next();
      if (request === undefined) {
        return undefined;
      }
      const { metrics, statistics } = session.member;
      const decided = dispatch(session, request);
      statistics.commands++;
      if (decided.name !== undefined && !(decided instanceof Queuing)) {
        metrics.started(decided.name);
      }
      return decided;
    } catch (error) {
      if (!(error instanceof ProtocolError)) {
        throw error;
      }
      return this.#refuse(error);
    }
  }

  /** What came before is still executed and answered. */
  #refuse({ message }: ProtocolError): Turn {
    return new Turn(undefined, () => {
      this.#endConnection();
      return new ErrorReply(`ERR Protocol error: ${message}`);
    });
  }

  /** `next` returns it once more. */
  putBack(decided: DataCommand | Turn | undefined): void {
    this.#early = decided;
  }
}
