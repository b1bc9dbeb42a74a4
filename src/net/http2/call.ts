// One request and its answer: the part that unary calls, streaming calls and plain HTTP exchanges
// share.
//
// A call ends once: its handler ends it, or it is cancelled because the client went away or the
// deadline passed. `ended` is set by whichever comes first. After that no input reaches the
// handler and no answer is sent. A handler that still runs after its call was cancelled counts as
// a running call until it is done, so that a client cannot pile up work by resetting streams and
// asking again.

import { type GrpcStatus, grpcStatus } from "../../base/index.ts";
import type { BufferedShare, LargeReplies } from "../listener/index.ts";
import type { Backpressure } from "./backpressure.ts";
import {
  type BodyRule,
  type CallContext,
  type HttpAnswer,
  type HttpRequest,
  type PeerInfo,
  RpcError,
  unreadRepliesText,
} from "./contract.ts";
import { rpcErrorFrom } from "./grpc/handler-error.ts";
import type { ReceiveWindow } from "./receive-credit.ts";
import { headerValue, type RequestHead } from "./request-head.ts";
import { OutgoingStream, type Sender } from "./sender.ts";

/** What a call needs of its connection. */
export interface CallOwner {
  readonly peer: PeerInfo;
  readonly messageBytesMax: number;
  readonly bodyBytesMax: number;
  readonly bodyRule: BodyRule | undefined;
  readonly share: BufferedShare;
  readonly sender: Sender;
  readonly answerHttp: ((request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>) | undefined;
  readonly backpressure: Backpressure;
  readonly largeReplies: LargeReplies | undefined;
  watchDeadline(call: Call): void;
  forgetDeadline(call: Call): void;
  /** The call has its status; reported once. */
  callEnded(call: Call, status: GrpcStatus): void;
  /** The handler is done; called once. */
  handlerEnded(): void;
  /** Bytes of complete messages that wait for their handler, or in it, changed by so much. */
  buffered(bytes: number): void;
  /** Bytes of incomplete requests changed by so much. */
  assembling(bytes: number): void;
  /** Bytes of a stream's data need no memory any more. */
  consumed(call: Call, bytes: number): void;
  /** A message has begun of which `missing` bytes are still to come; and has come. */
  messageBegun(call: Call, missing: number): void;
  messageComplete(call: Call): void;
  /** A handler holds a request until it has the reply. */
  handling(call: Call, requestBytes: number, reply: Promise<unknown>): void;
  /** END_STREAM was written. */
  sendClosed(call: Call): void;
  /** Ends the stream without trailers. */
  abort(call: Call): void;
}

export abstract class Call extends OutgoingStream implements CallContext, ReceiveWindow {
  protected readonly owner: CallOwner;
  readonly head: RequestHead;
  readonly startedMs: number;
  readonly deadlineMs: number | undefined;
  /** Position in the deadline wheel: a slot, -1 for none, and the neighbours in it. */
  deadlineSlot = -1;
  deadlineNext: Call | undefined = undefined;
  deadlinePrevious: Call | undefined = undefined;

  receiveWindow: number;
  creditDue = 0;
  granted = 0;
  wanted = 0;
  remoteClosed = false;
  /** Bytes of DATA so far, for content-length. */
  dataBytes = 0;
  emptyFrames = 0;

  /** Has its status. */
  ended = false;
  cancelled = false;
  /** The handler has not settled its promise. */
  protected handlerPending = false;
  #slotHeld = true;
  #cancelCallbacks: (() => void)[] | undefined = undefined;

  constructor(
    owner: CallOwner,
    id: number,
    head: RequestHead,
    receiveWindow: number,
    nowMs: number,
  ) {
    super(id, owner.sender.streamWindow);
    this.owner = owner;
    this.head = head;
    this.startedMs = nowMs;
    this.deadlineMs = head.timeoutMs < 0 ? undefined : nowMs + head.timeoutMs;
    this.receiveWindow = receiveWindow;
  }

  /** The request's headers are in. */
  abstract open(): void;
  /** A piece of DATA, not empty. */
  protected abstract input(bytes: Uint8Array, start: number, end: number): void;
  /** END_STREAM has come. */
  protected abstract inputEnded(): void;
  /** Nothing that came in will be looked at any more: drops it and says so to the owner. */
  protected abstract dropInput(): void;

