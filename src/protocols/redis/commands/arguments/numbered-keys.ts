// Parses `numkeys key [key ...]` and the COUNT option, as in LMPOP 2 first second LEFT.

import { ErrorReply } from "../../resp/reply.ts";
import { integerOf, optionOf, parseCount, syntaxError } from "./arguments.ts";

const notAboveZero = "ERR numkeys should be greater than 0";
const countNotAboveZero = "ERR count should be greater than 0";
const tooMany = "ERR Number of keys can't be greater than number of args";

export interface NumberedKeys {
  readonly keys: readonly Uint8Array[];
  /** Behind the keys. */
  readonly rest: readonly Uint8Array[];
}

/** The number stands at `at`. Throws ErrorReply; `fault` is for more keys than arguments. */
export function parseNumberedKeys(
  args: readonly Uint8Array[],
  at: number,
  fault: string = tooMany,
): NumberedKeys {
  const count = integerOf(args[at] as Uint8Array);
  if (count === undefined || count <= 0n) {
    throw new ErrorReply(notAboveZero);
  }
  if (count > args.length - at - 1) {
    throw new ErrorReply(fault);
  }
  const end = at + 1 + Number(count);
  return { keys: args.slice(at + 1, end), rest: args.slice(end) };
}

/** COUNT and a number, or nothing, behind LEFT, RIGHT, MIN or MAX. Throws ErrorReply. */
export function parsePopCount(args: readonly Uint8Array[]): number {
  const [option, value] = args;
  if (option === undefined) {
    return 1;
  }
  if (value === undefined || optionOf(option) !== "COUNT") {
    throw new ErrorReply(syntaxError);
  }
  const count = parsePositiveCount(value);
  if (args.length > 2) {
    throw new ErrorReply(syntaxError);
  }
  return count;
}

/** Throws ErrorReply, with `fault` also for what is no integer. */
export function parsePositiveCount(arg: Uint8Array, fault: string = countNotAboveZero): number {
  const count = parseCount(arg, fault);
  if (count < 1) {
    throw new ErrorReply(fault);
  }
  return count;
}
