// Templates for blocking pops, such as BLPOP and BZMPOP. Executing one takes what is there now, as
// in a transaction or a script. The member of its client does the waiting (../../blocking).

import { utf8 } from "../../../../base/index.ts";
import { nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, syntaxError } from "../arguments/arguments.ts";
import { floatSyntax } from "../arguments/floats.ts";
import { parseNumberedKeys, parsePopCount } from "../arguments/numbered-keys.ts";
import type { CommandContext, CommandDefinition, Wait } from "../command.ts";
import { keysAt, numberedKeys } from "../key-specs.ts";

/** Seconds with a fraction, 0 for no limit; as milliseconds. Throws ErrorReply. */
export function parseTimeout(arg: Uint8Array | undefined): number {
  const timeoutMs = floatSyntax().timeoutMs(arg ?? new Uint8Array(0));
  return timeoutMs === 0 ? Number.POSITIVE_INFINITY : timeoutMs;
}

/** BLPOP key .. timeout, and the like. `pop` gives undefined for an empty key. */
export function blockingPop(
  name: string,
  type: "list" | "zset",
  pop: (context: CommandContext, key: Uint8Array) => readonly Reply[] | undefined,
): CommandDefinition {
  return {
    name,
    arity: -3,
    flags: type === "zset" ? ["write", "fast"] : ["write"],
    keys: [keysAt(1, -2, "RW access delete")],
    waits(args): Wait {
      const timeout = args.at(-1) as Uint8Array;
      return {
        timeoutMs: parseTimeout(timeout),
        keys: args.slice(0, -1),
        type,
        argsFor: (keys) => [...keys, timeout],
      };
    },
    execute(context, args) {
      parseTimeout(args.at(-1));
      for (const key of args.slice(0, -1)) {
        const popped = pop(context, key);
        if (popped !== undefined) {
          return [key, ...popped];
        }
      }
      return nullArray;
    },
  };
}

/** BLMPOP timeout numkeys key .. LEFT, and the like. `check` throws ErrorReply for the end. */
export function blockingMultiPop(
  name: string,
  type: "list" | "zset",
  popMany: (context: CommandContext, args: Args) => Reply,
  check: (end: Uint8Array | undefined) => void,
): CommandDefinition {
  const waits = (args: Args): Wait => {
    const timeout = args[0] as Uint8Array;
    const { keys, rest } = parseNumberedKeys(args, 1, syntaxError);
    check(rest[0]);
    const wanted = parsePopCount(rest.slice(1));
    return {
      timeoutMs: parseTimeout(timeout),
      keys,
      type,
      wanted,
      argsFor: (some) => [timeout, utf8(String(some.length)), ...some, ...rest],
    };
  };
  return {
    name,
    arity: -5,
    flags: ["write"],
    keys: [numberedKeys(2, "RW access delete")],
    waits,
    execute(context, args) {
      waits(args);
      return popMany(context, args.slice(1));
    },
  };
}
