// The loop of one connection: reads requests, has them executed in order, and writes the replies.
//
// Pipelined commands are executed as a batch (batch.ts), so that a pipeline of writes becomes one
// entry of the log. While a reply is pending, nothing further is executed.

import type { Socket } from "node:net";
import {
  BufferedShare,
  type Holder,
  type InputQueue,
  isLocalOrCertified,
  peerOf,
  PipelinedSocket,
  type PipelineFlowControl,
  type WatchedSocket,
} from "../../../net/listener/index.ts";
import type { Context } from "../admin/command.ts";
import { information } from "../admin/information.ts";
import { errorReplyOf } from "../errors.ts";
import { changesData } from "../executor/command-kinds.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import type { ErrorReply, Reply } from "../resp/reply.ts";
import type { ProtocolVersion } from "../resp/reply-writer.ts";
import { watchAbandonment } from "./abandonment.ts";
import { ScriptCalls } from "../session/command-recorder.ts";
import { Batch, batchCommandsMax } from "./batch.ts";
import { BatchAnswers } from "./batch-answers.ts";
import { IncomingRequests } from "./incoming-requests.ts";
import { OutgoingReplies } from "./outgoing-replies.ts";
import type { Link, Session } from "../session/session.ts";
import { recordAction, Action, Blocking } from "./action.ts";
import { isPausedAction, isPausedWrite } from "./paused-commands.ts";

/** The time slice of a connection, after which it yields to others. */
const sliceMsMax = 10;
/** @limit redis: Unread messages of a subscriber. It is disconnected. */
const unsentMessagesBytesMax = 32 * 1024 * 1024;

export class Connection implements Link, Holder {
  readonly address: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  readonly isLocalOrCertified: boolean;
  readonly certificateName: string | undefined;
  readonly share: BufferedShare;
  /** When the client last sent or read something. */
  paceMs: number = performance.now();
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  readonly #pipeline: PipelinedSocket;
  readonly #context: Context;
  readonly #input: InputQueue;
  readonly #outgoing: OutgoingReplies;
  readonly #session: Session;
  readonly #requests: IncomingRequests;
  /** Reads that did not fit into the last time slice. */
  #rest: Batch | undefined;
  /** The action that ended the current batch. */
  #next: Action | undefined;
  /** A reply is pending, or the connection has yielded. */
  #isWaiting = false;
  /** It waits for other clients: in a blocking command, or during CLIENT PAUSE. */
  #isBlocked = false;
  /** The client has closed its side. */
  #hasEndedInput = false;
  #isEnding = false;
  #readBytes = 0;
  /** When it last resumed after yielding. */
  #resumedMs = 0;

