// The loop of one connection: reads requests, has them executed in their order, and writes the
// answers in the same order.
//
// Commands that came together are executed together (batch.ts), so that a pipeline of writes
// becomes one entry of the log. While the answer to one is awaited, nothing further is executed.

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
import { recordTurn, Turn, Waiting } from "./turn.ts";
import { isPausedTurn, isPausedWrite } from "./paused-commands.ts";

/** Others have their turn after so long, milliseconds. */
const turnMsMax = 10;
/** @limit redis: Unread messages of a subscriber. It is disconnected. */
const unsentMessagesBytesMax = 32 * 1024 * 1024;

export class Connection implements Link, Holder {
  readonly address: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;
  readonly isLocalOrCertified: boolean;
  readonly certificateName: string | undefined;
  readonly share: BufferedShare;
  /** When the client last sent or took something. */
  paceMs: number = performance.now();
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  readonly #pipeline: PipelinedSocket;
  readonly #context: Context;
  readonly #input: InputQueue;
  readonly #outgoing: OutgoingReplies;
  readonly #session: Session;
  readonly #requests: IncomingRequests;
  /** Reads for which the time was too short. */
  #rest: Batch | undefined;
  /** What follows the commands that are executed together. */
  #next: Turn | undefined;
  /** For an answer, or for a pause to end. */
  #isWaiting = false;
  /** For other clients: in a blocking command, or while commands are paused. */
  #isHeld = false;
  /** The client has closed its side. */
  #hasLeft = false;
  #isEnding = false;
  #readBytes = 0;
  /** When it last went on after it had left the turn to others. */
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
    const goOn = (): void => {
      this.paceMs = performance.now();
      this.#work();
    };
    this.#pipeline = new PipelinedSocket(socket, watched, flow.input, goOn);
    this.#outgoing = new OutgoingReplies(this.#pipeline, {
      coalescer: flow.coalescer,
      statistics: context.statistics,
    });
    this.#context = context;
    this.#input = flow.input;
    this.#session = context.clients.open(this);
    const end = (): void => void (this.#isEnding = true);
    this.#requests = new IncomingRequests(this.#session, context, flow, end, goOn);
    context.statistics.connections++;
    this.share.total.join(this);
    flow.input.onChunk(socket, (chunk) => this.#read(chunk));
    // What came before the end is still executed and answered.
    socket.allowHalfOpen = true;
    socket.once("end", () => this.#left());
    socket.once("close", () => this.#closed());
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

  /** Who has closed its side waits for nobody, as in Redis. */
  #left(): void {
    this.#hasLeft = true;
    if (this.#isHeld) {
      this.drop();
    } else {
      this.#work();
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
    this.#work(this.paceMs);
  }

  /** Keeps the total of what clients make the member hold. Who is gone has left it for good. */
  #count(): void {
    const { heldBytes } = this.#requests;
    const { bytes, total } = this.share;
    if (!this.#socket.destroyed && (heldBytes > total.smallBytesMax || bytes > 0)) {
      this.share.set(heldBytes);
      if (this.refuses(this.#requests.unfinishedBytes)) {
        this.#requests.dropRequest();
      }
    }
  }

  /** Executes what has come, until an answer must be waited for, or the client must read. */
  #work(sinceMs: number = performance.now()): void {
    const requests = this.#requests;
    const pipeline = this.#pipeline;
    let nowMs = sinceMs;
    while (!this.#isWaiting && !this.#isEnding && pipeline.mayExecute(requests.waitingBytes)) {
      if (!this.#step(nowMs)) {
        this.#isEnding = this.#hasLeft && !requests.isHeldBack;
        break;
      }
      nowMs = performance.now();
      const isOver = nowMs > sinceMs + turnMsMax || this.#rest !== undefined;
      if (!this.#isWaiting && isOver) {
        this.#giveWay(nowMs - sinceMs);
      }
      if (this.#outgoing.isFull) {
        this.#outgoing.flush();
      }
    }
    this.#outgoing.depart();
    this.#finish();
    const isHeldBack = requests.isHeldBack || (requests.isThrottled && !this.#isHeld);
    pipeline.regulate(isHeldBack ? Number.POSITIVE_INFINITY : requests.waitingBytes, this.#isHeld);
    this.#count();
  }

  #giveWay(tookMs: number): void {
    this.#isWaiting = true;
    this.#input.giveWay(() => {
      this.#isWaiting = false;
      this.#resumedMs = performance.now();
      this.#work(this.#resumedMs);
    }, tookMs);
  }

  /** Closes the connection when it shall end and nothing is under way. */
  #finish(): void {
    if (this.#isEnding && !this.#isWaiting && !this.#pipeline.isClosing) {
      this.#outgoing.flush();
      this.#pipeline.close();
      // The client may take its time to close its side.
      this.#endSession();
    }
  }

  /** False when nothing is left to do. */
  #step(sinceMs: number): boolean {
    const rest = this.#rest;
    this.#rest = undefined;
    if (rest !== undefined && !this.#socket.destroyed) {
      // One of them may be a script.
      this.#session.runsScripts = true;
      this.#execute(rest, sinceMs);
      return true;
    }
    let batch: Batch | undefined;
    /** Commands of one name before the batch that were answered at once, and the last of them. */
    let readCount = 0;
    let read: DataCommand | undefined;
    while (
      this.#next === undefined &&
      (batch === undefined || !(batch.isFull || this.#requests.isAdmitted)) &&
      (readCount === 0 || (readCount < batchCommandsMax && !this.#outgoing.isFull))
    ) {
      const decided = this.#requests.next();
      if (decided === undefined) {
        break;
      }
      if (decided instanceof Turn) {
        const joined = batch ?? (decided.has("executesQueue") ? new Batch() : undefined);
        if (joined?.take(decided, this.#session, this.#context) === true) {
          batch = joined;
        } else {
          this.#next = decided;
        }
      } else if (this.#socket.destroyed && !changesData(decided)) {
        // Nobody is there to read it.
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
    const turn = this.#next;
    this.#next = undefined;
    if (turn !== undefined) {
      this.#take(turn);
    }
    return turn !== undefined || readCount > 0;
  }

  /** Answers a command that needs no preparations. */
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

  /** `count` commands like `last` were answered since then; returns the time. */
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
        turnMsMax,
        onReplies,
      );
      blocked.supply(commands);
      this.#requests.countWrites(commands, replies);
      return replies;
    };
    const answers = new BatchAnswers(session, this.#context, batch, calls, sinceMs, this.#answer);
    // The client can work on the first ones while scripts behind them still run.
    const answerEarly = (at: number, replies: readonly Reply[]): void => {
      answers.upTo(at + replies.length, (place) => replies[place - at] as Reply);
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

  #take(turn: Turn): void {
    const { pause } = this.#context.executor;
    const sinceMs = performance.now();
    const answer = (given: Answer): void => this.#answerTurn(turn, given, sinceMs);
    const isStopped = isPausedTurn(turn, this.#session, pause);
    const execute = turn instanceof Waiting ? () => this.#hold(turn.execute) : turn.execute;
    this.#settle<Answer>(isStopped ? () => this.#afterPause(execute) : execute, answer, answer);
    if (turn.has("executesQueue")) {
      this.#holdMessages();
    }
  }

  /** Until what was just begun is answered, unless that waits for other clients. */
  #holdMessages(): void {
    if (this.#isWaiting && !this.#isHeld) {
      this.#outgoing.holdMessages();
    }
  }

  #answerTurn(turn: Turn, given: Answer, sinceMs: number): void {
    recordTurn(this.#context.recorder, this.#session, turn, given, performance.now() - sinceMs);
    this.#session.tracked?.beforeReply();
    this.#answer(given);
    const { tracked, transaction } = this.#session;
    tracked?.end();
    if (!turn.has("keepsCachingChoice") && transaction === undefined) {
      tracked?.forgetChoice();
    }
  }

  /** Waits for other clients, if the client is still there. */
  #hold<T>(run: () => T | Promise<T>): T | Promise<T> {
    this.#isHeld = true;
    if (this.#hasLeft) {
      this.drop();
    }
    return this.#unlessGone(run);
  }

  #afterPause<T>(run: () => T | Promise<T>): T | Promise<T> {
    const { pause } = this.#context.executor;
    pause.clients.add(this.#session);
    return this.#hold(() => pause.over().then(() => this.#unlessGone(run)));
  }

  /** Of a client that is gone nothing is executed, and nothing follows. */
  #unlessGone<T>(run: () => T | Promise<T>): T | Promise<T> {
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
    const goOn = (answeredMs: number): void => {
      this.#isWaiting = false;
      this.#isHeld = false;
      this.#outgoing.releaseMessages();
      const nowMs = performance.now();
      // An answer may have come without a turn of the event loop, as may those that follow.
      if (nowMs > Math.max(this.#session.lastMs, this.#resumedMs) + turnMsMax) {
        this.#giveWay(nowMs - answeredMs);
      }
      this.#work(nowMs);
    };
    value.then(
      (later) => {
        const answeredMs = performance.now();
        onValue(later);
        goOn(answeredMs);
      },
      (error: unknown) => {
        onError(errorReplyOf(error));
        goOn(performance.now());
      },
    );
  }

  readonly #answer = (answer: Answer): void => this.#outgoing.answer(answer, this.#session);

  #closed(): void {
    this.share.total.leave(this);
    this.#requests.isAbandoned = true;
    if (this.#hasLeft && !this.#isHeld && !this.#isEnding) {
      // As in Redis, what was read before the end is done: its client may have waited for nothing.
      this.#session.replyMode = "off";
      this.#work();
    } else {
      this.#isEnding = true;
      this.#endSession();
    }
  }

  #endSession(): void {
    this.#requests.endAdmission();
    this.#context.clients.close(this.#session);
  }
}
