// ZUNIONSTORE, COPY and the like, when they are too much work for one entry of the log
// (docs/decisions/large-commands.md). The member computes the result in a long read, and writes it
// in parts to a staging key, which then replaces the target.

import { type Caller, system, utf8 } from "../../../../base/index.ts";
import {
  addToStagingKeyCommand,
  dropStagingKeyCommand,
  storeStagingKeyCommand,
  targetChanged,
  versionOf,
} from "../../commands/keys/staging.ts";
import type { Command, StoredResult } from "../../commands/command.ts";
import { loggedCommands } from "../../commands/index.ts";
import { rangesOf } from "../../commands/permissions/roles.ts";
import { errorReplyOf } from "../../errors.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import type { CommandRunner, DataCommand, OnExecuted } from "../contract.ts";
import { firstDenialOf } from "../admission-rules.ts";
import type { Read, StateReads } from "../state-reads.ts";
import { type Run, runCalls } from "./calls.ts";
import { partsOf } from "./result-rows.ts";

/** For a command whose target keeps changing. */
const attemptsMax = 4;

const partBytesMax = 512 * 1024;

const cancelled = new ErrorReply(
  "ERR the command was not begun: its client has closed the connection",
);

interface Snapshot extends StoredResult {
  /** The version of the target when the result was read. */
  readonly version: string;
}

export class LargeResults {
  readonly #commands: Pick<CommandRunner, "run">;
  readonly #memberStart: () => string;
  readonly #reads: StateReads;
  readonly #partBytesMax: number;
  #last: Promise<unknown> = Promise.resolve();
  #stagingCount = 0;

  constructor(
    commands: Pick<CommandRunner, "run">,
    memberStart: () => string,
    reads: StateReads,
    requestBytesMax: number,
  ) {
    this.#commands = commands;
    this.#memberStart = memberStart;
    this.#reads = reads;
    this.#partBytesMax = Math.min(partBytesMax, requestBytesMax / 2);
  }

  /**
   * Undefined for a command that stores no result. Commands run one at a time, since each holds its
   * result in memory. `runWhole` proposes the command unchanged.
   */
  store(
    caller: Caller,
    command: DataCommand,
    onExecuted: OnExecuted | undefined,
    runWhole: () => Promise<Reply>,
  ): Promise<Reply> | undefined {
    const { inParts, result } = loggedCommands.get(command.name) as Command;
    if (inParts === undefined && result === undefined) {
      return undefined;
    }
    // The commands of a client that times out and retries would pile up. One that has begun goes
    // on.
    const isAbandoned = command.requester?.watchAbandonment();
    const done = this.#last.then(async () => {
      if (isAbandoned?.() === true) {
        return cancelled;
      }
      if (inParts !== undefined) {
        return this.#storeInParts(caller, command, inParts, onExecuted);
      }
      for (let attempt = 1; ; attempt++) {
        const reply = await this.#attempt(caller, command, onExecuted);
        if (reply === undefined) {
          // Its keys may have changed since it was refused.
          return runWhole();
        }
        if (reply !== targetChanged || attempt === attemptsMax) {
          return reply;
        }
      }
    });
    this.#last = done.catch(() => undefined);
    return done;
  }

  async #storeInParts(
    caller: Caller,
    command: DataCommand,
    inParts: NonNullable<Command["inParts"]>,
    onExecuted: OnExecuted | undefined,
  ): Promise<Reply> {
    const stagingName = this.#newStagingName();
    const run: Run = async (name, args) => {
      const [reply] = await this.#commands.run(caller, [{ ...command, name, args }], onExecuted);
      return reply as Reply;
    };
    try {
      return await runCalls(run, inParts(command.args, utf8(stagingName), this.#partBytesMax));
    } finally {
      // No effect if it has replaced the target.
      this.#drop(stagingName).catch(errorReplyOf);
    }
  }

  #newStagingName(): string {
    return `${this.#memberStart()}.${++this.#stagingCount}`;
  }

  /** Undefined, with nothing done, if the command has no result now. */
  async #attempt(
    caller: Caller,
    command: DataCommand,
    onExecuted: OnExecuted | undefined,
  ): Promise<Reply | undefined> {
    const name = this.#newStagingName();
    let hasStagingKey = false;
    try {
      const result = await this.#read(caller, command);
      if (result === undefined) {
        return undefined;
      }
      const { target, targetIndex, version, type, event, copied } = result;
      const send = async (chunk: Command, args: readonly Word[], last?: OnExecuted) => {
        const all = [target, targetIndex, version, name, ...args];
        const [reply] = await this.#commands.run(caller, [commandOf(command, chunk, all)], last);
        if (reply instanceof ErrorReply) {
          throw reply;
        }
      };
      let [partCount, rowCount] = [0, 0];
      for (const part of partsOf(result, this.#partBytesMax)) {
        hasStagingKey = true;
        await send(addToStagingKeyCommand, [partCount++, type, ...part]);
        rowCount += part.length / 2;
      }
      const { deadlineMs = 0, dueMs = 0, counter = 0 } = copied ?? {};
      await send(
        storeStagingKeyCommand,
        [partCount, ...event, deadlineMs, dueMs, counter],
        onExecuted,
      );
      hasStagingKey = false;
      return copied === undefined ? rowCount / (type === "zset" ? 2 : 1) : 1;
    } catch (error) {
      if (error instanceof ErrorReply) {
        return error;
      }
      throw error;
    } finally {
      if (hasStagingKey) {
        // It expires if this fails.
        this.#drop(name).catch(errorReplyOf);
      }
    }
  }

  async #drop(name: string): Promise<void> {
    const drop = { databaseIndex: 0, name: dropStagingKeyCommand.name, args: [utf8(name)] };
    await this.#commands.run(system, [drop]);
  }

  /** Throws ErrorReply. */
  async #read(caller: Caller, sent: DataCommand): Promise<Snapshot | undefined> {
    const { databaseIndex, name, args } = sent;
    const command = loggedCommands.get(name) as Command;
    let snapshot: Snapshot | undefined;
    const execute: Command["execute"] = (context) => {
      const result = command.result?.(context, args);
      snapshot = result && { version: versionOf(context, result), ...result };
      return result?.elements ?? null;
    };
    const read: Read<Reply[]> = (execution) => [
      firstDenialOf([sent]) ?? execution.runCommand(databaseIndex, { ...command, execute }, args),
    ];
    const ranges = rangesOf(command, databaseIndex, args);
    const [elements = null] = await this.#reads.replies(
      caller,
      ranges,
      read,
      false,
      undefined,
      null,
    );
    if (elements instanceof ErrorReply) {
      throw elements;
    }
    return snapshot && { ...snapshot, elements };
  }
}

type Word = Uint8Array | string | number;

function commandOf(command: DataCommand, { name }: Command, words: readonly Word[]): DataCommand {
  const args = words.map((word) => (word instanceof Uint8Array ? word : utf8(String(word))));
  return { ...command, name, args };
}