  get path(): string {
    return this.head.path;
  }

  /** Of its answer. */
  get unreadBytes(): number {
    return this.partsBytes;
  }

  get peer(): PeerInfo {
    return this.owner.peer;
  }

  metadata(name: string): string | undefined {
    return headerValue(this.head, name);
  }

  onCancel(callback: () => void): void {
    if (this.cancelled) {
      callback();
    } else if (!this.ended) {
      this.#cancelCallbacks ??= [];
      this.#cancelCallbacks.push(callback);
    }
  }

  /** DATA of the client; a call that ended takes none. */
  data(bytes: Uint8Array, start: number, end: number): void {
    if (this.ended) {
      return;
    }
    try {
      this.input(bytes, start, end);
    } catch (error) {
      this.cancelWith(rpcErrorFrom(error));
    }
  }

  halfClosed(): void {
    this.remoteClosed = true;
    if (!this.ended) {
      this.inputEnded();
    }
  }

  /** The client has gone or reset the stream: tells the handler, sends nothing. */
  cancel(): void {
    if (!this.ended) {
      this.finish(grpcStatus.cancelled);
      this.#tellCancelled();
    }
    this.dropInput();
  }

  /** The call is not over, perhaps for long: its deadline is watched, if it has one. */
  watchUnanswered(): void {
    if (!this.ended && this.deadlineMs !== undefined && this.deadlineSlot < 0) {
      this.owner.watchDeadline(this);
    }
  }

  /** The deadline has passed. */
  expire(): void {
    this.cancelWith(new RpcError(grpcStatus.deadlineExceeded, "context deadline exceeded"));
  }

  override onQueueDrained(): void {}

  override onSendClosed(): void {
    this.dropInput();
    this.owner.sendClosed(this);
  }

  /** Sets the status. The answer is the caller's to send. */
  protected finish(status: GrpcStatus): void {
    this.ended = true;
    if (this.deadlineSlot >= 0) {
      this.owner.forgetDeadline(this);
    }
    this.owner.callEnded(this, status);
    if (!this.handlerPending) {
      this.#releaseSlot();
    }
  }

  /** The promise of the handler has settled. */
  protected handlerSettled(): void {
    this.handlerPending = false;
    if (this.ended) {
      this.#releaseSlot();
    }
  }

  #releaseSlot(): void {
    if (this.#slotHeld) {
      this.#slotHeld = false;
      this.owner.handlerEnded();
    }
  }

  /** The handler failed: answers its error. */
  protected fail(error: RpcError): void {
    if (!this.ended) {
      this.finish(error.status);
      this.#sendError(error);
    }
  }

  /** Ends a call that its handler did not end: answers the error and tells the handler. */
  protected cancelWith(error: RpcError): void {
    if (!this.ended) {
      this.finish(error.status);
      this.#tellCancelled();
      this.#sendError(error);
    }
  }

  /** The answer in place of one that would be too much. */
  protected refuseOverfull(): void {
    this.cancelWith(new RpcError(grpcStatus.resourceExhausted, unreadRepliesText));
  }

  #sendError(error: RpcError): void {
    if (this.partsBytes > 0) {
      // A message is half sent: trailers behind it would not be understood.
      this.owner.abort(this);
    } else {
      this.owner.sender.end(this, error.status, error.message);
    }
  }

  #tellCancelled(): void {
    this.cancelled = true;
    const callbacks = this.#cancelCallbacks;
    this.#cancelCallbacks = undefined;
    for (const callback of callbacks ?? []) {
      try {
        callback();
      } catch (error) {
        // The call is over, so nobody is left to be answered; the error must still be seen.
        rpcErrorFrom(error);
      }
    }
  }
}

/** A request that is answered from its headers alone. */
export class RefusedCall extends Call {
  open(): void {
    const { target } = this.head;
    if (target.kind === "refused") {
      this.finish(target.status);
      const { httpStatus, status, message, headers = [] } = target;
      this.owner.sender.trailersOnly(this, httpStatus, status, message, headers);
    }
  }

  protected input(): void {}

  protected inputEnded(): void {}

  protected dropInput(): void {}
}
