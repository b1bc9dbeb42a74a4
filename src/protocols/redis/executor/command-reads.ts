// Executes read-only commands and scripts on this member, without an entry of the log.

import type { Caller, Clock } from "../../../base/index.ts";
import type { KeyRange, NodeHandle } from "../../../node/handle.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { rangesOf } from "../commands/permissions/roles.ts";
import { getCommand } from "../commands/strings/strings.ts";
import type { Reply } from "../resp/reply.ts";
import { isOfOneKey, isScript } from "./command-kinds.ts";
import type { DataCommand, OnExecuted } from "./contract.ts";
import { firstDenialOf } from "./admission-rules.ts";
import type { ReadOnlyScripts } from "./read-only-scripts.ts";
import { type Read, type Replies, runAll, type StateReads } from "./state-reads.ts";

/** For the reads of one pipeline. More might be evicted again before it is used. */
const prefetchedBytesMax = 16 * 1024 * 1024;

const noRanges: readonly KeyRange[] = [];

export class CommandReads {
  readonly #node: Pick<NodeHandle, "auth">;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #state: StateReads;
  readonly #scripts: ReadOnlyScripts;

  constructor(
    node: Pick<NodeHandle, "auth">,
    clock: Pick<Clock, "monotonicMs">,
    state: StateReads,
    scripts: ReadOnlyScripts,
  ) {
    this.#node = node;
    this.#clock = clock;
    this.#state = state;
    this.#scripts = scripts;
  }

  /** As `CommandRunner.replyAtOnce`. */
  replyAtOnce(caller: Caller, command: DataCommand): Reply | undefined {
    const { databaseIndex, name, args, touches, recheck } = command;
    const isPlain = name === getCommand.name && touches !== false && recheck?.() === undefined;
    return isPlain ? this.#state.string(caller, databaseIndex, args[0] as Uint8Array) : undefined;
  }

  /** With `msMax` it may answer only the first commands, but at least one. */
  pipeline(
    caller: Caller,
    commands: readonly DataCommand[],
    onExecuted?: OnExecuted,
    msMax = Number.POSITIVE_INFINITY,
  ): readonly Reply[] | Promise<readonly Reply[]> {
    return this.run(caller, commands, (execution) => {
      const untilMs = this.#clock.monotonicMs() + msMax;
      const isOver = (): boolean =>
        Number.isFinite(msMax) &&
        (execution.isVeryLong ||
          execution.deferred !== undefined ||
          execution.hasQueried ||
          (execution.keySpace.reader.missingBytes ?? 0) > prefetchedBytesMax ||
          this.#clock.monotonicMs() > untilMs);
      return runAll(execution, commands, onExecuted, isOver);
    });
  }

  /** Calls `read`, which executes `commands`, if the caller is permitted to run them. */
  run<T extends Replies>(
    caller: Caller,
    commands: readonly DataCommand[],
    read: Read<T>,
  ): T | Promise<T> {
    return commands.some(isScript)
      ? this.#scripts.run(commands, read, (attempt) => this.#runOnce(caller, commands, attempt))
      : this.#runOnce(caller, commands, read);
  }

  #runOnce<T extends Replies>(
    caller: Caller,
    commands: readonly DataCommand[],
    read: Read<T>,
  ): T | Promise<T> {
    const ranges = this.#node.auth.enabled ? commands.flatMap(rangesOfCommand) : noRanges;
    const checked: Read<T> = (execution) => {
      const denial = firstDenialOf(commands);
      return denial === undefined ? read(execution) : (commands.map((): Reply => denial) as T);
    };
    const requester = commands[0]?.requester;
    return this.#state.replies(caller, ranges, checked, isOfOneKey(commands), requester);
  }
}

function rangesOfCommand({ databaseIndex, name, args }: DataCommand): readonly KeyRange[] {
  return rangesOf(loggedCommands.get(name) as Command, databaseIndex, args);
}
