// The loop of one connection: reads requests, has them executed in their order, and writes the
// answers in the same order.
//
// Requests that came together are executed together, so that a pipeline of writes becomes one entry
// of the log. While answers are awaited nothing further is executed.

import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { QuorateError } from "../../base/index.ts";
import {
  type Admission,
  BufferedShare,
  bulkBytesMin,
  BulkWriter,
  type Holder,
  mediumRequestBytesMin,
  Output,
  PipelinedSocket,
  type Sender,
  type WatchedSocket,
} from "../../net/listener/index.ts";
import { showsOutage } from "../../admission/index.ts";
import type { MemcachedCommand } from "../../wire/index.ts";
import { type Answer, Refusal } from "./commands/result.ts";
import { BinaryParser } from "./protocol/binary-parser.ts";
import { Input } from "./protocol/input.ts";
import { answerOnly, type Parser, type Request, Turn } from "./protocol/request.ts";
import { TextParser } from "./protocol/text-parser.ts";
import { refusalOf } from "./refusals.ts";
import type { MemcachedMember } from "./session/member.ts";
import { Session } from "./session/session.ts";

/** Executed together at most. */
const batchCommandsMax = 256;
/** Others have their turn after so long, milliseconds. */
const turnMsMax = 10;
/** Answers are given to the socket when there are so many, and when all are ready. */
const writtenBytesMax = 64 * 1024;

/** A request that waits for the limit on the rate asks again after this. */
const ratePauseMs = 100;
const ratePause = new Turn(
  ({ member }) => new Promise((resolve) => member.clock.after(ratePauseMs, () => resolve())),
);

/** First byte of every binary request. */
export const binaryMagic = 0x80;

export class Connection implements Holder, Sender {
  readonly share: BufferedShare;
  /** When the client last sent or took something. */
  paceMs: number = performance.now();
  readonly #socket: Socket;
  readonly #watched: WatchedSocket;
  readonly #pipeline: PipelinedSocket;
  readonly #member: MemcachedMember;
  readonly #input = new Input();
  readonly #output = new Output();
  readonly #session: Session;
  /** Looked at once for each part of the work, since that takes time itself. */
  #nowMs = 0;
  #parser: Parser | undefined;
  /** What follows the requests that are executed together. */
  #next: Turn | undefined;
  /** Of the last request. */
  #rest: Request["rest"];
  /** Waits for the limit on the rate, since a refusal would lose it unnoticed. */
  #delayed: Request | undefined;
  /** Of the long value that is being read or executed. */
  #admission: Admission | undefined;
  /** A request was executed since that was asked for, so the value is done with. */
  #isAdmissionUsed = false;
  #writer: BulkWriter | undefined;
  #isWaiting = false;
  /** The client has closed its side. */
  #hasLeft = false;
  #isEnding = false;
  /** Answers wait for the end of this turn. */
  #isLeaving = false;

  constructor(socket: Socket, member: MemcachedMember, watched: WatchedSocket) {
    this.#socket = socket;
    this.#watched = watched;
    this.#pipeline = new PipelinedSocket(socket, watched, member.input, this.#onRoom);
    this.#member = member;
    this.share = new BufferedShare(watched.share.total);
    this.#session = new Session(member, socket, () => this.end());
    member.sessions.add(this.#session);
    member.statistics.counts.total_connections++;
    this.share.total.join(this);
    member.input.onChunk(socket, (chunk) => this.#read(chunk));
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

  readonly #onRoom = (): void => {
    this.#nowMs = performance.now();
    this.paceMs = this.#nowMs;
    this.#work();
  };

  #read(chunk: Buffer): void {
    if (this.#isEnding) {
      return;
    }
    this.#member.statistics.counts.bytes_read += chunk.length;
    this.#nowMs = performance.now();
    this.paceMs = this.#nowMs;
    this.#input.feed(chunk, this.#isHeldBack);
    this.#watched.heard();
    this.#work();
  }

  /** Keeps the total of what clients make the member hold. Who is gone has left it for good. */
  #count(): void {
    const sizeBytes = this.#input.sizeBytes + (this.#delayed?.commands[0]?.value.length ?? 0);
    const { bytes, total } = this.share;
    if (!this.#socket.destroyed && (sizeBytes > total.smallBytesMax || bytes > 0)) {
      this.share.set(sizeBytes);
    }
  }

