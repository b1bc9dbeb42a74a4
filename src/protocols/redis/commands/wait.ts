// WAIT and WAITAOF, for connections and for scripts. They answer at once: a write is acknowledged
// only when a majority has it on disk, and waiting here would make no other follower catch up.

import { ErrorReply, type Reply } from "../resp/reply.ts";
import { mustBePositive, parseCount } from "./arguments/arguments.ts";

type Args = readonly Uint8Array[];

/** `followers` tells how many surely have every acknowledged write. Throws ErrorReply. */
export function waitForFollowers(args: Args, followers: () => Reply): Reply {
  const [count, timeout] = args.slice(-2) as [Uint8Array, Uint8Array];
  parseCount(count);
  if (parseCount(timeout, "ERR timeout is not an integer or out of range") < 0) {
    throw new ErrorReply("ERR timeout is negative");
  }
  return followers();
}

export function waitForDisks(args: Args, followers: () => Reply): Reply {
  const local = parseCount(args[0] as Uint8Array);
  if (local < 0 || local > 1) {
    throw new ErrorReply("ERR value is out of range, value must between 0 and 1");
  }
  if (parseCount(args[1] as Uint8Array, mustBePositive) < 0) {
    throw new ErrorReply(mustBePositive);
  }
  return [1, waitForFollowers(args, followers)];
}
