// What is recorded of each command that a client sent: for /metrics, INFO, SLOWLOG and LATENCY.

import type { CalledCommands } from "../commands/scripts/called-commands.ts";
import { commands } from "../commands/index.ts";
import { calledNameOf } from "../commands/subcommands.ts";
import type { OnExecuted } from "../executor/data-access.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Answer } from "../admin/command.ts";
import { Queuing, Refusal, type Turn } from "./dispatch.ts";
import type { Session } from "./session.ts";

export interface SentCommand {
  readonly name: string;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  readonly typedName?: Uint8Array | undefined;
}

/**
 * `elapsedMs` is the time until the answer was there, with the commit of a write. Of a command that
 * waited for an element it says nothing of its speed. `count` commands like this one took that long
 * each.
 */
export function recordAnswered(
  session: Session,
  sent: SentCommand,
  answer: unknown,
  elapsedMs: number,
  count = 1,
): void {
  const { name } = sent;
  const { member } = session;
  const { metrics, statistics, slowLog, latency } = member;
  metrics.ended(name, answer, elapsedMs, count);
  statistics.byCommand.ended(countedNameOf(session, sent), answer, elapsedMs, count);
  if (answer instanceof ErrorReply) {
    statistics.erred(answer.code);
    member.denials.note(session, sent, answer);
    session.isSentAway ||= member.outage.noteFailure(elapsedMs);
  }
  if (slowLog.wants(name, elapsedMs * 1_000) || latency.wants(elapsedMs)) {
    recordSlow(session, sent, elapsedMs);
  }
}

/** With that of the subcommand. */
function countedNameOf({ lastCommand }: Session, { name, args }: SentCommand): string {
  const onData = commands.get(name);
  if (onData !== undefined) {
    return calledNameOf(onData, args);
  }
  return lastCommand.startsWith(name) && lastCommand[name.length] === "|" ? lastCommand : name;
}

function recordSlow(
  session: Session,
  { name, args, typedName }: SentCommand,
  elapsedMs: number,
): void {
  const { member } = session;
  const { slowLog, latency } = member;
  const isBlocking = commands.get(name)?.flags.includes("blocking") === true;
  const workMs = isBlocking ? 0 : elapsedMs;
  // The commands of a transaction are recorded one by one.
  if (name !== "exec" && slowLog.wants(name, workMs * 1_000)) {
    slowLog.add({
      name,
      typedName,
      args,
      seconds: Math.floor(member.clock.wallMs() / 1_000),
      microseconds: workMs * 1_000,
      address: session.link.address,
      clientName: session.name,
    });
  }
  if (latency.wants(workMs)) {
    latency.add("command", workMs, Math.floor(member.clock.wallMs() / 1_000));
  }
}

export function recordTurn(session: Session, turn: Turn, answer: Answer, elapsedMs: number): void {
  const { name, sent } = turn;
  const isQueued = turn instanceof Queuing;
  if (turn instanceof Refusal || (isQueued && answer instanceof ErrorReply)) {
    recordRefused(session, name, answer);
  } else if (name !== undefined && !isQueued) {
    recordAnswered(
      session,
      { name, args: sent.args, typedName: sent.typedName },
      answer,
      elapsedMs,
    );
  }
}

/** It was not executed. `name` is undefined for a command that does not exist. */
function recordRefused(session: Session, name: string | undefined, error: unknown): void {
  const { denials, metrics, statistics } = session.member;
  if (name !== undefined) {
    metrics.ended(name, error, 0, 1);
    statistics.byCommand.rejected(name);
  }
  if (error instanceof ErrorReply) {
    statistics.erred(error.code);
    denials.note(session, { name: name ?? "", args: [] }, error);
  }
}

/** Gathers what scripts call while commands of a session are executed. */
export class ScriptCalls {
  /** By the place of the command; a read may run several times. */
  readonly #called = new Map<number, CalledCommands | undefined>();

  /** Hands on to `next`. */
  observe(next: OnExecuted | undefined): OnExecuted {
    return (at, happened, index, called) => {
      this.#called.set(at, called);
      next?.(at, happened, index, called);
    };
  }

  record(session: Session): void {
    const { member } = session;
    const { denials, statistics, monitors } = member;
    for (const called of this.#called.values()) {
      // Commands of several clients may have been executed together.
      if (called === undefined || called.isRecorded) {
        continue;
      }
      called.isRecorded = true;
      for (const [name, counts] of called.counts) {
        statistics.byCommand.calledByScript(name, counts);
      }
      for (const [code, count] of called.errors) {
        statistics.erred(code, count);
      }
      called.denied.forEach((missing) => denials.noteMissing(session, missing, "lua"));
      monitors.tellCalled(called.lines, member);
    }
  }
}
