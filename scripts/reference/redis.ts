// The Redis commands, from their definitions.

import { allCommands } from "../../src/protocols/redis/admin/commands.ts";
import type { CommandSpec } from "../../src/protocols/redis/commands/spec.ts";
import { code, table } from "./markdown.ts";

function nameOf({ fullName }: CommandSpec): string {
  return code(fullName.replace("|", " ").toUpperCase());
}

function isRefused({ traits }: CommandSpec): boolean {
  return traits.includes("refused");
}

function rowOf(command: CommandSpec): string[] {
  const { arity, flags, categories } = command;
  return [
    nameOf(command),
    arity < 0 ? `${-arity}+` : String(arity),
    flags.join(", "),
    categories.map((category) => `@${category}`).join(" "),
  ];
}

export function redisBlocks(): string[] {
  const commands = allCommands
    .flatMap((command) => [...(command.subcommands?.values() ?? [command])])
    .filter(({ name }) => name !== "help")
    .toSorted((a, b) => (a.fullName < b.fullName ? -1 : 1));
  const served = commands.filter((command) => !isRefused(command));
  return [
    "Syntax and replies are those of [Redis](https://redis.io/docs/latest/commands/), except as " +
      "the [guide](../redis.md) says. The arity counts the words of a command, including its name.",
    ...[...Map.groupBy(served, ({ group }) => group)]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([group, members]) => [
        `## ${group}`,
        table(["Command", "Arity", "Flags", "ACL categories"], members.map(rowOf)),
      ]),
    "## Refused",
    `These answer only with an error: ${commands.filter(isRefused).map(nameOf).join(", ")}.`,
  ];
}
