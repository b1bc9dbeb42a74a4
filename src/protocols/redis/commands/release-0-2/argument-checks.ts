// Release 0.2 checked arguments as Redis 7.0 does: some only once it had found the key, and some
// not at all.

import { equalBytes, utf8 } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerMin,
  optionOf,
  parseCount,
  syntaxError,
} from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { expireSyntax } from "../hashes/expiry.ts";
import { parseFieldOptions } from "../hashes/field-options.ts";
import { parseBit } from "../bitmaps/bitmaps.ts";
import type { Overrides } from "./override.ts";

/** Where the current command refuses its arguments, `instead` answers or throws. */
function onRefusal(
  current: Command,
  instead: (context: CommandContext, args: Args, refusal: ErrorReply) => Reply,
): Partial<Command> {
  return {
    execute(context, args) {
      try {
        return current.execute(context, args);
      } catch (error) {
        if (error instanceof ErrorReply) {
          return instead(context, args, error);
        }
        throw error;
      }
    },
  };
}

function refusedBitcount({ database }: CommandContext, args: Args): Reply {
  if (database.stringLength(args[0] as Uint8Array) === undefined) {
    return 0;
  }
  if (args.length === 3 || args.length === 4) {
    const [from, to] = args.slice(1, 3).map((arg) => parseCount(arg)) as [number, number];
    if (from < 0 && to < 0 && from > to) {
      return 0;
    }
  }
  throw new ErrorReply(syntaxError);
}

function refusedBitpos({ database }: CommandContext, args: Args): Reply {
  const bit = parseBit(args[1] as Uint8Array);
  if (database.stringLength(args[0] as Uint8Array) === undefined) {
    return bit === 1 ? -1 : 0;
  }
  args.slice(2, 4).forEach((arg) => parseCount(arg));
  throw new ErrorReply(syntaxError);
}

function refusedStreamRead(_context: CommandContext, _args: Args, refusal: ErrorReply): Reply {
  throw refusal.message.startsWith("ERR Unbalanced")
    ? new ErrorReply(
        "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
      )
    : refusal;
}

/** HEXPIRE and its kin refused their options in the words of Redis 8. */
function withLaterWords(current: Command): Partial<Command> {
  return onRefusal(current, (context, args, refusal) => {
    if (/FIELDS|numfields/i.test(refusal.message)) {
      parseFieldOptions(args.slice(2), { command: current.name, ...expireSyntax }, context);
    }
    throw refusal;
  });
}

const [leastInteger, nextInteger] = [utf8(String(integerMin)), utf8(String(integerMin + 1n))];

/** Arguments at these places may be the least integer, which does what the next one does. */
function withLeastInteger(current: Command, isCount: (at: number) => boolean): Partial<Command> {
  const raised = (arg: Uint8Array, at: number): Uint8Array =>
    isCount(at) && equalBytes(arg, leastInteger) ? nextInteger : arg;
  return { execute: (context, args) => current.execute(context, args.map(raised)) };
}

export const argumentChecks: Overrides = {
  bitcount: (current) => onRefusal(current, refusedBitcount),
  bitpos: (current) => onRefusal(current, refusedBitpos),
  hexpire: withLaterWords,
  hexpireat: withLaterWords,
  hpexpire: withLaterWords,
  hpexpireat: withLaterWords,
  lpos: (current) => withLeastInteger(current, (at) => at > 1),
  lrem: (current) => withLeastInteger(current, (at) => at === 1),
  // At the quota a script got OOM for an unknown subcommand that begins like CREATE.
  xgroup: () => ({ isTakenWhenFull: ([subcommand]) => !optionOf(subcommand).startsWith("CREATE") }),
  xread: (current) => onRefusal(current, refusedStreamRead),
  xreadgroup: (current) => onRefusal(current, refusedStreamRead),
};
