// A parsed request, as both parsers give it to the connection.

import type { Output } from "../../../net/listener/index.ts";
import { type ClientCommand, deletionFor } from "../commands/outdated.ts";
import { type Answer, Refusal } from "../commands/result.ts";
import { refusalOf } from "../refusals.ts";
import type { AccessTimes } from "../session/access-times.ts";
import type { Session } from "../session/session.ts";

/** A request for data, or one whose answer is known already. */
export interface Request {
  readonly commands: readonly ClientCommand[];
  /** Those to its commands begin at `from`. */
  answer(output: Output, answers: readonly Answer[], from: number, accessTimes: AccessTimes): void;
  /** Its client is told nothing, not even of a refusal. */
  readonly isSilent?: boolean;
  /** Its reads do not count as accesses. */
  readonly isUnnoticed?: boolean;
  /** What `stats` counts it as, in place of its commands. */
  readonly counter?: "cmd_meta" | "store_too_large" | "store_no_memory";
  /** What is left of it, to be asked for once it is answered. */
  readonly rest?: (() => Request | undefined) | undefined;
}

/** Resolves with what is to be run next, when the client has read most of the answer so far. */
type Run = (session: Session, output: Output) => void | Promise<Action | void>;

/** A request about the connection or the member. It waits until all before it are answered. */
export class Action {
  readonly run: Run;

  constructor(run: Run) {
    this.run = run;
  }
}

/** An action that the member may refuse or fail at. `refuse` tells the client. */
export function refusableAction(
  run: Run,
  refuse: (output: Output, refusal: Refusal) => void,
): Action {
  return new Action(async (session, output) => {
    try {
      return await run(session, output);
    } catch (error) {
      return refuse(output, refusalOf(error));
    }
  });
}

export function writeRefusalLine(output: Output, { text }: Refusal): void {
  output.ascii(`${text}\r\n`);
}

export interface Parser {
  /** The next request, if all of it has come. */
  next(session: Session): Request | Action | undefined;
}

export function answerOnly(answer: (output: Output) => void): Request {
  return { commands: [], answer };
}

/**
 * In place of a request whose value is not taken: deletes the value that this outdates. `answer` is
 * given the refusal of that, if there is one.
 */
export function refuseValue(
  refused: Request | Action,
  counter: "store_too_large" | "store_no_memory",
  answer: (output: Output, refusal: Refusal | undefined) => void,
): Request {
  const commands = refused instanceof Action ? [] : refused.commands;
  const deletions = commands.flatMap((command) => deletionFor(command) ?? []);
  return {
    commands: deletions,
    counter,
    answer(output, answers, from) {
      const given = deletions.length === 0 ? undefined : answers[from];
      answer(output, given instanceof Refusal ? given : undefined);
    },
  };
}

/** For requests whose client wants no answer. */
export const silence: Request = answerOnly(() => undefined);
