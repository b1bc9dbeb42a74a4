// Which commands a member refuses before they are executed: for rights, space, followers and the
// feature level.

import { type Caller, totalLength } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { type Command, isWrite } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { refusalOf, rightsOf } from "../commands/rights.ts";
import { noFollowers, outOfMemory } from "../commands/scripts/script-runner.ts";
import { abortedBy } from "../errors.ts";
import { ErrorReply } from "../resp/reply.ts";
import { isScript } from "./command-kinds.ts";
import type { Checked, DataCommand, ExecutorOptions } from "./contract.ts";

export const noPermission: ErrorReply = new ErrorReply(
  "NOPERM this user has no permissions to run the command, or for one of the keys it names",
);

export const stillUpgrading: ErrorReply = new ErrorReply(
  "ERR this command cannot be used before all members are upgraded",
);

/** One for each command, undefined for those that are not refused. */
export type Refusals = readonly (ErrorReply | undefined)[];
export const noRefusals: Refusals = [];

export class Gate {
  readonly #handle: NodeHandle;
  readonly #settings: Pick<ExecutorOptions, "followersMin">;

  constructor(handle: NodeHandle, settings: Pick<ExecutorOptions, "followersMin">) {
    this.#handle = handle;
    this.#settings = settings;
  }

  get lacksFollowers(): boolean {
    const { followersMin } = this.#settings;
    return followersMin > 0 && this.#handle.status().otherMemberCount < followersMin;
  }

  /** `noRefusals` if none is refused. */
  refusalsOf(caller: Caller, commands: readonly DataCommand[]): Refusals {
    for (const command of commands) {
      if (this.refusalOf(caller, command) !== undefined) {
        return commands.map((each) => this.refusalOf(caller, each));
      }
    }
    return noRefusals;
  }

  /** Resolves when they should be tried again: there may be room then, or a higher level. */
  waitFor(commands: readonly DataCommand[], refusals: Refusals): Promise<void> | undefined {
    const { features, dataQuota } = this.#handle;
    const advanced = refusals.includes(stillUpgrading) ? features.advance() : undefined;
    if (advanced !== undefined) {
      return advanced;
    }
    const isFull = !dataQuota.hasSpaceFor(0);
    if (!isFull && !refusals.includes(outOfMemory)) {
      return undefined;
    }
    const sizesBytes = commands.flatMap((command, at) => {
      const sizeBytes = totalLength(command.args);
      // A script is not refused while room is being made, so it must wait however large it is.
      const ofScript = isFull && isScript(command) ? [sizeBytes, 0] : [];
      return refusals[at] === outOfMemory ? [sizeBytes] : ofScript;
    });
    return dataQuota.waitForSpace(sizesBytes);
  }

  refusalOf(caller: Caller, sent: DataCommand): ErrorReply | undefined {
    const { databaseIndex, name, args } = sent;
    const command = loggedCommands.get(name) as Command;
    const { auth, features, dataQuota } = this.#handle;
    const denial = sent.recheck?.();
    if (denial !== undefined) {
      return denial;
    }
    if (
      auth.enabled &&
      sent.recheck === undefined &&
      refusalOf(rightsOf(auth, caller), command, databaseIndex, args) !== undefined
    ) {
      return noPermission;
    }
    if (features.level < (command.featureLevel ?? 0)) {
      return stillUpgrading;
    }
    const { group, flags } = command;
    const isExempt = group === "scripting" || group === "pubsub";
    if (this.lacksFollowers && !isExempt && isWrite(command, args)) {
      return noFollowers;
    }
    return flags.includes("denyoom") &&
      isWrite(command, args) &&
      !dataQuota.hasSpaceFor(totalLength(args)) &&
      command.isTakenWhenFull?.(args) !== true
      ? outOfMemory
      : undefined;
  }
}

/** If the rules of an ACL user have ceased to permit one of them. */
export function firstDenialOf(all: readonly Checked[] = []): ErrorReply | undefined {
  for (const { recheck } of all) {
    const denial = recheck?.();
    if (denial !== undefined) {
      return denial;
    }
  }
  return undefined;
}

/** A transaction is refused as a whole if one of its commands is. */
export function withTransactions(commands: readonly DataCommand[], refusals: Refusals): Refusals {
  const all = [...refusals];
  for (const [first, { inTransaction }] of commands.entries()) {
    if (inTransaction === "first") {
      let end = first + 1;
      while (commands[end]?.inTransaction === "further") {
        end++;
      }
      const refusal = refusals.slice(first, end).find((each) => each !== undefined);
      all.fill(refusal && abortedBy(refusal), first, end);
    }
  }
  return all;
}
