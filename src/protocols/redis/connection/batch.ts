// Commands of one connection that are executed together.
//
// Many clients share one connection among all their callers, so transactions, messages and PING
// stand between their other commands. If each of these ended a batch, the connection would wait for
// the disks or the leader each time. So a transaction joins the batch as commands that stay
// together. What concerns only the connection is executed at once, and its answer is kept for its
// place.

import type { Services } from "../admin/services.ts";
import { takeTransaction } from "../admin/transaction.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { errorReplyOf } from "../errors.ts";
import { recordsOf } from "../executor/command-cost.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import type { Session } from "../session/session.ts";
import { Queuing, Refusal, type Turn } from "./turn.ts";

/**
 * Executed together at most, but for the rest of a transaction.
 * @limit redis: Pipelined commands that share a round of replication. The rest wait for the next.
 */
export const batchCommandsMax = 256;
/** Beyond so many records the next commands wait, and others have their turn. */
const batchRecordsMax = 4_096;
const turnsMax = 1_024;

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
    if (turn instanceof Queuing || turn.has("independent")) {
      this.#note({ turn, at, count: 0, answer: answerOf(turn) });
      return true;
    }
    const queued = turn.has("executesQueue") ? takeTransaction(session, services) : undefined;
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

function weightOf({ name, args }: DataCommand): number {
  const command = loggedCommands.get(name) as Command;
  return command.endsBatch?.(args) === true ? batchRecordsMax : recordsOf(command, args);
}

function answerOf({ execute }: Turn): Answer {
  try {
    return execute() as Answer;
  } catch (error) {
    return errorReplyOf(error);
  }
}
