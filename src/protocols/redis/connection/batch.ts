// Commands of one connection that are executed together.
//
// Many clients share one connection among all their callers, so transactions, messages and PING
// stand between their other commands. If each of these ended a batch, the connection would wait for
// the disks or the leader each time. So a transaction joins the batch as commands that stay
// together. What concerns only the connection is executed at once, and its answer is kept for its
// place.

import type { Services } from "../admin/services.ts";
import { errorReplyOf } from "../errors.ts";
import type { DataCommand } from "../executor/contract.ts";
import { recordsOf } from "../executor/command-cost.ts";
import type { Answer } from "../resp/answer.ts";
import type { Session } from "../session/session.ts";
import { takeTransaction } from "../admin/transaction.ts";
import { Queuing, Refusal, type Turn } from "./turn.ts";

/**
 * Executed together at most, but for the rest of a transaction.
 * @limit redis: Pipelined commands that share a round of replication. The rest wait for the next.
 */
export const batchCommandsMax = 256;
/** Beyond so many records the next commands wait, and others have their turn. */
const batchRecordsMax = 4_096;
/**
 * A dump of that size may have to be restored in steps, which is possible only while no later
 * command of its connection is on its way to the log.
 */
const largeDumpBytesMin = 32 * 1024;
const turnsMax = 1_024;

/** They never wait, and neither depend on the commands before them nor change what these do. */
const independent: ReadonlySet<string | undefined> = new Set(
  "discard echo multi ping select unwatch wait".split(" "),
);

/** What is answered before the command at `at`, or in place of `count` commands from there on. */
export interface BatchTurn {
  readonly turn: Turn;
  readonly at: number;
  /** Of a transaction; 0 for what has its answer. */
  readonly count: number;
  readonly answer: Answer;
}

export class Batch {
  readonly commands: DataCommand[];
  /** In their order. */
  turns: BatchTurn[] | undefined;
  #recordCount = 0;

  constructor(first?: DataCommand) {
    // A list that is begun with its first command takes a third of the memory.
    this.commands = first === undefined ? [] : [first];
    this.#recordCount = first === undefined ? 0 : weightOf(first);
  }

  get isFull(): boolean {
    return (
      this.commands.length >= batchCommandsMax ||
      this.#recordCount >= batchRecordsMax ||
      (this.turns?.length ?? 0) >= turnsMax
    );
  }

  add(command: DataCommand): void {
    this.commands.push(command);
    this.#recordCount += weightOf(command);
  }

  /** False for a turn that must wait until the commands before it are answered. */
  take(
    turn: Turn,
    session: Session,
    services: Pick<Services, "admission" | "executor" | "monitors">,
  ): boolean {
    const { tracked } = session;
    if (turn instanceof Refusal || services.executor.pause.isOn || tracked?.caching !== undefined) {
      return false;
    }
    const at = this.commands.length;
    if (turn instanceof Queuing || independent.has(turn.name)) {
      this.#note({ turn, at, count: 0, answer: answerOf(turn) });
      return true;
    }
    const queued = turn.name === "exec" ? takeTransaction(session, services) : undefined;
    if (queued !== undefined) {
      queued.forEach((command) => this.add(command));
      this.#note({ turn, at, count: queued.length, answer: undefined });
    }
    return queued !== undefined;
  }

  /** What follows so many commands and turns. */
  behind(commandCount: number, turnCount: number): Batch {
    const rest = new Batch();
    this.commands.slice(commandCount).forEach((command) => rest.add(command));
    rest.turns = this.turns
      ?.slice(turnCount)
      .map((each) => ({ ...each, at: each.at - commandCount }));
    return rest;
  }

  #note(turn: BatchTurn): void {
    this.turns ??= [];
    this.turns.push(turn);
  }
}

function weightOf(command: DataCommand): number {
  const dump = command.name === "restore" ? command.args[2] : undefined;
  return (dump?.length ?? 0) >= largeDumpBytesMin ? batchRecordsMax : recordsOf(command);
}

function answerOf({ execute }: Turn): Answer {
  try {
    return execute() as Answer;
  } catch (error) {
    return errorReplyOf(error);
  }
}
