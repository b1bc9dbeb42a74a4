// gRPC calls: one request and one reply, or streams of messages.

import { emptyBytes, type GrpcStatus, grpcStatus, must } from "../../../base/index.ts";
import type { HeldCall } from "../backpressure.ts";
import { Call } from "../call.ts";
import { type ReplyBytes, RpcError, type StreamCall, type UnaryHandler } from "../contract.ts";
import { MessageAssembler, type MessageSink, takeWholeMessages } from "./grpc-frame.ts";
import { pack, unpack } from "./gzip.ts";
import { rpcErrorFrom } from "./handler-error.ts";
import { prefixOf, replyLength } from "../sender.ts";

const prefixBytes = 5;

/** A call whose input is messages. */
abstract class MessageCall extends Call implements MessageSink {
  #assembler: MessageAssembler | undefined = undefined;
  /** What the owner was told that the assembler holds. */
  #heldBytes = 0;

  get messageBytesMax(): number {
    return this.owner.messageBytesMax;
  }

  get encoding(): string {
    return this.head.encoding;
  }

  abstract takeMessage(message: Uint8Array, isCompressed: boolean): boolean;

  messageBegun(missing: number): boolean {
    this.owner.messageBegun(this, missing);
    return this.wanted === 0;
  }

  messageComplete(): void {
    this.owner.messageComplete(this);
  }

  protected input(bytes: Uint8Array, start: number, end: number): void {
    let position = start;
    if (this.#assembler === undefined) {
      position = takeWholeMessages(bytes, start, end, this);
      if (position === end) {
        return;
      }
      this.#assembler = new MessageAssembler(this);
    }
    const assembler = this.#assembler;
    assembler.receive(bytes, position, end);
    // A handler that ended the call on the way has had all input dropped.
    if (this.#assembler === assembler) {
      this.owner.assembling(assembler.heldBytes - this.#heldBytes);
      this.#heldBytes = assembler.heldBytes;
    }
  }

  protected inputEnded(): void {
    if (this.#assembler?.isWithinMessage === true) {
      this.cancelWith(new RpcError(this.cutStatus, "unexpected EOF"));
    } else {
      this.messagesEnded();
    }
  }

  /** The status when the request ends within a message; grpc-go has one for each kind of call. */
  protected abstract get cutStatus(): GrpcStatus;
  protected abstract messagesEnded(): void;

  protected dropInput(): void {
    if (this.#assembler !== undefined) {
      this.owner.assembling(-this.#heldBytes);
      this.#heldBytes = 0;
      this.#assembler = undefined;
    }
  }
}

/** The head of an answer whose message is compressed. */
const gzipHeaders = [
  ["content-type", "application/grpc"],
  ["grpc-encoding", "gzip"],
] as const;

export class UnaryCall extends MessageCall implements HeldCall {
  #request: Uint8Array | undefined = undefined;
  #isCompressed = false;
  #repeat: UnaryHandler | undefined = undefined;
  #repeatedRequest: Uint8Array = emptyBytes;

  open(): void {}

  allowRepeat(handle: UnaryHandler, request: Uint8Array): void {
    this.#repeat = handle;
    this.#repeatedRequest = request;
  }

  protected get cutStatus(): GrpcStatus {
    return grpcStatus.unknown;
  }

  takeMessage(message: Uint8Array, isCompressed: boolean): boolean {
    if (this.#request !== undefined) {
      throw new RpcError(grpcStatus.internal, "a unary call got a second message");
    }
    this.#request = message;
    this.#isCompressed = isCompressed;
    // Whole, and perhaps for long: until the stream is half closed, and while the call is held.
    this.owner.buffered(message.length);
    return true;
  }

  protected override dropInput(): void {
    super.dropInput();
    this.#dropRequest();
  }

  #dropRequest(): void {
    if (this.#request !== undefined) {
      this.owner.buffered(-this.#request.length);
      this.#request = undefined;
    }
  }

  protected messagesEnded(): void {
    if (this.#request === undefined) {
      this.fail(new RpcError(this.cutStatus, "EOF"));
    } else if (!this.owner.backpressure.hold(this)) {
      this.run();
    }
  }

  /** Runs the handler. */
  run(): void {
    try {
      const result = this.#handle();
      if (result instanceof Promise) {
        this.#wait(result, 0);
      } else {
        this.#reply(result, 0);
      }
    } catch (error) {
      this.fail(rpcErrorFrom(error));
    }
  }

  /** A call that has ended meanwhile is not handled, and takes no reply. */
  #handle(): ReplyBytes | Promise<ReplyBytes> {
    const { target, encoding } = this.head;
    if (this.ended || target.kind !== "unary") {
      return emptyBytes;
    }
    const request = must(this.#request, "a call is run with its request");
    const handle = this.#repeat ?? target.handle;
    // A transaction that changed nothing the first time may do so now.
    this.#repeat = undefined;
    this.#dropRequest();
    const result =
      encoding === "gzip" ? this.#handlePacked(handle, request) : handle(request, this);
    if (result instanceof Promise) {
      this.owner.handling(this, request.length, result);
    }
    return result;
  }

  /** Resolves with the packed reply. The request is unpacked only now that it is to be handled. */
  async #handlePacked(handle: UnaryHandler, request: Uint8Array): Promise<ReplyBytes> {
    const whole = this.#isCompressed ? await this.#unpack(request) : request;
    if (this.ended) {
      return emptyBytes;
    }
    const reply = await handle(whole, this);
    return replyLength(reply) === 0 ? reply : pack(reply);
  }

  async #unpack(request: Uint8Array): Promise<Uint8Array> {
    this.owner.buffered(request.length);
    try {
      return await unpack(request, this.messageBytesMax);
    } finally {
      this.owner.buffered(-request.length);
    }
  }

