// Hides from scripts the connection commands that they could not call in release 0.2.

import type { ConnectionCommandSpec } from "../command.ts";

/** Calling them was an unknown command, not a forbidden one. */
const unknown = new Set(
  "bgrewriteaof bgsave export failover lastsave lolwut migrate replconf".split(" "),
);
const forbidden = new Set(["wait", "waitaof"]);

export function release02ConnectionCommand(
  command: ConnectionCommandSpec,
): ConnectionCommandSpec | undefined {
  const { inScript: _, ...withoutBody } = command;
  return unknown.has(command.name)
    ? undefined
    : forbidden.has(command.name)
      ? withoutBody
      : command;
}
