// Pops that wait for an element: BLPOP, BLMOVE, BZPOPMIN and the like. What is executed here takes
// what is there now, as in a transaction or a script. The waiting is done in ../blocking.

import { equalBytes, utf8 } from "../../../../base/index.ts";
import { DoubleReply, nullArray, type Reply } from "../../resp/reply.ts";
import { syntaxError } from "../arguments/arguments.ts";
import type { Command, CommandContext, Wait } from "../command.ts";
import { floatSyntax } from "../arguments/floats.ts";
import { isLeftEnd, lmpop, popFrom } from "../lists/lists.ts";
import {
  type ListEnds,
  moveElement,
  moveElements,
  parseListBatch,
  parseListEnds,
  rightToLeft,
} from "../lists/moves.ts";
import { numberedKeysAt, parseNumberedKeys, parsePopCount } from "../arguments/numbered-keys.ts";
import { moveFromEnd, parseMoveCount } from "../sorted-sets/moves.ts";
import { isMaxEnd, popMembers, zmpop } from "../sorted-sets/sample.ts";

type Args = readonly Uint8Array[];

/** Seconds with a fraction, 0 for no limit; as milliseconds. Throws ErrorReply. */
function parseTimeout(arg: Uint8Array | undefined): number {
  const timeoutMs = floatSyntax().timeoutMs(arg ?? new Uint8Array(0));
  return timeoutMs === 0 ? Number.POSITIVE_INFINITY : timeoutMs;
}

/** BLPOP key .. timeout, and the like. `pop` gives undefined for an empty key. */
function popCommand(
  name: string,
  type: "list" | "zset",
  pop: (context: CommandContext, key: Uint8Array) => readonly Reply[] | undefined,
): Command {
  return {
    name,
    arity: -3,
    group: type === "list" ? "list" : "sortedset",
    flags: ["write", "blocking", ...(type === "zset" ? (["fast"] as const) : [])],
    keys: [1, -2, 1],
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

function popElement(isLeft: boolean) {
  return (context: CommandContext, key: Uint8Array): readonly Reply[] | undefined => {
    const values = popFrom(context, key, 1, isLeft);
    return values.length === 0 ? undefined : values;
  };
}

function popMember(isMax: boolean) {
  return (context: CommandContext, key: Uint8Array): readonly Reply[] | undefined => {
    const [popped] = popMembers(context, key, 1, isMax);
    return popped === undefined ? undefined : [popped.member, new DoubleReply(popped.score)];
  };
}

/** BLMPOP timeout numkeys key .. LEFT, and the like. `check` throws ErrorReply for the end. */
function popManyCommand(
  name: string,
  type: "list" | "zset",
  popMany: (context: CommandContext, args: Args) => Reply,
  check: (end: Uint8Array | undefined) => void,
): Command {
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
    group: type === "list" ? "list" : "sortedset",
    flags: ["write", "blocking", "movablekeys"],
    keys: [0, 0, 0],
    keysOf: numberedKeysAt(1),
    waits,
    execute(context, args) {
      waits(args);
      return popMany(context, args.slice(1));
    },
  };
}

/** `endsOf` throws ErrorReply. */
function moveCommand(name: string, arity: number, endsOf: (args: Args) => ListEnds): Command {
  return {
    name,
    arity,
    group: "list",
    flags: ["write", "denyoom", "blocking"],
    keys: [1, 2, 1],
    waits(args): Wait {
      endsOf(args);
      return {
        timeoutMs: parseTimeout(args.at(-1)),
        keys: args.slice(0, 1),
        type: "list",
        argsFor: () => args,
      };
    },
    execute(context, args) {
      const ends = endsOf(args);
      parseTimeout(args.at(-1));
      return moveElement(context, args, ends);
    },
  };
}

/** BLMOVEM source target from to timeout, then how many. */
const listBatchCommand: Command = {
  name: "blmovem",
  arity: -6,
  group: "list",
  flags: ["write", "denyoom", "blocking"],
  keys: [1, 2, 1],
  waits(args): Wait {
    parseListEnds(args);
    const timeoutMs = parseTimeout(args[4]);
    const { count: wanted, isExact } = parseListBatch(args.slice(5));
    const keys = args.slice(0, 1);
    return { timeoutMs, keys, type: "list", wanted, isExact, argsFor: () => args };
  },
  execute(context, args) {
    const ends = parseListEnds(args);
    parseTimeout(args[4]);
    return moveElements(context, args, ends, parseListBatch(args.slice(5))) ?? nullArray;
  },
};

/** BZMOVE source target end timeout, then how many. */
const memberBatchCommand: Command = {
  name: "bzmove",
  arity: -5,
  group: "sortedset",
  flags: ["write", "denyoom", "blocking"],
  keys: [1, 2, 1],
  waits(args): Wait | undefined {
    const [source, target, end, timeout] = args as [Uint8Array, Uint8Array, ...Args];
    isMaxEnd(end);
    const timeoutMs = parseTimeout(timeout);
    const wanted = parseMoveCount(args.slice(4));
    // Nothing ever moves from a key to itself.
    return equalBytes(source, target)
      ? undefined
      : { timeoutMs, keys: [source], type: "zset", wanted, argsFor: () => args };
  },
  execute(context, args) {
    const isMax = isMaxEnd(args[2]);
    parseTimeout(args[3]);
    return moveFromEnd(context, args, isMax, args.slice(4));
  },
};

export const blockingCommands: readonly Command[] = [
  popCommand("blpop", "list", popElement(true)),
  popCommand("brpop", "list", popElement(false)),
  popCommand("bzpopmin", "zset", popMember(false)),
  popCommand("bzpopmax", "zset", popMember(true)),
  popManyCommand("blmpop", "list", lmpop, isLeftEnd),
  popManyCommand("bzmpop", "zset", zmpop, isMaxEnd),
  moveCommand("blmove", 6, parseListEnds),
  moveCommand("brpoplpush", 4, () => rightToLeft),
  listBatchCommand,
  memberBatchCommand,
];
