// The loop of one connection: reads requests, has them executed in their order, and writes the
// answers in the same order.
//
// Requests that came together are executed together, so that a pipeline of writes becomes one entry
// of the log. While answers are awaited nothing further is executed.

import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { QuorateError } from "../../base/index.ts";
import {
  BufferedShare,
  type Holder,
  mediumRequestBytesMin,
  Output,
  PipelinedSocket,
  RequestThrottle,
  type Sender,
  type WatchedSocket,
} from "../../net/listener/index.ts";
import { showsOutage } from "../../admission/index.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../wire/index.ts";
import { type Answer, Refusal } from "./commands/result.ts";
import { BinaryParser } from "./protocol/binary-parser.ts";
import { Input } from "./protocol/input.ts";
import { answerOnly, type Parser, type Request, Action } from "./protocol/request.ts";
import { TextParser } from "./protocol/text-parser.ts";
import { refusalOf } from "./refusals.ts";
import type { MemcachedServices } from "./session/services.ts";
import { Session } from "./session/session.ts";

/** Executed together at most. */
const batchCommandsMax = 256;
/** The connection yields to others after so long. */
const sliceMsMax = 10;
/** Answers are given to the socket when there are so many, and when all are ready. */
const writtenBytesMax = 64 * 1024;

const rateRetry = new Action(({ client }) => client.rateRetry());
const tooManyRequests = refusalOf(new QuorateError("tooManyRequests"));

/** First byte of every binary request. */
export const binaryMagic = 0x80;

export class Connection implements Holder, Sender {
  readonly share: BufferedShare;
  /** When the client last sent or took something. */
  paceMs: number = performance.now();
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  readonly #pipeline: PipelinedSocket;
  readonly #services: MemcachedServices;
  readonly #input = new Input();
  readonly #output = new Output();
  readonly #session: Session;
  /** Looked at once for each part of the work, since that takes time itself. */
  #nowMs = 0;
  #parser: Parser | undefined;
  /** What follows the requests that are executed together. */
  #next: Action | undefined;
  /** Of the last request. */
  #rest: Request["rest"];
  /** Waits for the limit on the rate, since a refusal would lose it unnoticed. */
  #delayed: Request | undefined;
  readonly #throttle: RequestThrottle;
  /** A request was executed since memory was reserved for a long value, so that is done with. */
  #isReservationUsed = false;
  #isWaiting = false;
  /** The client has closed its side. */
  #hasLeft = false;
  #isEnding = false;
  /** Answers wait for the end of this tick. */
  #isFlushDue = false;

  constructor(socket: Socket, services: MemcachedServices, watched: WatchedSocket) {
    this.#socket = socket;
    this.#watched = watched;
    this.#pipeline = new PipelinedSocket(socket, watched, services.flowControl.input, this.#resume);
    this.#throttle = new RequestThrottle(services.flowControl, this.#resume);
    this.#services = services;
    this.share = new BufferedShare(watched.share.total);
    this.#session = new Session(services, socket, () => this.end());
    services.connectionCount++;
    services.statistics.counts.total_connections++;
    this.share.total.join(this);
    services.flowControl.input.onChunk(socket, (chunk) => this.#read(chunk));
    // What came before the end is still executed and answered.
    socket.allowHalfOpen = true;
    socket.once("end", () => {
      this.#hasLeft = true;
      this.#nowMs = performance.now();
      this.#work();
    });
    socket.once("close", () => this.#closed());
    socket.resume();
  }

  /** Ends after the answers that are due. */
  end(): void {
    this.#isEnding = true;
    queueMicrotask(() => this.#finish());
  }

  drop(): void {
    this.#socket.destroy();
  }

  readonly #resume = (): void => {
    this.#nowMs = performance.now();
    this.paceMs = this.#nowMs;
    this.#work();
  };

  #read(chunk: Buffer): void {
    if (this.#isEnding) {
      return;
    }
    this.#services.statistics.counts.bytes_read += chunk.length;
    this.#nowMs = performance.now();
    this.paceMs = this.#nowMs;
    this.#input.feed(chunk, this.#throttle.isQueued);
    this.#watched.heard();
    this.#work();
  }

  /** Updates this connection's share of the buffered total, unless it is closed. */
  #count(): void {
    const sizeBytes = this.#input.sizeBytes + (this.#delayed?.commands[0]?.value.length ?? 0);
    if (!this.#socket.destroyed) {
      this.share.setRequestBytes(sizeBytes);
    }
  }

