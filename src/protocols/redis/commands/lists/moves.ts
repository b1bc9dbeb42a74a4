// LMOVE, RPOPLPUSH and LMOVEM: moves of elements between lists.

import { ErrorReply, nullArray } from "../../resp/reply.ts";
import { type Args, optionOf, syntaxError } from "../arguments/arguments.ts";
import { parsePositiveCount } from "../arguments/numbered-keys.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  countOption,
  defineCommands,
} from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { isLeftEnd, listOf, notifyRemoval } from "./lists.ts";

export interface ListEnds {
  readonly isFromLeft: boolean;
  readonly isToLeft: boolean;
}

export interface ListBatch {
  readonly count: number;
  /** Nothing is moved if the source has fewer. */
  readonly isExact: boolean;
  /** The elements keep their order. Otherwise they are moved one by one, as by LMOVE. */
  readonly isBulk: boolean;
}

export const rightToLeft: ListEnds = { isFromLeft: false, isToLeft: true };
const oneElement: ListBatch = { count: 1, isExact: false, isBulk: true };

/** `args` begin with the two keys. Throws ErrorReply. */
export function parseListEnds(args: Args): ListEnds {
  return { isFromLeft: isLeftEnd(args[2]), isToLeft: isLeftEnd(args[3]) };
}

/** COUNT or EXACTLY, a number, and OBO or BULK; or nothing. Throws ErrorReply. */
export function parseListBatch(options: Args): ListBatch {
  if (options.length === 0) {
    return oneElement;
  }
  const [selector, order] = [optionOf(options[0]), optionOf(options[2])];
  if (options.length !== 3 || (selector !== "COUNT" && selector !== "EXACTLY")) {
    throw new ErrorReply(syntaxError);
  }
  const count = parsePositiveCount(options[1] as Uint8Array);
  if (order !== "OBO" && order !== "BULK") {
    throw new ErrorReply(syntaxError);
  }
  return { count, isExact: selector === "EXACTLY", isBulk: order === "BULK" };
}

/** Returns them as they stand in the target, from left to right; undefined if none was moved. */
export function moveElements(
  context: CommandContext,
  keys: Args,
  { isFromLeft, isToLeft }: ListEnds,
  { count, isExact, isBulk }: ListBatch,
): readonly Uint8Array[] | undefined {
  const [sourceKey, targetKey] = keys as [Uint8Array, Uint8Array];
  const source = listOf(context, sourceKey);
  if (isExact ? source.size < count : source.isEmpty) {
    return undefined;
  }
  const target = listOf(context, targetKey);
  source.expectMove(count);
  const popped = source.pop(count, isFromLeft);
  const pushed = isBulk && isFromLeft === isToLeft ? popped.toReversed() : popped;
  // Where both are the same key it keeps its deadline, even if all elements were popped.
  target.push(pushed, isToLeft);
  context.notify("l", isToLeft ? "lpush" : "rpush", targetKey);
  notifyRemoval(context, isFromLeft ? "lpop" : "rpop", sourceKey, source);
  return isToLeft ? pushed.toReversed() : pushed;
}

/** Returns the element, or null if there was none. */
export function moveElement(
  context: CommandContext,
  keys: Args,
  ends: ListEnds,
): Uint8Array | null {
  return moveElements(context, keys, ends, oneElement)?.[0] ?? null;
}

/** What all moves between lists have in common. */
export const listMove: Pick<CommandDefinition, "flags" | "keys" | "addedCount"> = {
  flags: ["write", "denyoom"],
  keys: [keyAt(1, "RW access delete"), keyAt(2, "RW insert")],
  addedCount: () => 1,
};

export const listMoveCommands: readonly Command[] = defineCommands("list", [
  {
    name: "rpoplpush",
    arity: 3,
    ...listMove,
    execute: (context, args) => moveElement(context, args, rightToLeft),
  },
  {
    name: "lmove",
    arity: 5,
    ...listMove,
    execute: (context, args) => moveElement(context, args, parseListEnds(args)),
  },
  {
    name: "lmovem",
    arity: -5,
    ...listMove,
    cost: countOption,
    execute: (context, args) =>
      moveElements(context, args, parseListEnds(args), parseListBatch(args.slice(4))) ?? nullArray,
  },
]);
