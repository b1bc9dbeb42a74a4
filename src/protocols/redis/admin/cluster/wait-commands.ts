// WAIT and WAITAOF. They answer at once: a write is acknowledged only when a majority has it on
// disk, and waiting would make no other follower catch up.

import { type Args, mustBePositive, parseCount } from "../../commands/arguments/arguments.ts";
import { askFollowers } from "../../commands/scripts/queries.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  defineSessionCommands,
  type SessionCommand,
  type SessionCommandDefinition,
} from "../command.ts";

/** `followers` tells how many surely have every acknowledged write. Throws ErrorReply. */
function waitForFollowers(args: Args, followers: () => Reply): Reply {
  const [count, timeout] = args.slice(-2) as [Uint8Array, Uint8Array];
  parseCount(count);
  if (parseCount(timeout, "ERR timeout is not an integer or out of range") < 0) {
    throw new ErrorReply("ERR timeout is negative");
  }
  return followers();
}

function waitForDisks(args: Args, followers: () => Reply): Reply {
  const local = parseCount(args[0] as Uint8Array);
  if (local < 0 || local > 1) {
    throw new ErrorReply("ERR value is out of range, value must between 0 and 1");
  }
  if (parseCount(args[1] as Uint8Array, mustBePositive) < 0) {
    throw new ErrorReply(mustBePositive);
  }
  return [1, waitForFollowers(args, followers)];
}

function waitCommand(
  name: string,
  arity: number,
  wait: typeof waitForFollowers,
): SessionCommandDefinition {
  return {
    name,
    arity,
    flags: ["blocking"],
    categories: ["connection"],
    tips: ["request_policy:all_shards", "response_policy:agg_min"],
    inScript: ({ environment }, args, usesReply) =>
      wait(args, () => (usesReply ? askFollowers(environment) : 0)),
    execute: (_session, args, { node }) => wait(args, () => node.status().safeFollowerCount),
  };
}

export const waitCommands: readonly SessionCommand[] = defineSessionCommands("server", [
  { ...waitCommand("wait", 3, waitForFollowers), traits: ["independent"] },
  waitCommand("waitaof", 4, waitForDisks),
]);
