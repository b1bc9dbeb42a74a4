// Runs the commands of one request of the dashboard as a Redis client that lives for that request.
// They are dispatched, checked and recorded like those of a connection.

import { protectedModeText } from "../../../admission/index.ts";
import { utf8 } from "../../../base/index.ts";
import type { Context } from "../admin/command.ts";
import { information } from "../admin/information.ts";
import { latin1, latin1Bytes } from "../commands/arguments/arguments.ts";
import { Action, Queuing, recordAction } from "../connection/action.ts";
import { Batch } from "../connection/batch.ts";
import { BatchAnswers } from "../connection/batch-answers.ts";
import { dispatch } from "../connection/dispatch.ts";
import { isPausedAction, isPausedWrite } from "../connection/paused-commands.ts";
import { errorReplyOf } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import { type Answer, Pushes } from "../resp/answer.ts";
import { splitInline } from "../resp/inline-request.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { ProtocolVersion } from "../resp/reply-writer.ts";
import type { Request } from "../resp/request-parser.ts";
import { ScriptCalls } from "../session/command-recorder.ts";
import type { Link, Session } from "../session/session.ts";
import { refusalOfAll } from "./request-refusals.ts";
import type { CommandReplies, CommandRequest, RequestOrigin } from "./shapes.ts";
import { ReplyExcerpts } from "./shown-reply.ts";

const ended = new ErrorReply("ERR this client was disconnected");

export class RequestClient implements Link {
  readonly address: string;
  readonly token: string | undefined;
  readonly isEncrypted: boolean;
  readonly isLocalOrCertified: boolean;
  readonly localAddress = "";
  readonly readBytes = 0;
  readonly unsentBytes = 0;
  protocolVersion: ProtocolVersion = 2;
  isEnding = false;
  readonly #context: Context;
  readonly #session: Session;

  constructor(context: Context, origin: RequestOrigin) {
    this.address = origin.address;
    this.token = origin.token;
    this.isEncrypted = origin.isEncrypted;
    this.isLocalOrCertified = origin.isLocalOrCertified;
    this.#context = context;
    this.#session = context.clients.open(this);
    this.#session.name = "dashboard";
    origin.onClosed?.(() => this.end());
  }

  /** The client ends with it. */
  async run(request: CommandRequest): Promise<CommandReplies> {
    const session = this.#session;
    const excerpts = new ReplyExcerpts();
    const replies = [];
    session.databaseIndex = request.databaseIndex;
    try {
      for (const each of await this.#prepare(request)) {
        replies.push(excerpts.of(await this.#execute(each)));
      }
    } catch (error) {
      replies.push(excerpts.of(errorReplyOf(error)));
    } finally {
      this.end();
    }
    return { replies, databaseIndex: session.databaseIndex };
  }

  /** HTTP has bounded the request already. */
  refuses(): boolean {
    return false;
  }

  watchAbandonment(): () => boolean {
    return () => this.isEnding;
  }

  information(sections: readonly string[]): Promise<string> {
    return information(this.#session, sections, this.#context);
  }

  /** It subscribes to nothing, but another client may redirect its invalidations here. */
  send(): void {}

  end(): void {
    this.isEnding = true;
    this.#context.clients.close(this.#session);
  }

  drop(): void {
    this.end();
  }

  /** Throws ErrorReply if the request is refused as a whole. */
  async #prepare(request: CommandRequest): Promise<Request[]> {
    const { databaseIndex, commands, watched, isReadOnly } = request;
    const session = this.#session;
    if (session.access.isDenied) {
      throw new ErrorReply(`DENIED ${protectedModeText}`);
    }
    const requests = (typeof commands === "string" ? wordsOfLines(commands) : commands).flatMap(
      ([name, ...args]) => (name === undefined ? [] : [{ name, args, isTooLarge: false }]),
    );
    const refusal = refusalOfAll(this.#context.commands, requests, isReadOnly);
    if (refusal !== undefined) {
      throw refusal;
    }
    if (watched !== undefined) {
      // Whether a key has a version must be as secret as the key.
      if (!session.access.mayRead(databaseIndex, watched.key)) {
        throw new ErrorReply("NOPERM No permissions to access a key");
      }
      const seen = [{ databaseIndex, ...watched }];
      await session.watched.add(databaseIndex, [watched.key], () => Promise.resolve(seen));
    }
    return requests;
  }

  async #execute(request: Request): Promise<Reply> {
    const { executor, recorder, statistics } = this.#context;
    const session = this.#session;
    const decided = dispatch(session, request, this.#context);
    const isPaused =
      decided instanceof Action
        ? isPausedAction(decided, session, executor.pause)
        : executor.pause.isOn && executor.pause.stops(isPausedWrite(decided));
    if (isPaused) {
      await executor.pause.over();
    }
    if (this.isEnding) {
      throw ended;
    }
    statistics.commands++;
    if (decided.name !== undefined && !(decided instanceof Queuing)) {
      recorder.started(decided.name);
    }
    const answer = await (decided instanceof Action ? this.#act(decided) : this.#onData(decided));
    return answer instanceof Pushes ? answer.messages : answer === undefined ? ended : answer;
  }

  async #act(action: Action): Promise<Answer> {
    const sinceMs = performance.now();
    const answer = await Promise.try(action.execute).catch(errorReplyOf);
    const elapsedMs = performance.now() - sinceMs;
    recordAction(this.#context.recorder, this.#session, action, answer, elapsedMs);
    return answer;
  }

  async #onData(command: DataCommand): Promise<Answer> {
    const [context, session] = [this.#context, this.#session];
    const [batch, calls, sinceMs] = [new Batch(command), new ScriptCalls(), performance.now()];
    const running = Promise.try(() =>
      context.executor.commands.run(session.caller, batch.commands, calls.observe(undefined)),
    );
    context.blocked.signalReady(batch.commands);
    const [reply] = await running.catch((error: unknown) => [errorReplyOf(error)]);
    let answer: Answer;
    const take = (given: Answer): void => void (answer = given);
    new BatchAnswers(session, context, batch, calls, sinceMs, take).end(1, () => reply as Reply);
    return answer;
  }
}

/** Throws ErrorReply. */
function wordsOfLines(text: string): Uint8Array[][] {
  return text.split("\n").map((line) => {
    const words = splitInline(latin1(utf8(line)));
    if (words === undefined) {
      throw new ErrorReply("ERR a quote is not closed, or something follows it without a blank");
    }
    return words.map(latin1Bytes);
  });
}