  #wait(result: Promise<ReplyBytes>, promisedBytes: number): void {
    this.handlerPending = true;
    this.watchUnanswered();
    result.then(
      (reply) => {
        this.handlerSettled();
        this.#reply(reply, promisedBytes);
      },
      (error) => {
        this.fail(rpcErrorFrom(error));
        this.handlerSettled();
      },
    );
  }

  /** Runs it again when its connection has capacity, or the member; false if it cannot wait. */
  #postpone(sizeBytes: number): boolean {
    const { backpressure, largeReplies } = this.owner;
    if (backpressure.postpone(this, sizeBytes)) {
      return true;
    }
    if (largeReplies === undefined) {
      return false;
    }
    const refuse = (): ReplyBytes => {
      this.refuseOverfull();
      return emptyBytes;
    };
    const again = (): ReplyBytes | Promise<ReplyBytes> => this.#handle();
    this.#wait(largeReplies.retryWhenFree(sizeBytes, again, refuse), sizeBytes);
    return true;
  }

  #reply(reply: ReplyBytes, promisedBytes: number): void {
    if (this.ended) {
      return;
    }
    const { backpressure, sender } = this.owner;
    const request = this.#repeatedRequest;
    this.#repeatedRequest = emptyBytes;
    backpressure.forget(this);
    if (backpressure.refuses(this, reply, promisedBytes)) {
      if (this.#repeat !== undefined && this.#postpone(replyLength(reply))) {
        this.takeMessage(request, false);
      } else {
        this.refuseOverfull();
      }
      return;
    }
    this.finish(grpcStatus.ok);
    if (this.head.encoding === "gzip" && reply instanceof Uint8Array && reply.length > 0) {
      sender.httpHead(this, 200, gzipHeaders, false);
      sender.httpBody(this, prefixOf(reply.length, true), false);
      sender.httpBody(this, reply, false);
      sender.end(this, grpcStatus.ok, "");
    } else {
      sender.unary(this, reply);
    }
  }
}

export class StreamingCall extends MessageCall implements StreamCall {
  /** Messages that wait because the handler paused, or has not asked for them. */
  #inbox: Uint8Array[] | undefined = undefined;
  #paused = false;
  #delivering = false;
  #halfCloseDue = false;
  /** Resolves when the messages up to the last compressed one have been handed on. */
  #unpacking: Promise<void> | undefined = undefined;
  #messageCallback: ((message: Uint8Array) => void) | undefined = undefined;
  #halfCloseCallback: (() => void) | undefined = undefined;
  #drainCallback: (() => void) | undefined = undefined;

  get queuedBytes(): number {
    return this.partsBytes;
  }

  override get isStreamed(): boolean {
    return true;
  }

  hasCapacity(sizeBytes = 0): boolean {
    return this.ended || this.owner.backpressure.hasCapacity(this, sizeBytes);
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#messageCallback = callback;
    this.#deliverLater();
  }

