// Writes the replies of a batch in order. The first ones may be written while others still execute.

import type { Services } from "../admin/services.ts";
import { publishingCommandOf, usesShardChannels } from "../commands/publishing.ts";
import { AbortedTransaction, abortOf } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { ScriptCalls } from "../session/command-recorder.ts";
import type { Session } from "../session/session.ts";
import type { Batch, BatchAction } from "./batch.ts";
import { recordAction } from "./action.ts";

type Parts = Pick<Services, "recorder" | "subscriptions">;

export class BatchAnswers {
  readonly #session: Session;
  readonly #parts: Parts;
  readonly #batch: Batch;
  readonly #calls: ScriptCalls | undefined;
  readonly #sinceMs: number;
  readonly #answer: (answer: Answer) => void;
  #answered = 0;
  #actionsAnswered = 0;

  /** `calls` collects what the scripts of the batch call. */
  constructor(
    session: Session,
    parts: Parts,
    batch: Batch,
    calls: ScriptCalls | undefined,
    sinceMs: number,
    answer: (answer: Answer) => void,
  ) {
    this.#session = session;
    this.#parts = parts;
    this.#batch = batch;
    this.#calls = calls;
    this.#sinceMs = sinceMs;
    this.#answer = answer;
  }

  /**
   * Answers the unanswered commands before `count`, except a transaction that continues past it.
   * With `hasFailed` the replies are the error of the whole batch.
   */
  upTo(count: number, replyOf: (at: number) => Reply, hasFailed = false): void {
    const elapsedMs = performance.now() - this.#sinceMs;
    const { tracked } = this.#session;
    for (;;) {
      const action = this.#batch.actions?.[this.#actionsAnswered];
      if (action?.at === this.#answered && action.at + action.count <= count) {
        this.#actionsAnswered++;
        this.#answerAction(action, replyOf, hasFailed, elapsedMs);
      } else if (this.#answered < count && action?.at !== this.#answered) {
        const reply = this.#take(replyOf, elapsedMs);
        tracked?.beforeReply();
        this.#answer(reply);
        tracked?.afterReply();
      } else {
        return;
      }
    }
  }

  /** As `upTo`, when no further command of the batch will be executed. */
  end(count: number, replyOf: (at: number) => Reply, hasFailed = false): void {
    this.upTo(count, replyOf, hasFailed);
    const { tracked } = this.#session;
    if (this.#calls !== undefined) {
      this.#parts.recorder.calledByScripts(this.#session, this.#calls);
    }
    tracked?.end();
    tracked?.forgetChoice();
  }

  /** The unanswered part of the batch, if any. */
  get rest(): Batch | undefined {
    return this.#answered < this.#batch.commands.length
      ? this.#batch.behind(this.#answered, this.#actionsAnswered)
      : undefined;
  }

  #answerAction(
    { action, at, count, answer }: BatchAction,
    replyOf: (at: number) => Reply,
    hasFailed: boolean,
    elapsedMs: number,
  ): void {
    const session = this.#session;
    const { recorder } = this.#parts;
    if (count === 0) {
      recordAction(recorder, session, action, answer, 0);
      this.#answer(answer);
      return;
    }
    const replies = Array.from({ length: count }, (_, index) => replyOf(at + index));
    let reply = abortOf(replies) ?? replyOf(at);
    if (hasFailed || reply instanceof AbortedTransaction) {
      for (const command of this.#batch.commands.slice(at, at + count)) {
        recorder.audit(session, command, reply);
      }
      this.#answered += count;
    } else {
      reply = this.#batch.commands.slice(at, at + count).map(({ name }) => {
        recorder.started(name);
        return this.#take(replyOf, elapsedMs);
      });
    }
    recordAction(recorder, session, action, reply, elapsedMs);
    session.tracked?.beforeReply();
    this.#answer(reply);
    for (let left = count; left > 0; left--) {
      session.tracked?.afterReply();
    }
  }

  /** The reply to the next command. */
  #take(replyOf: (at: number) => Reply, elapsedMs: number): Reply {
    const command = this.#batch.commands[this.#answered] as DataCommand;
    let reply = replyOf(this.#answered++);
    const publishing = publishingCommandOf(command.name);
    if (publishing !== undefined && !(reply instanceof ErrorReply)) {
      const channel = command.args[0] as Uint8Array;
      const isSharded = usesShardChannels(publishing);
      reply = this.#parts.subscriptions.allReceivers({ channel, isSharded });
    }
    this.#parts.recorder.answered(this.#session, command, reply, elapsedMs);
    return reply;
  }
}
