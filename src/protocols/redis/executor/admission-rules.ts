// What the admission layer needs to know of Redis' commands, and Redis' words for its refusals.

import { OperationAdmission, type Refusals } from "../../../admission/index.ts";
import { totalLength } from "../../../base/index.ts";
import type { NodeHandle } from "../../../node/handle.ts";
import { type Command, isWrite } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { refusalOf } from "../commands/permissions/roles.ts";
import { noFollowers, outOfMemory } from "../commands/scripts/runner.ts";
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

export type CommandAdmission = OperationAdmission<DataCommand, ErrorReply>;

type Followers = Pick<ExecutorOptions, "followersMin">;

/** By `min-replicas-to-write`. */
export function lacksFollowers(node: Pick<NodeHandle, "status">, options: Followers): boolean {
  return options.followersMin > 0 && node.status().otherMemberCount < options.followersMin;
}

function commandOf({ name }: DataCommand): Command {
  return loggedCommands.get(name) as Command;
}

export function createCommandAdmission(node: NodeHandle, options: Followers): CommandAdmission {
  return new OperationAdmission(node, node.dataQuota, {
    noSpace: outOfMemory,
    featureLevel: { of: (sent) => commandOf(sent).featureLevel ?? 0, refusal: stillUpgrading },
    denialOf: (sent, permissions) => {
      // The rules of an ACL user take the place of roles.
      if (sent.recheck !== undefined || permissions === undefined) {
        return sent.recheck?.();
      }
      return refusalOf(permissions, commandOf(sent), sent.databaseIndex, sent.args) && noPermission;
    },
    ownRefusalOf: (sent) =>
      lacksFollowers(node, options) && needsFollowers(sent) ? noFollowers : undefined,
    addedBytesOf,
    mayAddBytesOf: (sent) => (isScript(sent) ? totalLength(sent.args) : undefined),
  });
}

function needsFollowers(sent: DataCommand): boolean {
  const command = commandOf(sent);
  return command.group !== "scripting" && command.group !== "pubsub" && isWrite(command, sent.args);
}

function addedBytesOf(sent: DataCommand): number | undefined {
  const command = commandOf(sent);
  const { args } = sent;
  const isStoring =
    command.flags.includes("denyoom") &&
    isWrite(command, args) &&
    command.isTakenWhenFull?.(args) !== true;
  return isStoring ? totalLength(args) : undefined;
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
export function withTransactions(
  commands: readonly DataCommand[],
  refusals: Refusals<ErrorReply>,
): Refusals<ErrorReply> {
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
