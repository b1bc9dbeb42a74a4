// Predicates that decide how a command is routed.

import { type Command, isWrite } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import type { DataCommand } from "./contract.ts";

export function isJoined({ inTransaction }: DataCommand): boolean {
  return inTransaction === "further";
}

const reads = new Set(
  [...loggedCommands.values()]
    .filter(({ flags }) => !flags.includes("write") && !flags.includes("denyoom"))
    .map(({ name }) => name),
);

/** While authentication is off nothing can refuse it. */
export function isAlwaysRead({ name }: DataCommand): boolean {
  return reads.has(name);
}

export function isOfOneKey(commands: readonly DataCommand[]): boolean {
  const keys =
    commands.length === 1
      ? loggedCommands.get(commands[0]?.name as string)?.keyPositions
      : undefined;
  return keys?.[0] === 1 && keys[1] === 1;
}

export function changesData({ name, args }: Pick<DataCommand, "name" | "args">): boolean {
  return isWrite(loggedCommands.get(name) as Command, args);
}

export function isScript({ name }: DataCommand): boolean {
  return loggedCommands.get(name)?.group === "scripting";
}