  constructor(socket: Socket, watched: WatchedSocket, context: Context, flow: PipelineFlowControl) {
    const { address, certificateCommonName, isEncrypted = false } = peerOf(socket);
    this.address = address;
    this.localAddress = `${socket.localAddress ?? ""}:${socket.localPort ?? 0}`;
    this.isEncrypted = isEncrypted;
    this.isLocalOrCertified = isLocalOrCertified(socket);
    this.certificateName = certificateCommonName;
    this.share = new BufferedShare(watched.share.total);
    this.#socket = socket;
    this.#watched = watched;
    const resume = (): void => {
      this.paceMs = performance.now();
      this.#process();
    };
    this.#pipeline = new PipelinedSocket(socket, watched, flow.input, resume);
    this.#outgoing = new OutgoingReplies(this.#pipeline, {
      coalescer: flow.coalescer,
      statistics: context.statistics,
    });
    this.#context = context;
    this.#input = flow.input;
    this.#session = context.clients.open(this);
    const end = (): void => void (this.#isEnding = true);
    this.#requests = new IncomingRequests(this.#session, context, flow, end, resume);
    context.statistics.connections++;
    this.share.total.join(this);
    flow.input.onChunk(socket, (chunk) => this.#read(chunk));
    // Requests that came before the end of input are still executed and answered.
    socket.allowHalfOpen = true;
    socket.once("end", () => this.#onEnd());
    socket.once("close", () => this.#onClose());
    socket.resume();
  }

  get protocolVersion(): ProtocolVersion {
    return this.#outgoing.version;
  }

  set protocolVersion(version: ProtocolVersion) {
    this.#outgoing.version = version;
  }

  get readBytes(): number {
    return this.#readBytes;
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  get unsentBytes(): number {
    return this.#pipeline.unsentBytes + this.#outgoing.heldBytes;
  }

  refuses(sizeBytes: number): boolean {
    return this.share.total.refuses(sizeBytes);
  }

  watchAbandonment(): () => boolean {
    return watchAbandonment(this.#socket);
  }

  information(sections: readonly string[]): Promise<string> {
    return information(this.#session, sections, this.#context);
  }

  send(encoded: Uint8Array, isInPlace = false): void {
    if (this.#isEnding) {
      return;
    }
    this.#outgoing.message(encoded, isInPlace);
    if (this.unsentBytes > unsentMessagesBytesMax) {
      this.#watched.drop("it reads its messages too slowly");
    }
  }

  end(): void {
    this.#isEnding = true;
    this.#context.blocked.forget(this.#session);
    // The answer to the command that ends the connection is still to be written.
    queueMicrotask(() => this.#finish());
  }

  drop(cause?: string): void {
    if (cause !== undefined) {
      this.#watched.drop(cause);
    }
    this.#socket.destroy();
  }

  /** As in Redis, a client that has closed its side does not block. */
  #onEnd(): void {
    this.#hasEndedInput = true;
    if (this.#isBlocked) {
      this.drop();
    } else {
      this.#process();
    }
  }

  #read(chunk: Buffer): void {
    if (this.#isEnding) {
      return;
    }
    this.#context.statistics.inputBytes += chunk.length;
    this.#readBytes = chunk.length;
    this.paceMs = performance.now();
    this.#session.lastMs = this.paceMs;
    this.#requests.feed(chunk);
    this.#watched.heard();
    this.#process(this.paceMs);
  }

  /** Charges the buffered requests to the member's budget, unless the connection has left it. */
  #accountMemory(): void {
    const isCounted =
      !this.#socket.destroyed && this.share.setRequestBytes(this.#requests.heldBytes);
    if (isCounted && this.refuses(this.#requests.unfinishedBytes)) {
      this.#requests.dropRequest();
    }
  }

  /** Executes requests until a reply is pending or the output buffer is full. */
  #process(sinceMs: number = performance.now()): void {
    const requests = this.#requests;
    const pipeline = this.#pipeline;
    let nowMs = sinceMs;
    while (!this.#isWaiting && !this.#isEnding && pipeline.mayExecute(requests.waitingBytes)) {
      if (!this.#processNext(nowMs)) {
        this.#isEnding = this.#hasEndedInput && !requests.isQueued;
        break;
      }
      nowMs = performance.now();
      const isOver = nowMs > sinceMs + sliceMsMax || this.#rest !== undefined;
      if (!this.#isWaiting && isOver) {
        this.#yield(nowMs - sinceMs);
      }
      if (this.#outgoing.isFull) {
        this.#outgoing.flush();
      }
    }
    this.#outgoing.flushSoon();
    this.#finish();
    const isHeldBack = requests.isQueued || (requests.isThrottled && !this.#isBlocked);
    pipeline.regulate(
      isHeldBack ? Number.POSITIVE_INFINITY : requests.waitingBytes,
      this.#isBlocked,
    );
    this.#accountMemory();
  }

  #yield(tookMs: number): void {
    this.#isWaiting = true;
    this.#input.giveWay(() => {
      this.#isWaiting = false;
      this.#resumedMs = performance.now();
      this.#process(this.#resumedMs);
    }, tookMs);
  }

  /** Closes a connection that is ending, once nothing is pending. */
  #finish(): void {
    if (this.#isEnding && !this.#isWaiting && !this.#pipeline.isClosing) {
      this.#outgoing.flush();
      this.#pipeline.close();
      // The client may take its time to close its side.
      this.#endSession();
    }
  }

  /** False when nothing is left to do. */
  #processNext(sinceMs: number): boolean {
    const rest = this.#rest;
    this.#rest = undefined;
    if (rest !== undefined && !this.#socket.destroyed) {
      // One of them may be a script.
      this.#session.runsScripts = true;
      this.#execute(rest, sinceMs);
      return true;
    }
    let batch: Batch | undefined;
    /** How many commands of one name took the fast path before the batch, and the last of them. */
    let readCount = 0;
    let read: DataCommand | undefined;
    while (
      this.#next === undefined &&
      (batch === undefined || !(batch.isFull || this.#requests.hasReservation)) &&
      (readCount === 0 || (readCount < batchCommandsMax && !this.#outgoing.isFull))
    ) {
      const decided = this.#requests.next();
      if (decided === undefined) {
        break;
      }
      if (decided instanceof Action) {
        const joined = batch ?? (decided.has("executesQueue") ? new Batch() : undefined);
        if (joined?.take(decided, this.#session, this.#context) === true) {
          batch = joined;
        } else {
          this.#next = decided;
        }
      } else if (this.#socket.destroyed && !changesData(decided)) {
        // Nobody would read the reply.
      } else if (
        batch === undefined &&
        (read === undefined || read.name === decided.name) &&
        this.#readAtOnce(decided)
      ) {
        read = decided;
        readCount++;
      } else if (batch === undefined) {
        batch = new Batch(decided);
      } else {
        batch.add(decided);
      }
    }
    const nowMs = read === undefined ? sinceMs : this.#recordReads(read, readCount, sinceMs);
    if (batch !== undefined) {
      this.#execute(batch, nowMs);
      return true;
    }
    const action = this.#next;
    this.#next = undefined;
    if (action !== undefined) {
      this.#runAction(action);
    }
    return action !== undefined || readCount > 0;
  }

  /** The fast path. False if the command must go into a batch. */
  #readAtOnce(command: DataCommand): boolean {
    const { commands, pause } = this.#context.executor;
    const { tracked, access } = this.#session;
    const isPlain = access.isLoggedIn && tracked === undefined && !pause.isOn;
    const reply = isPlain ? commands.replyAtOnce(command, access.caller) : undefined;
    if (reply !== undefined) {
      this.#answer(reply);
    }
    return reply !== undefined;
  }

  /** Records `count` commands like `last`, and returns the current time. */
  #recordReads(last: DataCommand, count: number, sinceMs: number): number {
    const nowMs = performance.now();
    this.#context.recorder.answered(
      this.#session,
      last,
      undefined,
      (nowMs - sinceMs) / count,
      count,
    );
    return nowMs;
  }

  #execute(batch: Batch, sinceMs: number): void {
    const { commands } = batch;
    const session = this.#session;
    const { blocked, executor } = this.#context;
    const { pause } = executor;
    const { tracked } = session;
    const calls = session.runsScripts ? new ScriptCalls() : undefined;
    session.runsScripts = false;
    const run = () => {
      const onExecuted = tracked?.begin(commands);
      const observer = calls?.observe(onExecuted) ?? onExecuted;
      const replies = executor.commands.run(
        session.caller,
        commands,
        observer,
        sliceMsMax,
        onReplies,
      );
      blocked.signalReady(commands);
      this.#requests.countWrites(commands, replies);
      return replies;
    };
    const answers = new BatchAnswers(session, this.#context, batch, calls, sinceMs, this.#answer);
    // The client can work on the first ones while scripts behind them still run.
    const answerEarly = (at: number, replies: readonly Reply[]): void => {
      answers.upTo(at + replies.length, (position) => replies[position - at] as Reply);
      this.#outgoing.flush();
    };
    const onReplies = commands.length > 1 && tracked === undefined ? answerEarly : undefined;
    const isStopped = pause.isOn && pause.stops(commands.some(isPausedWrite));
    this.#settle(
      isStopped ? () => this.#afterPause(run) : run,
      (replies) => {
        answers.end(replies.length, (at) => replies[at] as Reply);
        this.#rest = answers.rest;
      },
      (error) => answers.end(commands.length, () => error, true),
    );
    if (session.isSubscriber && commands.some(changesData)) {
      this.#holdMessages();
    }
  }

  #runAction(action: Action): void {
    const { pause } = this.#context.executor;
    const sinceMs = performance.now();
    const answer = (given: Answer): void => this.#answerAction(action, given, sinceMs);
    const isStopped = isPausedAction(action, this.#session, pause);
    const execute = action instanceof Blocking ? () => this.#block(action.execute) : action.execute;
    this.#settle<Answer>(isStopped ? () => this.#afterPause(execute) : execute, answer, answer);
    if (action.has("executesQueue")) {
      this.#holdMessages();
    }
  }

  /** Holds messages back until the pending reply is written, unless the client is blocked. */
  #holdMessages(): void {
    if (this.#isWaiting && !this.#isBlocked) {
      this.#outgoing.holdMessages();
    }
  }

  #answerAction(action: Action, given: Answer, sinceMs: number): void {
    recordAction(this.#context.recorder, this.#session, action, given, performance.now() - sinceMs);
    this.#session.tracked?.beforeReply();
    this.#answer(given);
    const { tracked, transaction } = this.#session;
    tracked?.end();
    if (!action.has("keepsCachingChoice") && transaction === undefined) {
      tracked?.forgetChoice();
    }
  }

  /** Runs something that waits for other clients, unless this one has disconnected. */
  #block<T>(run: () => T | Promise<T>): T | Promise<T> {
    this.#isBlocked = true;
    if (this.#hasEndedInput) {
      this.drop();
    }
    return this.#unlessClosed(run);
  }

  #afterPause<T>(run: () => T | Promise<T>): T | Promise<T> {
    const { pause } = this.#context.executor;
    pause.clients.add(this.#session);
    return this.#block(() => pause.over().then(() => this.#unlessClosed(run)));
  }

  /** For a closed connection it runs nothing and never resolves. */
  #unlessClosed<T>(run: () => T | Promise<T>): T | Promise<T> {
    if (!this.#socket.destroyed) {
      return run();
    }
    this.#isEnding = true;
    this.#endSession();
    return new Promise<never>(() => undefined);
  }

  /** Calls back at once when there is nothing to wait for. */
  #settle<T>(
    run: () => T | Promise<T>,
    onValue: (value: T) => void,
    onError: (error: ErrorReply) => void,
  ): void {
    let value: T | Promise<T>;
    try {
      value = run();
    } catch (error) {
      onError(errorReplyOf(error));
      return;
    }
    if (!(value instanceof Promise)) {
      onValue(value);
      return;
    }
    this.#isWaiting = true;
    const resume = (answeredMs: number): void => {
      this.#isWaiting = false;
      this.#isBlocked = false;
      this.#outgoing.releaseMessages();
      const nowMs = performance.now();
      // This reply and the following ones may come without a tick of the event loop between them.
      if (nowMs > Math.max(this.#session.lastMs, this.#resumedMs) + sliceMsMax) {
        this.#yield(nowMs - answeredMs);
      }
      this.#process(nowMs);
    };
    value.then(
      (later) => {
        const answeredMs = performance.now();
        onValue(later);
        resume(answeredMs);
      },
      (error: unknown) => {
        onError(errorReplyOf(error));
        resume(performance.now());
      },
    );
  }

  readonly #answer = (answer: Answer): void => this.#outgoing.answer(answer, this.#session);

  #onClose(): void {
    this.share.total.leave(this);
    this.#requests.isAbandoned = true;
    if (this.#hasEndedInput && !this.#isBlocked && !this.#isEnding) {
      // As in Redis, what was read before the end is executed: its client may not wait for replies.
      this.#session.replyMode = "off";
      this.#process();
    } else {
      this.#isEnding = true;
      this.#endSession();
    }
  }

  #endSession(): void {
    this.#requests.releaseReservation();
    this.#context.clients.close(this.#session);
  }
}
