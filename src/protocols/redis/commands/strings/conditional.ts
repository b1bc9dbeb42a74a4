// DELEX, DELIFEQ and MSETEX: conditional writes from Redis 8 and Valkey, for which lock libraries
// otherwise use scripts.

import { equalBytes } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, integerOf, optionOf, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { keysBySpec, numberedKeys } from "../key-specs.ts";
import { parseSetOptions, writeString } from "./strings.ts";
import { isValueCondition, meets } from "./value-conditions.ts";

/** Deletes the key if its value fits; with no condition any key. */
function delex({ database, notify }: CommandContext, args: Args): Reply {
  const [key, condition, expected] = args as [Uint8Array, Uint8Array?, Uint8Array?];
  if (args.length !== 1 && args.length !== 3) {
    throw new ErrorReply("ERR wrong number of arguments for 'delex' command");
  }
  if (!database.has(key)) {
    return 0;
  }
  if (expected !== undefined) {
    if (database.typeOf(key) !== "string") {
      throw new ErrorReply("ERR Key should be of string type if conditions are specified");
    }
    const option = optionOf(condition);
    if (!isValueCondition(option)) {
      throw new ErrorReply("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    }
    if (!meets(database.string(key) as Uint8Array, option, expected)) {
      return 0;
    }
  }
  database.delete(key);
  notify("g", "del", key);
  return 1;
}

/** Deletes the key if it has this value: how a lock is given back. */
function delifeq({ database, notify }: CommandContext, args: Args): Reply {
  const [key, expected] = args as [Uint8Array, Uint8Array];
  const value = database.string(key);
  if (value === undefined || !equalBytes(value, expected)) {
    return 0;
  }
  database.delete(key);
  notify("g", "del", key);
  return 1;
}

const msetexKeys = numberedKeys(1, "OW update", 2);

/** MSETEX 2 first 1 second 2 NX EX 60: all or nothing. */
function msetex(context: CommandContext, args: Args): Reply {
  const count = integerOf(args[0] as Uint8Array);
  if (count === undefined || count < 1n || count >= 2n ** 31n) {
    throw new ErrorReply("ERR invalid numkeys value");
  }
  const end = 1 + 2 * Number(count);
  if (end > args.length) {
    throw new ErrorReply("ERR wrong number of key-value pairs");
  }
  const { condition, deadlineMs, wantsOld } = parseSetOptions(context, args.slice(end), "msetex");
  if (wantsOld || isValueCondition(condition)) {
    throw new ErrorReply(syntaxError);
  }
  const keys = keysBySpec(msetexKeys, args);
  if (
    condition !== undefined &&
    keys.some((key) => context.database.has(key) !== (condition === "XX"))
  ) {
    return 0;
  }
  keys.forEach((key, at) => writeString(context, key, args[2 * at + 2] as Uint8Array, deadlineMs));
  return 1;
}

export const conditionalStringCommands: readonly Command[] = defineCommands("string", [
  { name: "delex", arity: -2, flags: ["write", "fast"], keys: "RW delete", execute: delex },
  { name: "delifeq", arity: 3, flags: ["write", "fast"], keys: "RW delete", execute: delifeq },
  {
    name: "msetex",
    arity: -4,
    flags: ["write", "denyoom"],

    keys: [msetexKeys],
    tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
    execute: msetex,
  },
]);
