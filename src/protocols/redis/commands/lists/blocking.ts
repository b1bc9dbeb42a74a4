// BLPOP, BRPOP, BLMPOP and the blocking moves between lists.

import { utf8 } from "../../../../base/index.ts";
import { nullArray, type Reply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import { parseNumberedKeys } from "../arguments/numbered-keys.ts";
import { blockingMultiPop, blockingPop, parseTimeout } from "../blocking/pops.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
  type Wait,
} from "../command.ts";
import { isLeftEnd, lmpop, popFrom } from "./lists.ts";
import {
  type ListEnds,
  listMove,
  moveElement,
  moveElements,
  parseListBatch,
  parseListEnds,
  rightToLeft,
} from "./moves.ts";

function popElement(isLeft: boolean) {
  return (context: CommandContext, key: Uint8Array): readonly Reply[] | undefined => {
    const values = popFrom(context, key, 1, isLeft);
    return values.length === 0 ? undefined : values;
  };
}

/** `endsOf` throws ErrorReply. */
function moveCommand(
  name: string,
  arity: number,
  endsOf: (args: Args) => ListEnds,
): CommandDefinition {
  return {
    name,
    arity,
    ...listMove,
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
const listBatchCommand: CommandDefinition = {
  name: "blmovem",
  arity: -6,
  ...listMove,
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

function pushOf(element: Reply, isLeft: boolean): Args {
  return [utf8(isLeft ? "lpush" : "rpush"), element as Uint8Array];
}

function popCommand(name: string, isLeft: boolean): CommandDefinition {
  return {
    ...blockingPop(name, "list", popElement(isLeft)),
    putBack: (_, popped) => popped.map((element) => pushOf(element, isLeft)),
  };
}

export const blockingListCommands: readonly Command[] = defineCommands("list", [
  popCommand("blpop", true),
  popCommand("brpop", false),
  {
    ...blockingMultiPop("blmpop", "list", lmpop, isLeftEnd),
    putBack(args, [elements]) {
      const isLeft = isLeftEnd(parseNumberedKeys(args, 1).rest[0]);
      return (elements as Args).map((element) => pushOf(element, isLeft));
    },
  },
  moveCommand("blmove", 6, parseListEnds),
  moveCommand("brpoplpush", 4, () => rightToLeft),
  listBatchCommand,
]);
