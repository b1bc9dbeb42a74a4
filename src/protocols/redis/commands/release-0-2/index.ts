// Commands as release 0.2 executes them, where today's differ. Below `release03Level` the log and
// its scripts use these, so that both versions come to the same state during an upgrade, and the
// logs of that release replay to it. Reads outside the log never do.

import type { Command } from "../command.ts";
import { argumentChecks } from "./argument-checks.ts";
import { dumps } from "./dumps.ts";
import { floats } from "./floats.ts";
import { keyCount } from "./key-count.ts";
import type { Overrides } from "./override.ts";
import { waitingInScripts } from "./waiting-in-scripts.ts";

/** Several may override one command: a later one wraps the earlier ones. */
const subjects: readonly Overrides[] = [keyCount, waitingInScripts, argumentChecks, dumps, floats];

/** Only the commands that differ. */
export function release02CommandsOf(
  current: ReadonlyMap<string, Command>,
): ReadonlyMap<string, Command> {
  const overridden = new Map<string, Command>();
  for (const [name, override] of subjects.flatMap((subject) => Object.entries(subject))) {
    const command = overridden.get(name) ?? (current.get(name) as Command);
    overridden.set(name, { ...command, ...override(command) });
  }
  return overridden;
}
