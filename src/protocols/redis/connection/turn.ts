// What a connection does for a request that does not go to the executor as a data command.

import { calledCommand, type CommandSpec, type Trait } from "../commands/spec.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { CommandRecorder, SentCommand } from "../session/command-recorder.ts";
import type { Session } from "../session/session.ts";

/** What is to be done for a request that is no command on data. */
export class Turn {
  /** Undefined for a command that does not exist. */
  readonly spec: CommandSpec | undefined;
  readonly name: string | undefined;
  readonly execute: () => Answer | Promise<Answer>;
  /** For what is recorded of it. */
  readonly sent: Omit<SentCommand, "name">;

  constructor(
    spec: CommandSpec | undefined,
    execute: () => Answer | Promise<Answer>,
    sent: Omit<SentCommand, "name"> = { args: [] },
  ) {
    this.spec = spec;
    this.name = spec?.name;
    this.execute = execute;
    this.sent = sent;
  }

  /** Of the command or of its subcommand. */
  has(trait: Trait): boolean {
    const { spec, sent } = this;
    return spec !== undefined && calledCommand(spec, sent.args).traits.includes(trait);
  }
}

/** The command is not executed. */
export class Refusal extends Turn {}

/** It is beyond the limit on the rate. */
export class RateRefusal extends Refusal {}

/** The command waits for EXEC. */
export class Queuing extends Turn {}

/** The command may wait for other clients. */
export class Waiting extends Turn {}

export function recordTurn(
  recorder: CommandRecorder,
  session: Session,
  turn: Turn,
  answer: Answer,
  elapsedMs: number,
): void {
  const { name, sent } = turn;
  const isQueued = turn instanceof Queuing;
  if (turn instanceof Refusal || (isQueued && answer instanceof ErrorReply)) {
    recorder.refused(session, name, answer);
  } else if (name !== undefined && !isQueued) {
    const { args, typedName } = sent;
    recorder.answered(session, { name, args, typedName }, answer, elapsedMs);
  }
}
