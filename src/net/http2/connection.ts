// One HTTP/2 connection as a state machine. It has no socket and no timer: its caller passes in
// the received bytes and the time, and takes the frames to send from `sender.writer`.
// frame-handler.ts reads the frames; this file keeps the streams and their calls.

import { equalBytes, type GrpcStatus, RisingMap } from "../../base/index.ts";
import {
  BufferedShare,
  type BufferedTotal,
  closedMessage,
  type ReceiveBudget,
} from "../listener/index.ts";
import { Backpressure } from "./backpressure.ts";
import { type Call, type CallOwner, RefusedCall } from "./call.ts";
import { ClosedStreams } from "./closed-streams.ts";
import type { GrpcServerOptions, HttpAnswer, HttpRequest, PeerInfo } from "./contract.ts";
import { FloodGuard } from "./flood-guard.ts";
import { type ConnectionError, type ErrorCode, errorCode, settingId } from "./frame.ts";
import { serverSettings } from "./frame-writer.ts";
import { StreamingCall, UnaryCall } from "./grpc/grpc-call.ts";
import { HttpExchange } from "./http-exchange.ts";
import type { ConnectionLimits } from "./limits.ts";
import { ReceiveCredit, streamWindowBytes } from "./receive-credit.ts";
import { isLongLived, type RequestHead, type Router } from "./request-head.ts";
import { Sender } from "./sender.ts";
import { type ExtraStreams, StreamLimit } from "./stream-limit.ts";

/** What drives a connection: sockets and timers, or a test. */
export interface ConnectionHost {
  readonly peer: PeerInfo;
  /** Frames wait in the writer; called once until `flushed`. */
  wantFlush(): void;
  /** Nothing more will come; close once the writer is empty. */
  wantClose(): void;
  /** Tells the operator of a bound that the client has met. */
  warn(message: string): void;
  watchDeadline(call: Call): void;
  forgetDeadline(call: Call): void;
}

/** What all connections of a server share. */
export interface ConnectionShared {
  readonly options: GrpcServerOptions;
  readonly limits: ConnectionLimits;
  readonly router: Router;
  readonly buffered: BufferedTotal;
  readonly receiveBudget: ReceiveBudget;
  readonly extraStreams: ExtraStreams;
}

const drainPing = Uint8Array.of(0x64, 0x72, 0x61, 0x69, 0x6e, 0, 0, 0);
/** Eight million calls before the last id. grpc-js stays on a connection that has none left. */
const drainStreamId = 0x7f00_0000;