  /** Executes what has come, until an answer must be waited for, or the client must read. */
  #work(): void {
    const untilMs = this.#nowMs + turnMsMax;
    const pipeline = this.#pipeline;
    let needsInput = false;
    while (!this.#isWaiting && !this.#isEnding && pipeline.mayExecute(this.#input.sizeBytes)) {
      needsInput = !this.#step();
      if (needsInput) {
        this.#isEnding = this.#hasLeft;
        break;
      }
      this.#isAdmissionUsed = true;
      if (!this.#isWaiting && this.#nowMs > untilMs) {
        this.#isWaiting = true;
        this.#member.input.giveWay(this.#goOn);
      }
      if (this.#output.sizeBytes > writtenBytesMax) {
        this.flush();
      }
    }
    if (!this.#isWaiting) {
      if (this.#output.sizeBytes > 0 && !this.#isLeaving) {
        this.#isLeaving = true;
        this.#member.coalescer.add(this);
      }
      this.#finish();
    }
    this.#regulate(needsInput);
    this.#count();
  }

  /** The rest of a long value is read when it has its turn. */
  #regulate(needsInput: boolean): void {
    const { wantedBytes, sizeBytes } = this.#input;
    const isInUse = this.#isWaiting && this.#delayed === undefined;
    if (this.#isEnding || (this.#isAdmissionUsed && !isInUse)) {
      this.#endAdmission();
    }
    if (needsInput && !this.#isEnding && wantedBytes > mediumRequestBytesMin) {
      this.#admission ??= this.#member.mediumRequests.ask(wantedBytes, this.#onRoom);
      this.#isAdmissionUsed = false;
    }
    const waitingBytes = needsInput ? 0 : sizeBytes;
    const isThrottled = this.#writer?.isHeldBack === true && this.#admission === undefined;
    this.#pipeline.regulate(
      this.#isHeldBack || isThrottled ? Number.POSITIVE_INFINITY : waitingBytes,
    );
  }

  get #isHeldBack(): boolean {
    return this.#admission?.isGranted === false;
  }

  #endAdmission(): void {
    if (this.#admission !== undefined) {
      this.#member.mediumRequests.release(this.#admission);
      this.#admission = undefined;
    }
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
      if (next instanceof Turn) {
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
    const turn = this.#next;
    this.#next = undefined;
    if (turn !== undefined) {
      const done = turn.run(this.#session, this.#output);
      // It may end without a turn of the event loop, as may those that follow.
      this.#settle(done && done.then((following) => setImmediate(following)), (following) => {
        this.#next = following ?? undefined;
      });
    }
    return turn !== undefined;
  }

  #parse(): Request | Turn | undefined {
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
    if (next === undefined || next instanceof Turn) {
      return next;
    }
    try {
      this.#session.checkRate();
      return next;
    } catch (error) {
      if (next.isSilent === true) {
        this.#delayed = next;
        return ratePause;
      }
      const refusals = next.commands.map(() => refusalOf(error));
      const { accessTimes } = this.#member;
      return answerOnly((output) => next.answer(output, refusals, 0, accessTimes));
    }
  }

  #execute(requests: readonly Request[], commands: readonly MemcachedCommand[]): void {
    const { accessTimes, metrics, statistics } = this.#member;
    const sinceMs = this.#nowMs;
    commands.forEach((command) => metrics.started(command));
    const running = this.#run(commands);
    if (running instanceof Promise) {
      this.#countWrites(commands, running);
    }
    this.#settle(running, (answers) => {
      this.#nowMs = performance.now();
      const elapsedMs = this.#nowMs - sinceMs;
      commands.forEach((command, at) => {
        metrics.ended(command, answers[at] as Answer, elapsedMs);
      });
      if (showsOutage(this.#member.requests.handle, elapsedMs)) {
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

  #countWrites(commands: readonly MemcachedCommand[], answered: Promise<unknown>): void {
    const sizeBytes = commands.reduce((sum, { value }) => sum + value.length, 0);
    if (sizeBytes >= bulkBytesMin) {
      this.#writer ??= new BulkWriter(this.#onRoom);
      this.#member.writeBacklog.add(this.#writer, sizeBytes, answered);
    }
  }

  #run(commands: readonly MemcachedCommand[]): readonly Answer[] | Promise<readonly Answer[]> {
    if (commands.length === 0) {
      return [];
    }
    try {
      return this.#member.data.run(this.#session.caller, commands);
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
    value.then(onValue).then(this.#goOn, (error: unknown) => {
      this.#socket.destroy();
      queueMicrotask(() => {
        throw error;
      });
    });
  }

  readonly #goOn = (): void => {
    this.#isWaiting = false;
    this.#nowMs = performance.now();
    this.#work();
  };

  flush(): void {
    this.#isLeaving = false;
    if (this.#output.sizeBytes > 0) {
      this.#member.statistics.counts.bytes_written += this.#output.sizeBytes;
      this.#pipeline.flush(this.#output);
    }
  }

  #closed(): void {
    this.#isEnding = true;
    this.#endAdmission();
    this.share.total.leave(this);
    this.#member.sessions.delete(this.#session);
  }
}
