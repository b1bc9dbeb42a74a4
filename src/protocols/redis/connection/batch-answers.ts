// Answers commands that are executed together, in their order. The first ones may be answered while
// others are still executed.

import type { Services } from "../admin/services.ts";
import { publishingCommandOf, usesShardChannels } from "../commands/publishing.ts";
import { AbortedTransaction, abortOf } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { ScriptCalls } from "../session/command-recorder.ts";
import type { Session } from "../session/session.ts";
import type { Batch, BatchTurn } from "./batch.ts";
import { recordTurn } from "./turn.ts";

type Parts = Pick<Services, "recorder" | "subscriptions">;

export class BatchAnswers {
  readonly #session: Session;
  readonly #parts: Parts;
  readonly #batch: Batch;
  readonly #calls: ScriptCalls | undefined;
  readonly #sinceMs: number;
  readonly #answer: (answer: Answer) => void;
  #answered = 0;
  #turnsAnswered = 0;

  /** `calls` has what scripts among them call. */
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
   * Answers the commands before `count` that have no answer yet, but for a transaction that goes
   * on behind them. With `hasFailed` no reply is that of its command.
   */
  upTo(count: number, replyOf: (at: number) => Reply, hasFailed = false): void {
    const elapsedMs = performance.now() - this.#sinceMs;
    const { tracked } = this.#session;
    for (;;) {
      const turn = this.#batch.turns?.[this.#turnsAnswered];
      if (turn?.at === this.#answered && turn.at + turn.count <= count) {
        this.#turnsAnswered++;
        this.#answerTurn(turn, replyOf, hasFailed, elapsedMs);
      } else if (this.#answered < count && turn?.at !== this.#answered) {
        const reply = this.#take(replyOf, elapsedMs);
        tracked?.beforeReply();
        this.#answer(reply);
        tracked?.afterReply();
      } else {
        return;
      }
    }
  }

  /** The same, and no other command is executed. */
  end(count: number, replyOf: (at: number) => Reply, hasFailed = false): void {
    this.upTo(count, replyOf, hasFailed);
    const { tracked } = this.#session;
    if (this.#calls !== undefined) {
      this.#parts.recorder.calledByScripts(this.#session, this.#calls);
    }
    tracked?.end();
    tracked?.forgetChoice();
  }

  /** What has no answer; undefined if all has. */
  get rest(): Batch | undefined {
    return this.#answered < this.#batch.commands.length
      ? this.#batch.behind(this.#answered, this.#turnsAnswered)
      : undefined;
  }

  #answerTurn(
    { turn, at, count, answer }: BatchTurn,
    replyOf: (at: number) => Reply,
    hasFailed: boolean,
    elapsedMs: number,
  ): void {
    const session = this.#session;
    const { recorder } = this.#parts;
    if (count === 0) {
      recordTurn(recorder, session, turn, answer, 0);
      this.#answer(answer);
      return;
    }
    const replies = Array.from({ length: count }, (_, index) => replyOf(at + index));
    let reply = abortOf(replies) ?? replyOf(at);
    if (hasFailed || reply instanceof AbortedTransaction) {
      this.#answered += count;
    } else {
      reply = this.#batch.commands.slice(at, at + count).map(({ name }) => {
        recorder.started(name);
        return this.#take(replyOf, elapsedMs);
      });
    }
    recordTurn(recorder, session, turn, reply, elapsedMs);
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
