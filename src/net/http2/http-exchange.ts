// A request over HTTP/2 that is not gRPC. Its handler gets the whole body, and answers whole or in
// pieces.

import { grpcStatus } from "../../base/index.ts";
import { countedBytesMin } from "../listener/index.ts";
import { Call } from "./call.ts";
import type { BodyRule, HttpAnswer, HttpReply, HttpRequest, HttpSink } from "./contract.ts";
import { rpcErrorFrom } from "./grpc/handler-error.ts";
import { headerValue } from "./request-head.ts";

/** Of a body that is refused. curl 7 shows no answer that comes while it still sends. */
const skippedBytesMax = 64 * 1024 * 1024;
const noBody = new Uint8Array(0);
const tooLarge: HttpReply = { status: 413, headers: [], body: noBody };
const tooManyWait: HttpReply = { status: 503, headers: [], body: noBody };

export class HttpExchange extends Call {
  #body: Uint8Array[] = [];
  #bodyBytes = 0;
  /** By the handler: a large body, and what it has yet to write. */
  #heldBytes = 0;
  #onDrain: (() => void) | undefined;
  #rule: BodyRule | undefined;

  override get unreadBytes(): number {
    return this.partsBytes + this.#heldBytes;
  }

  open(): void {
    const { contentLength } = this.head;
    const { bodyRule } = this.owner;
    this.#rule = bodyRule && this.metadata(bodyRule.header) !== undefined ? bodyRule : undefined;
    if (!this.#isTooLarge) {
      this.owner.messageBegun(this, contentLength);
    } else if (contentLength > skippedBytesMax) {
      this.#refuseBody();
    } else {
      this.owner.consumed(this, contentLength);
    }
  }

  get #isTooLarge(): boolean {
    return this.head.contentLength > this.#bodyBytesMax;
  }

  get #bodyBytesMax(): number {
    return this.#rule?.bytesMax ?? this.owner.bodyBytesMax;
  }

  #refuseBody(): void {
    this.#answer(this.#rule?.refuse() ?? tooLarge);
  }

  /** Plain HTTP has no deadlines. */
  override watchUnanswered(): void {}

  protected input(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isTooLarge) {
      return;
    }
    if (this.#bodyBytes + end - start > this.#bodyBytesMax) {
      this.#refuseBody();
      return;
    }
    // A copy, so that one byte of body does not keep a whole chunk of the connection.
    this.#body.push(Uint8Array.prototype.slice.call(bytes, start, end));
    this.#bodyBytes += end - start;
    this.owner.assembling(end - start);
    if (this.head.contentLength < 0) {
      // The size of a body is limited, so its window may double with each round trip.
      this.owner.consumed(this, 2 * (end - start));
    }
  }

  protected dropInput(): void {
    this.#dropBody();
    this.#hold(-this.#heldBytes);
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.owner.buffered(bytes);
    // Else it would count only from the connection's next tick.
    this.owner.share.add(bytes);
  }

  #dropBody(): void {
    this.owner.assembling(-this.#bodyBytes);
    this.#body = [];
    this.#bodyBytes = 0;
  }

  protected inputEnded(): void {
    if (this.#isTooLarge) {
      this.#refuseBody();
      return;
    }
    const { answerHttp } = this.owner;
    if (answerHttp === undefined) {
      this.#answer({ status: 404, headers: [], body: noBody });
      return;
    }
    this.handlerPending = true;
    try {
      const result = answerHttp(this.#request());
      if (result instanceof Promise) {
        this.owner.handling(this, this.dataBytes, result);
        result.then((reply) => this.#settled(reply)).catch((error: unknown) => this.#failed(error));
      } else {
        this.#settled(result);
      }
    } catch (error) {
      this.#failed(error);
    }
    // Not as an unfinished request, for which a quiet watch would be closed.
    this.#hold(this.#bodyBytes > countedBytesMin ? this.#bodyBytes : 0);
    this.#dropBody();
    if (this.granted > 0) {
      this.owner.messageComplete(this);
    }
  }

  #request(): HttpRequest {
    const { head } = this;
    return {
      method: head.method,
      path: head.path,
      authority: head.authority,
      header: (name) => headerValue(head, name),
      body: Buffer.concat(this.#body),
      peer: this.peer,
      onClosed: (callback) => this.onCancel(callback),
    };
  }

  #settled(answer: HttpAnswer): void {
    if ("stream" in answer) {
      if (!this.ended) {
        answer.stream(this.#sink());
      }
    } else {
      this.#answer(answer);
    }
    this.handlerSettled();
  }

  override onQueueDrained(): void {
    this.#onDrain?.();
  }

  #sink(): HttpSink {
    const queued = (): number => this.partsBytes;
    const { sender } = this.owner;
    return {
      start: (status, headers) => {
        if (!this.ended) {
          sender.httpHead(this, status, headers, false);
        }
      },
      write: (text) => {
        if (this.ended) {
          return true;
        }
        const parts = typeof text === "string" ? [Buffer.from(text)] : text;
        return parts.map((part) => sender.httpBody(this, part, false)).at(-1) === true;
      },
      hasCapacity: () => !this.ended && this.owner.backpressure.hasCapacity(this, 0),
      hold: (bytes) => this.#hold(this.ended ? 0 : bytes),
      abort: () => {
        if (!this.ended) {
          this.owner.abort(this);
        }
      },
      end: () => {
        if (!this.ended) {
          this.finish(grpcStatus.ok);
          sender.httpBody(this, noBody, true);
        }
      },
      replyInstead: (reply) => this.#answer(reply),
      onDrain: (callback) => {
        this.#onDrain = callback;
      },
      get queuedBytes() {
        return queued();
      },
    };
  }

  #failed(error: unknown): void {
    rpcErrorFrom(error);
    this.#settled({ status: 500, headers: [], body: noBody });
  }

  #answer(asked: HttpReply): void {
    if (!this.ended) {
      const reply = this.owner.backpressure.refuses(this, asked.body) ? tooManyWait : asked;
      this.finish(grpcStatus.ok);
      const length = ["content-length", String(reply.body.length)] as const;
      // The answer to HEAD has the length of the body that GET would get, but no body.
      const body = this.head.method === "HEAD" ? noBody : reply.body;
      const { sender } = this.owner;
      sender.httpHead(this, reply.status, [...reply.headers, length], body.length === 0);
      if (body.length > 0) {
        sender.httpBody(this, body, true);
      }
    }
  }
}
