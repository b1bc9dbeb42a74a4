// Batches the writes of all connections into entries of the log, and returns each its replies.

import { WriteBatcher, type OnReplies } from "../../../admission/index.ts";
import { type Caller, type Clock, PassingMap } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import type { RedisOutcome } from "../commands/execution/transaction.ts";
import type { Reply } from "../resp/reply.ts";
import { isJoined, isScript } from "./command-kinds.ts";
import type { DataCommand, OnExecuted } from "./contract.ts";
import type { Proposer } from "./proposer.ts";
import { writeToEnd } from "./postponed-writes.ts";
import { estimatedCostOf } from "./command-cost.ts";

/** Produces the reply to a command that was too much work for one entry. */
export type OnTooLarge = (
  caller: Caller,
  command: DataCommand,
  onExecuted: OnExecuted | undefined,
) => Promise<Reply> | Reply;

interface Observer {
  /** The position of the command in its pipeline. */
  readonly at: number;
  readonly onExecuted: OnExecuted;
}

export class CommandWrites {
  readonly #proposer: Proposer;
  readonly #batcher: WriteBatcher<DataCommand, Reply>;
  readonly #nextTick: () => Promise<void>;
  /** The observers of pending writes. */
  readonly #observers = new PassingMap<DataCommand, Observer>();

  constructor(
    node: Pick<NodeHandle, "status" | "operations">,
    clock: Pick<Clock, "soon">,
    proposer: Proposer,
    requestBytesMax: number,
  ) {
    this.#proposer = proposer;
    this.#nextTick = () => new Promise((resolve) => clock.soon(resolve));
    const soon = (callback: () => void): void => {
      clock.soon(callback);
      node.operations.expectCommands();
    };
    this.#batcher = new WriteBatcher(
      {
        execute: (...entry) => this.#propose(...entry),
        bytesOf: estimatedCostOf,
        isJoined,
        // A script that needs answers is proposed again, with all behind it in its entry.
        isInOrder: (commands) => node.status().isLeader && !commands.some(isScript),
      },
      soon,
      requestBytesMax,
    );
  }

  /** Executes the commands of one connection in order. */
  pipeline(
    caller: Caller,
    commands: readonly DataCommand[],
    onTooLarge: OnTooLarge,
    onExecuted?: OnExecuted,
    onReplies?: OnReplies<Reply>,
  ): Promise<readonly Reply[]> {
    const write = (first: number, onSome?: OnReplies<Reply>): Promise<readonly Reply[]> => {
      const rest = first === 0 ? commands : commands.slice(first);
      if (onExecuted !== undefined) {
        rest.forEach((command, at) => this.#observers.set(command, { at: first + at, onExecuted }));
      }
      if (rest[0]?.ticket !== undefined) {
        // A blocked client must overtake neither the write that wakes it nor another such client.
        this.#batcher.closeOthers(caller);
      }
      return this.#batcher.add(caller, rest, onSome);
    };
    const onRefused = (at: number): Promise<Reply> | Reply =>
      onTooLarge(
        caller,
        commands[at] as DataCommand,
        onExecuted && ((_, ...rest) => onExecuted(at, ...rest)),
      );
    return writeToEnd({ write, nextTick: this.#nextTick, onRefused }, onReplies);
  }

  /** Proposes one batch, which has the commands of several connections. */
  async #propose(
    caller: Caller,
    commands: readonly DataCommand[],
    onSome: (replies: readonly Reply[]) => void,
    isContinued: boolean,
  ): Promise<readonly Reply[]> {
    const replies: Reply[] = [];
    try {
      await this.#proposer.pipeline(caller, commands, !isContinued, (outcome) => {
        this.#notifyObservers(commands, replies.length, outcome);
        replies.push(...(outcome.replies as readonly Reply[]));
        if (replies.length < commands.length) {
          onSome(replies);
        }
      });
      return replies;
    } finally {
      if (this.#observers.size > 0) {
        commands.forEach((command) => this.#observers.delete(command));
      }
    }
  }

  /** `outcome` is that of the commands from `first` on. */
  #notifyObservers(commands: readonly DataCommand[], first: number, outcome: RedisOutcome): void {
    if (this.#observers.size > 0) {
      outcome.replies?.forEach((_, index) => {
        const observer = this.#observers.get(commands[first + index] as DataCommand);
        observer?.onExecuted(observer.at, outcome, index, outcome.called);
      });
    }
  }
}
