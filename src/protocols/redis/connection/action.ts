// Actions: what a connection does for a request that does not go to the executor in a batch.

import { calledCommand, type CommandSpec, type Trait } from "../commands/spec.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { CommandRecorder, SentCommand } from "../session/command-recorder.ts";
import type { Session } from "../session/session.ts";

/** A command on the connection or the member, unless a subclass says otherwise. */
export class Action {
  /** Undefined for a command that does not exist. */
  readonly spec: CommandSpec | undefined;
  readonly name: string | undefined;
  readonly execute: () => Answer | Promise<Answer>;
  /** For statistics and SLOWLOG. */
  readonly sent: Omit<SentCommand, "name">;
  /** For the audit trail, if it is not executed. */
  refusedArgs: SentCommand["args"] = [];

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

  /** Whether the command or its subcommand has the trait. */
  has(trait: Trait): boolean {
    const { spec, sent } = this;
    return spec !== undefined && calledCommand(spec, sent.args).traits.includes(trait);
  }
}

/** The command is not executed. */
export class Refusal extends Action {}

/** The client has exceeded its rate limit. */
export class RateRefusal extends Refusal {}

/** The command waits for EXEC. */
export class Queuing extends Action {}

/** The command may block. */
export class Blocking extends Action {}

export function recordAction(
  recorder: CommandRecorder,
  session: Session,
  action: Action,
  answer: Answer,
  elapsedMs: number,
): void {
  const { name, sent } = action;
  const isQueued = action instanceof Queuing;
  if (action instanceof Refusal || (isQueued && answer instanceof ErrorReply)) {
    recorder.refused(session, name, answer);
    recorder.audit(session, { name: name ?? "", args: action.refusedArgs }, answer);
  } else if (name !== undefined && !isQueued) {
    const { args, typedName } = sent;
    recorder.answered(session, { name, args, typedName }, answer, elapsedMs);
  }
}
