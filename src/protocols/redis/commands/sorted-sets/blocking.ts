// BZPOPMIN, BZPOPMAX, BZMPOP and BZMOVE.

import { equalBytes, utf8 } from "../../../../base/index.ts";
import { doubleBytes } from "../../resp/doubles.ts";
import { DoubleReply, type Reply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import { blockingMultiPop, blockingPop, parseTimeout } from "../blocking/pops.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
  type Wait,
} from "../command.ts";
import { memberMove, moveFromEnd, parseMoveCount } from "./moves.ts";
import { isMaxEnd, popMembers, zmpop } from "./pops.ts";

function popMember(isMax: boolean) {
  return (context: CommandContext, key: Uint8Array): readonly Reply[] | undefined => {
    const [popped] = popMembers(context, key, 1, isMax);
    return popped === undefined ? undefined : [popped.member, new DoubleReply(popped.score)];
  };
}

/** BZMOVE source target end timeout, then how many. */
const memberBatchCommand: CommandDefinition = {
  name: "bzmove",
  arity: -5,
  ...memberMove,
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

/** A member that came back meanwhile keeps its score. */
function additionOf([member, score]: readonly Reply[]): Args {
  return [
    utf8("zadd"),
    utf8("NX"),
    doubleBytes((score as DoubleReply).value),
    member as Uint8Array,
  ];
}

function popCommand(name: string, isMax: boolean): CommandDefinition {
  return {
    ...blockingPop(name, "zset", popMember(isMax)),
    putBack: (_, popped) => [additionOf(popped)],
  };
}

export const blockingSortedSetCommands: readonly Command[] = defineCommands("sortedset", [
  popCommand("bzpopmin", false),
  popCommand("bzpopmax", true),
  {
    ...blockingMultiPop("bzmpop", "zset", zmpop, isMaxEnd),
    putBack: (_, [members]) => (members as readonly Reply[][]).map(additionOf),
  },
  memberBatchCommand,
]);