export class Connection implements CallOwner {
  readonly shared: ConnectionShared;
  readonly host: ConnectionHost;
  readonly guard: FloodGuard;
  readonly credit: ReceiveCredit;
  readonly share: BufferedShare;
  readonly sender: Sender;
  readonly backpressure: Backpressure;
  readonly largeReplies: CallOwner["largeReplies"];
  readonly streamLimit: StreamLimit;
  readonly closed = new ClosedStreams();
  readonly messageBytesMax: number;
  readonly bodyBytesMax: number;
  readonly bodyRule: CallOwner["bodyRule"];
  readonly answerHttp: ((request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>) | undefined;
  nowMs: number;
  /** Within a chunk nobody is asked to flush: whoever handed it in does so at its end. */
  receiving = false;
  readonly #streams = new RisingMap<Call>();
  /** The last stream looked up: HEADERS and DATA of a call come together. */
  #recent: Call | undefined;
  /** The last stream opened in this chunk. */
  #opened: Call | undefined;
  /** Odd, so that the first stream of an ordinary client is the next one. */
  #lastStreamId = -1;
  /** Streams above it are not served: what the GOAWAY said. */
  #lastServedId = 0x7fff_ffff;
  #runningHandlers = 0;
  #bufferedBytes = 0;
  #assemblingBytes = 0;
  #messagesAssembled = 0;
  #flushWanted = false;
  #closing = false;
  #draining = false;
  #drained = false;
  #idleSinceMs: number;

  constructor(shared: ConnectionShared, host: ConnectionHost, nowMs: number) {
    const { options, limits } = shared;
    this.shared = shared;
    this.host = host;
    this.nowMs = nowMs;
    this.#idleSinceMs = nowMs;
    this.messageBytesMax = options.receiveMessageBytesMax;
    this.bodyBytesMax = options.httpBodyBytesMax ?? this.messageBytesMax;
    this.bodyRule = options.httpBodyRule;
    this.answerHttp = options.onHttpRequest;
    this.largeReplies = options.largeReplies;
    this.guard = new FloodGuard(limits, options.keepAliveMinTimeMs);
    this.share = new BufferedShare(shared.buffered);
    this.sender = new Sender(() => this.wake(), this.share);
    this.backpressure = new Backpressure(this.sender, limits, shared.buffered);
    this.streamLimit = new StreamLimit(
      options.concurrentStreamsMax,
      shared.extraStreams,
      (count) => {
        this.sender.writer.settings([[settingId.maxConcurrentStreams, count]]);
        this.wake();
      },
    );
    this.credit = new ReceiveCredit(
      this.sender.writer,
      shared.receiveBudget,
      limits.assemblyBytesMax,
      () => this.controlFrameWritten(),
    );
    const settings = serverSettings(
      options.concurrentStreamsMax,
      streamWindowBytes,
      limits.headerListBytesMax,
    );
    this.sender.writer.settings(settings);
    this.credit.open();
    this.wake();
  }

  get peer(): PeerInfo {
    return this.host.peer;
  }

  get closing(): boolean {
    return this.#closing;
  }

  get streamCount(): number {
    return this.#streams.size;
  }

  get lastStreamId(): number {
    return Math.max(0, this.#lastStreamId);
  }

  get streams(): readonly Call[] {
    return this.#streams.values();
  }

  /** Since when no stream is open. */
  get idleSinceMs(): number {
    return this.#idleSinceMs;
  }

  /** Bytes of replies, framed or not, and of incomplete or waiting requests for this client. */
  get bufferedBytes(): number {
    const { queuedBytes, writer } = this.sender;
    return this.#bufferedBytes + this.#assemblingBytes + queuedBytes + writer.length;
  }

  /** Bytes of requests that are not complete. */
  get assemblingBytes(): number {
    return this.#assemblingBytes;
  }

  /** Messages that came in more than one piece, ever. */
  get messagesAssembled(): number {
    return this.#messagesAssembled;
  }

  // For calls.

  watchDeadline(call: Call): void {
    this.host.watchDeadline(call);
  }

  forgetDeadline(call: Call): void {
    this.host.forgetDeadline(call);
  }

  callEnded(call: Call, status: GrpcStatus): void {
    const { onCallEnd } = this.shared.options;
    if (onCallEnd !== undefined && call.head.target.kind !== "http") {
      onCallEnd(call.path, status, performance.now() - call.startedMs);
    }
  }

  handlerEnded(): void {
    this.#runningHandlers--;
  }

  buffered(bytes: number): void {
    this.#bufferedBytes += bytes;
  }

  assembling(bytes: number): void {
    this.#assemblingBytes += bytes;
  }

  consumed(call: Call, bytes: number): void {
    if (!call.sendClosed && this.credit.consumed(call, bytes)) {
      this.controlFrameWritten();
    }
  }

  messageBegun(call: Call, missing: number): void {
    this.credit.begin(call, missing);
  }

  messageComplete(call: Call): void {
    this.#messagesAssembled++;
    this.credit.finish(call);
  }

  handling(call: Call, requestBytes: number, reply: Promise<unknown>): void {
    if (requestBytes > streamWindowBytes && !isLongLived(call.head)) {
      this.shared.receiveBudget.countUntil(reply, requestBytes);
    }
  }

  sendClosed(call: Call): void {
    if (!call.remoteClosed) {
      // The answer is complete: the client need not send the rest of its request.
      this.sender.writer.rstStream(call.id, errorCode.noError);
      this.closed.resetHere(call.id);
    }
    this.#remove(call);
  }

  abort(call: Call): void {
    this.sender.discard(call);
    this.sender.writer.rstStream(call.id, errorCode.cancel);
    this.closed.resetHere(call.id);
    this.wake();
    this.#remove(call);
    call.cancel();
  }

  // For the frame handler.

  find(streamId: number): Call | undefined {
    if (this.#recent?.id === streamId) {
      return this.#recent;
    }
    const call = this.#streams.get(streamId);
    if (call !== undefined) {
      this.#recent = call;
    }
    return call;
  }

  /** Whether frames of a closed stream may still come in because this side closed it. */
  closedHere(streamId: number): boolean {
    return this.closed.mayHaveBeenResetHere(streamId) || streamId > this.#lastServedId;
  }

  #advanceTo(streamId: number): void {
    if (streamId !== this.#lastStreamId + 2) {
      this.closed.skip(this.#lastStreamId + 1, streamId - 1);
    }
    this.#lastStreamId = streamId;
    if (streamId > drainStreamId) {
      this.drain();
    }
  }

  /** A request's headers are complete. Undefined when it is refused or malformed. */
  openStream(
    streamId: number,
    head: RequestHead | undefined,
    endsStream: boolean,
  ): Call | undefined {
    this.#advanceTo(streamId);
    if (streamId > this.#lastServedId) {
      return undefined;
    }
    if (head === undefined) {
      this.streamError(streamId, errorCode.protocolError);
      return undefined;
    }
    const most = this.streamLimit.streamsMax;
    if (this.#streams.size >= most) {
      this.#resetStream(streamId, errorCode.refusedStream);
      return undefined;
    }
    if (this.#runningHandlers >= most) {
      this.guard.refused(this.nowMs, this.sender.answers);
      this.#writeReset(streamId, errorCode.refusedStream);
      return undefined;
    }
    const call = this.#makeCall(streamId, head);
    this.#runningHandlers++;
    this.#streams.set(streamId, call);
    if (isLongLived(head)) {
      this.streamLimit.count(1);
    }
    this.#opened?.watchUnanswered();
    this.#opened = call;
    this.#recent = call;
    call.remoteClosed = endsStream;
    call.open();
    return call;
  }

  /**
   * A chunk has been read. Most calls are answered, or wait for their handler, when the next one
   * or the end of the chunk comes; only the deadlines of the others are to be watched from there.
   */
  chunkEnded(): void {
    this.#opened?.watchUnanswered();
    this.#opened = undefined;
  }

  /** A request that is too costly to look at. */
  refuseStream(streamId: number, code: ErrorCode): void {
    this.#advanceTo(streamId);
    this.streamError(streamId, code);
  }

  #makeCall(streamId: number, head: RequestHead): Call {
    switch (head.target.kind) {
      case "unary":
        return new UnaryCall(this, streamId, head, streamWindowBytes, this.nowMs);
      case "stream":
        return new StreamingCall(this, streamId, head, streamWindowBytes, this.nowMs);
      case "http":
        return new HttpExchange(this, streamId, head, streamWindowBytes, this.nowMs);
      case "refused":
        return new RefusedCall(this, streamId, head, streamWindowBytes, this.nowMs);
    }
  }

  /** The client broke a rule of one stream (RFC 9113 section 5.4.2). */
  streamError(streamId: number, code: ErrorCode): void {
    this.guard.streamError();
    this.#resetStream(streamId, code);
  }

  /** Resets a stream because of what the client did. */
  #resetStream(streamId: number, code: ErrorCode): void {
    this.guard.reset(this.nowMs, this.sender.answers);
    this.#writeReset(streamId, code);
    this.#drop(streamId);
  }