  /** Executes what has come, until an answer must be waited for, or the client must read. */
  #work(): void {
    const untilMs = this.#nowMs + sliceMsMax;
    const pipeline = this.#pipeline;
    let needsInput = false;
    while (!this.#isWaiting && !this.#isEnding && pipeline.mayExecute(this.#input.sizeBytes)) {
      needsInput = !this.#step();
      if (needsInput) {
        this.#isEnding = this.#hasLeft;
        break;
      }
      this.#isReservationUsed = true;
      if (!this.#isWaiting && this.#nowMs > untilMs) {
        this.#isWaiting = true;
        this.#services.flowControl.input.giveWay(this.#continueWork);
      }
      if (this.#output.sizeBytes > writtenBytesMax) {
        this.flush();
      }
    }
    if (!this.#isWaiting) {
      if (this.#output.sizeBytes > 0 && !this.#isFlushDue) {
        this.#isFlushDue = true;
        this.#services.flowControl.coalescer.add(this);
      }
      this.#finish();
    }
    this.#regulate(needsInput);
    this.#count();
  }

  /** The rest of a long value is read when there is memory for it. */
  #regulate(needsInput: boolean): void {
    const throttle = this.#throttle;
    const { wantedBytes, sizeBytes } = this.#input;
    const isInUse = this.#isWaiting && this.#delayed === undefined;
    if (this.#isEnding || (this.#isReservationUsed && !isInUse)) {
      throttle.release();
    }
    if (needsInput && !this.#isEnding && wantedBytes > mediumRequestBytesMin) {
      throttle.reserve("mediumRequests", wantedBytes);
      this.#isReservationUsed = false;
    }
    const waitingBytes = needsInput ? 0 : sizeBytes;
    const isPaused = throttle.isQueued || throttle.isThrottled;
    this.#pipeline.regulate(isPaused ? Number.POSITIVE_INFINITY : waitingBytes);
  }

  /** Closes the connection when it shall end and nothing is under way. */
  #finish(): void {
    if (this.#isEnding && !this.#isWaiting && !this.#pipeline.isClosing) {
      this.flush();
      this.#pipeline.close();
    }
  }

  /** False when nothing is left to do. */
  #step(): boolean {
    const requests: Request[] = [];
    const commands: MemcachedCommand[] = [];
    while (this.#next === undefined && commands.length < batchCommandsMax) {
      const next = this.#parse();
      if (next === undefined) {
        break;
      }
      if (next instanceof Action) {
        this.#next = next;
      } else {
        requests.push(next);
        commands.push(...next.commands);
        this.#rest = next.rest;
      }
      if (this.#rest !== undefined) {
        break;
      }
    }
    if (requests.length > 0) {
      this.#execute(requests, commands);
      return true;
    }
    const action = this.#next;
    this.#next = undefined;
    if (action !== undefined) {
      const done = action.run(this.#session, this.#output);
      // It may end without a tick of the event loop, as may those that follow.
      this.#settle(done && done.then((following) => setImmediate(following)), (following) => {
        this.#next = following ?? undefined;
      });
    }
    return action !== undefined;
  }

  #parse(): Request | Action | undefined {
    const rest = this.#rest?.();
    this.#rest = undefined;
    if (rest !== undefined) {
      return rest;
    }
    if (this.#parser === undefined) {
      const { first } = this.#input;
      if (first === undefined) {
        return undefined;
      }
      this.#parser =
        first === binaryMagic ? new BinaryParser(this.#input) : new TextParser(this.#input);
    }
    const next = this.#delayed ?? this.#parser.next(this.#session);
    this.#delayed = undefined;
    if (next === undefined || next instanceof Action) {
      return next;
    }
    if (this.#session.client.takeRequest()) {
      return next;
    }
    if (next.isSilent === true) {
      this.#delayed = next;
      return rateRetry;
    }
    const refusals = next.commands.map(() => tooManyRequests);
    const { accessTimes } = this.#services;
    return answerOnly((output) => next.answer(output, refusals, 0, accessTimes));
  }

  #execute(requests: readonly Request[], commands: readonly MemcachedCommand[]): void {
    const { accessTimes, metrics, statistics } = this.#services;
    const sinceMs = this.#nowMs;
    commands.forEach((command) => metrics.started(command));
    const running = this.#run(commands);
    if (running instanceof Promise) {
      const sizeBytes = commands.reduce((sum, { value }) => sum + value.length, 0);
      this.#throttle.countWrites(sizeBytes, running);
    }
    this.#settle(running, (answers) => {
      this.#nowMs = performance.now();
      const elapsedMs = this.#nowMs - sinceMs;
      commands.forEach((command, at) => {
        metrics.ended(command, answers[at] as Answer, elapsedMs);
        if (command.action === MemcachedCommandAction.FLUSH) {
          this.#auditFlush(command, answers[at] as Answer);
        }
      });
      if (showsOutage(this.#services.admission.handle, elapsedMs)) {
        // Clients look for another server when their connection closes. What they have sent since
        // is dropped: executed after the outage, it would overwrite what they write there.
        this.#isEnding ||= answers.some((answer) => answer instanceof Refusal);
      }
      let from = 0;
      for (const request of requests) {
        request.answer(this.#output, answers, from, accessTimes);
        const isNoticed = request.isUnnoticed !== true;
        const { counter } = request;
        if (counter !== undefined) {
          statistics.counts[counter]++;
        }
        for (const command of request.commands) {
          const answer = answers[from++] as Answer;
          if (counter === undefined) {
            statistics.count(command, answer);
          }
          if (isNoticed) {
            accessTimes.note(command, answer);
          }
        }
      }
    });
  }

  #auditFlush({ expirySeconds }: MemcachedCommand, answer: Answer): void {
    const { handle, callers } = this.#services.admission;
    const { client } = this.#session;
    handle.audit.record({
      protocol: "memcached",
      action: "flush_all",
      subject: expirySeconds === 0 ? "" : `delay ${expirySeconds}`,
      user: callers.userOf(client),
      address: client.address,
      outcome: answer instanceof Refusal ? answer.text : "ok",
    });
  }

  #run(commands: readonly MemcachedCommand[]): readonly Answer[] | Promise<readonly Answer[]> {
    if (commands.length === 0) {
      return [];
    }
    try {
      return this.#services.executor.run(this.#session.client.caller, commands);
    } catch (error) {
      if (!(error instanceof QuorateError)) {
        throw error;
      }
      // The login has become void.
      return commands.map(() => refusalOf(error));
    }
  }

  /** Calls back at once when there is nothing to wait for. */
  #settle<T>(value: T | Promise<T>, onValue: (value: T) => void): void {
    if (!(value instanceof Promise)) {
      onValue(value);
      return;
    }
    this.#isWaiting = true;
    value.then(onValue).then(this.#continueWork, (error: unknown) => {
      this.#socket.destroy();
      queueMicrotask(() => {
        throw error;
      });
    });
  }

  readonly #continueWork = (): void => {
    this.#isWaiting = false;
    this.#nowMs = performance.now();
    this.#work();
  };

  flush(): void {
    this.#isFlushDue = false;
    if (this.#output.sizeBytes > 0) {
      this.#services.statistics.counts.bytes_written += this.#output.sizeBytes;
      this.#pipeline.flush(this.#output);
    }
  }

  #closed(): void {
    this.#isEnding = true;
    this.#throttle.release();
    this.share.total.leave(this);
    this.#session.isClosed = true;
    this.#services.connectionCount--;
  }
}
