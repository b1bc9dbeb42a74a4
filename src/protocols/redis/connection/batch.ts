// A batch: pipelined commands of one connection that are executed together.
//
// Many clients share one connection among all their callers, so MULTI, PUBLISH and PING appear
// between other commands. If each of these ended a batch, the connection would wait for the disks
// or the leader each time. So a transaction joins the batch as an atomic group. A command that
// concerns only the connection is executed at once, and its reply is kept for its position.

import type { Services } from "../admin/services.ts";
import { takeTransaction } from "../admin/transaction.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { errorReplyOf } from "../errors.ts";
import { recordsOf } from "../executor/command-cost.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import type { Session } from "../session/session.ts";
import { Queuing, Refusal, type Action } from "./action.ts";

/**
 * A transaction may take a batch past it.
 * @limit redis: Pipelined commands that share a round of replication. The rest wait for the next.
 */
export const batchCommandsMax = 256;
/** Beyond this estimate the next commands wait, so that other clients are served. */
const batchRecordsMax = 4_096;
const actionsMax = 1_024;

/** An action that is answered before the command at `at`, or instead of `count` commands. */
export interface BatchAction {
  readonly action: Action;
  readonly at: number;
  /** The commands of a transaction; 0 for an action that has its answer. */
  readonly count: number;
  readonly answer: Answer;
}

export class Batch {
  readonly commands: DataCommand[];
  /** In their order. */
  actions: BatchAction[] | undefined;
  #recordCount = 0;

  constructor(first?: DataCommand) {
    // An array literal with its first element takes a third of the memory.
    this.commands = first === undefined ? [] : [first];
    this.#recordCount = first === undefined ? 0 : weightOf(first);
  }

  get isFull(): boolean {
    return (
      this.commands.length >= batchCommandsMax ||
      this.#recordCount >= batchRecordsMax ||
      (this.actions?.length ?? 0) >= actionsMax
    );
  }

  add(command: DataCommand): void {
    this.commands.push(command);
    this.#recordCount += weightOf(command);
  }

  /** False for an action that must wait until the commands before it are answered. */
  take(
    action: Action,
    session: Session,
    services: Pick<Services, "admission" | "executor" | "monitors">,
  ): boolean {
    const { tracked } = session;
    if (
      action instanceof Refusal ||
      services.executor.pause.isOn ||
      tracked?.caching !== undefined
    ) {
      return false;
    }
    const at = this.commands.length;
    if (action instanceof Queuing || action.has("independent")) {
      this.#addAction({ action, at, count: 0, answer: answerOf(action) });
      return true;
    }
    const queued = action.has("executesQueue") ? takeTransaction(session, services) : undefined;
    if (queued !== undefined) {
      queued.forEach((command) => this.add(command));
      this.#addAction({ action, at, count: queued.length, answer: undefined });
    }
    return queued !== undefined;
  }

  /** The batch without its first commands and actions. */
  behind(commandCount: number, actionCount: number): Batch {
    const rest = new Batch();
    this.commands.slice(commandCount).forEach((command) => rest.add(command));
    rest.actions = this.actions
      ?.slice(actionCount)
      .map((each) => ({ ...each, at: each.at - commandCount }));
    return rest;
  }

  #addAction(action: BatchAction): void {
    this.actions ??= [];
    this.actions.push(action);
  }
}

function weightOf({ name, args }: DataCommand): number {
  return recordsOf(loggedCommands.get(name) as Command, args);
}

function answerOf({ execute }: Action): Answer {
  try {
    return execute() as Answer;
  } catch (error) {
    return errorReplyOf(error);
  }
}
