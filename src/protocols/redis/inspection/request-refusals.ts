// Finds the commands of a request of the dashboard that it cannot run. A request has no connection
// that would last: nothing can be pushed to it, and no transaction stays open for the next one.

import type { CommandEntry, CommandLookup, SessionCommand } from "../admin/command.ts";
import type { Args } from "../commands/arguments/arguments.ts";
import { isWrite } from "../commands/command.ts";
import { isPublishing } from "../commands/publishing.ts";
import { calledCommand, fitsArity } from "../commands/spec.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Request } from "../resp/request-parser.ts";

const commandsMax = 1_000;
const blockedMsMax = 5_000;

/** They only change what later commands of the connection see or get. */
const connectionModes = new Set([
  "asking",
  "client|caching",
  "client|no-evict",
  "client|no-touch",
  "client|reply",
  "client|setinfo",
  "client|setname",
  "client|tracking",
  "export|begin",
  "export|changes",
  "export|next",
  "monitor",
  "readonly",
  "readwrite",
  "script|debug",
]);

/** Why none of them is run; undefined if all may be. */
export function refusalOfAll(
  table: CommandLookup,
  requests: readonly Request[],
  isReadOnly: boolean,
): ErrorReply | undefined {
  if (requests.length > commandsMax) {
    return new ErrorReply(`ERR the console takes ${commandsMax} commands at a time`);
  }
  let opened: string | undefined;
  for (const { name, args } of requests) {
    const entry = table.get(name);
    // What is unknown or malformed gets its usual error.
    if (entry === undefined || !fitsArity(entry.spec, args)) {
      continue;
    }
    const reason = reasonAgainst(entry, args, isReadOnly);
    if (reason !== undefined) {
      const { fullName } = calledCommand(entry.spec, args);
      return new ErrorReply(`ERR ${fullName.toUpperCase().replace("|", " ")} ${reason}`);
    }
    opened = openedAfter(opened, entry.spec.name);
  }
  return opened === undefined
    ? undefined
    : new ErrorReply(
        `ERR ${opened.toUpperCase()} needs its EXEC in the same input: ` +
          "put each command on a line of its own, with Shift+Enter",
      );
}

/** The command that has begun an unfinished transaction. */
function openedAfter(opened: string | undefined, name: string): string | undefined {
  if (name === "multi" || name === "watch") {
    return opened === "multi" ? opened : name;
  }
  return name === "exec" || name === "discard" ? undefined : opened;
}

function reasonAgainst(entry: CommandEntry, args: Args, isReadOnly: boolean): string | undefined {
  const { spec } = entry;
  const { fullName, flags, channels } = calledCommand(spec, args);
  if (flags.includes("no_auth")) {
    return "has no use here: the console runs each input by itself, as the user of the page";
  }
  if ((channels !== undefined && !isPublishing(spec)) || connectionModes.has(fullName)) {
    return "needs a connection that stays open, which the console does not have: use redis-cli";
  }
  if (isReadOnly && !onlyReads(entry, args)) {
    return "may change something, and this dashboard is read-only";
  }
  return blockedMsOf(entry, args) > blockedMsMax
    ? `would block the console: give it a timeout of at most ${blockedMsMax / 1_000} seconds`
    : undefined;
}

function onlyReads({ spec, onData }: CommandEntry, args: Args): boolean {
  if (isPublishing(spec)) {
    return false;
  }
  if (onData !== undefined) {
    return !isWrite(onData, args);
  }
  const { flags, traits, hasEffect } = calledCommand(spec as SessionCommand, args);
  const isHarmless =
    flags.includes("readonly") ||
    (["report", "independent", "notQueued"] as const).some((trait) => traits.includes(trait));
  return isHarmless && !flags.includes("admin") && hasEffect?.(args) !== true;
}

function blockedMsOf({ onData }: CommandEntry, args: Args): number {
  try {
    return onData?.waits?.(args)?.timeoutMs ?? 0;
  } catch (error) {
    if (error instanceof ErrorReply) {
      return 0;
    }
    throw error;
  }
}