  #writeReset(streamId: number, code: ErrorCode): void {
    this.sender.writer.rstStream(streamId, code);
    this.controlFrameWritten();
    this.closed.resetHere(streamId);
  }

  /** The client reset a stream. */
  peerReset(streamId: number): void {
    const call = this.#streams.get(streamId);
    if (call !== undefined) {
      // Calls that were waited for cannot be a flood, since only so many are open at a time.
      if (this.nowMs - call.startedMs < this.shared.limits.prematureResetMs) {
        this.guard.reset(this.nowMs, this.sender.answers);
      }
      this.closed.resetByPeer(streamId);
      this.#drop(streamId);
    } else {
      this.guard.lateFrame(this.nowMs, this.sender.answers);
    }
  }

  #drop(streamId: number): void {
    const call = this.#streams.get(streamId);
    if (call !== undefined) {
      this.sender.discard(call);
      this.#remove(call);
      call.cancel();
    }
  }

  #remove(call: Call): void {
    if (isLongLived(call.head) && this.#streams.get(call.id) !== undefined) {
      this.streamLimit.count(-1);
    }
    this.backpressure.forget(call);
    this.#streams.delete(call.id);
    if (this.#recent === call) {
      this.#recent = undefined;
    }
    this.credit.finish(call);
    if (this.#streams.size === 0) {
      this.#idleSinceMs = this.nowMs;
      this.#closeWhenDrained();
    }
  }

  controlFrameWritten(): void {
    const flood = this.guard.controlFrame();
    if (flood !== undefined) {
      this.fail(flood);
    }
    this.wake();
  }

  /** Frames were written. */
  wake(): void {
    if (!this.#flushWanted && !this.receiving) {
      this.#flushWanted = true;
      this.host.wantFlush();
    }
  }

  // For the driver.

  /** The writer was emptied; `all` when the socket has taken everything. */
  flushed(all: boolean): void {
    this.#flushWanted = false;
    if (all) {
      this.sender.writer.rewind();
    }
    if (!all) {
      this.sender.settle();
    } else if (!this.#closing) {
      this.guard.flushed();
      this.sender.pump();
      this.backpressure.release();
    }
  }

  /**
   * Begins the end: the client is told to open no more streams, and the connection closes when
   * the present ones are done. Streams that it opened before it heard are still served: those that
   * come before it acknowledges the PING behind the GOAWAY (RFC 9113 section 6.8). Idempotent.
   */
  drain(): void {
    if (!this.#draining && !this.#closing) {
      this.#draining = true;
      this.sender.writer.goaway(this.#lastServedId, errorCode.noError, "");
      this.sender.writer.ping(drainPing, false);
      this.wake();
    }
  }

  /** The client acknowledged a PING; of ours there are few. */
  pingAcknowledged(payload: Uint8Array): void {
    this.guard.noise(this.nowMs);
    if (this.#draining && equalBytes(payload, drainPing)) {
      this.finishDrain();
    }
  }

  /** The second half of a drain: the client has heard, or has had time enough. */
  finishDrain(): void {
    if (!this.#drained && !this.#closing) {
      this.#drained = true;
      this.#lastServedId = this.lastStreamId;
      this.sender.writer.goaway(this.#lastServedId, errorCode.noError, "");
      this.wake();
      this.#closeWhenDrained();
    }
  }

  #closeWhenDrained(): void {
    if (this.#drained && this.#streams.size === 0 && !this.#closing) {
      this.#closing = true;
      this.host.wantClose();
    }
  }

  /** GOAWAY with an error, all calls cancelled, the socket to be closed. */
  fail(error: ConnectionError): void {
    if (this.#closing) {
      return;
    }
    this.#closing = true;
    if (error.code !== errorCode.noError) {
      this.host.warn(closedMessage(error.message));
    }
    this.sender.writer.goaway(this.lastStreamId, error.code, error.message);
    this.wake();
    this.gone();
    this.host.wantClose();
  }

  /** The client is gone: cancels all calls. */
  gone(): void {
    this.#closing = true;
    this.streamLimit.close();
    this.credit.close(this.#streams.values());
    for (const call of this.#streams.values()) {
      this.sender.discard(call);
      call.cancel();
      this.#streams.delete(call.id);
    }
    this.#recent = undefined;
  }
}