  onHalfClose(callback: () => void): void {
    this.#halfCloseCallback = callback;
    this.#deliverLater();
  }

  onDrain(callback: () => void): void {
    this.#drainCallback = callback;
  }

  write(message: ReplyBytes): boolean {
    if (this.ended) {
      return true;
    }
    if (this.owner.backpressure.refuses(this, message)) {
      this.refuseOverfull();
      return true;
    }
    return this.owner.sender.message(this, message);
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#deliverLater();
  }

  end(error?: RpcError): void {
    if (!this.ended) {
      const status = error?.status ?? grpcStatus.ok;
      this.finish(status);
      this.owner.sender.end(this, status, error?.message ?? "");
    }
  }

  open(): void {
    const { target } = this.head;
    if (target.kind !== "stream") {
      return;
    }
    this.watchUnanswered();
    this.#guard(() => {
      const work = target.handle(this);
      if (work instanceof Promise) {
        this.handlerPending = true;
        void work.then(() => this.handlerSettled());
      }
    });
  }

  override onQueueDrained(): void {
    if (!this.ended && this.#drainCallback !== undefined) {
      this.#guard(this.#drainCallback);
    }
  }

  protected get cutStatus(): GrpcStatus {
    return grpcStatus.internal;
  }

  takeMessage(message: Uint8Array, isCompressed: boolean): boolean {
    if (isCompressed || this.#unpacking !== undefined) {
      this.#unpacking = this.#takeAfter(this.#unpacking, message, isCompressed);
    } else {
      this.#take(message);
    }
    return !this.ended;
  }

  /** Hands a message on when those before it have been, unpacked if need be. */
  async #takeAfter(
    before: Promise<void> | undefined,
    message: Uint8Array,
    isCompressed: boolean,
  ): Promise<void> {
    this.owner.buffered(message.length);
    await before;
    try {
      if (!this.ended) {
        const whole = isCompressed ? await unpack(message, this.messageBytesMax) : message;
        // The client's window is given back by what has come, not by what it became.
        this.creditDue -= whole.length - message.length;
        this.#take(whole);
      }
    } catch (error) {
      this.cancelWith(rpcErrorFrom(error));
    }
    this.owner.buffered(-message.length);
  }

  #take(message: Uint8Array): void {
    if (this.#takes() && this.#inbox === undefined) {
      this.#hand(message);
    } else {
      this.#inbox ??= [];
      this.#inbox.push(message);
      this.owner.buffered(message.length);
    }
  }

  protected messagesEnded(): void {
    if (this.#unpacking === undefined) {
      this.#halfClose();
    } else {
      void this.#unpacking.then(() => this.#halfClose());
    }
  }

  #halfClose(): void {
    this.#halfCloseDue = true;
    this.#deliver();
  }

  protected override dropInput(): void {
    super.dropInput();
    for (const message of this.#inbox ?? []) {
      this.owner.buffered(-message.length);
    }
    this.#inbox = undefined;
  }

  #takes(): boolean {
    return !this.ended && !this.#paused && this.#messageCallback !== undefined;
  }

  #hand(message: Uint8Array): void {
    const callback = this.#messageCallback;
    if (callback === undefined) {
      return;
    }
    try {
      callback(message);
    } catch (error) {
      this.end(rpcErrorFrom(error));
    }
    if (!this.ended) {
      this.owner.consumed(this, message.length + prefixBytes);
    }
  }

  #deliverLater(): void {
    if (this.#inbox !== undefined || this.#halfCloseDue) {
      queueMicrotask(() => this.#deliver());
    }
  }

  /** Hands over what waited, as long as the handler takes it, then the half-close. */
  #deliver(): void {
    if (this.#delivering) {
      return;
    }
    this.#delivering = true;
    while (this.#inbox !== undefined && this.#takes()) {
      const message = this.#inbox.shift();
      if (message === undefined) {
        this.#inbox = undefined;
        break;
      }
      this.owner.buffered(-message.length);
      this.#hand(message);
    }
    this.#delivering = false;
    const callback = this.#halfCloseCallback;
    const due = this.#halfCloseDue && (this.#inbox === undefined || this.#inbox.length === 0);
    if (due && !this.#paused && callback !== undefined) {
      this.#halfCloseDue = false;
      if (!this.ended) {
        this.#guard(callback);
      }
    }
  }

  #guard(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.end(rpcErrorFrom(error));
    }
  }
}
