// String commands: the forms of SET and GET, counters, APPEND and ranges.

import { emptyBytes, utf8 } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  hasOption,
  integerMax,
  integerMin,
  integerOf,
  notAFloat,
  notAnInteger,
  optionOf,
  parseCount,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { positiveDeadlineOf, timeOptions } from "../arguments/deadline.ts";
import { addSummands, parseSummand, zeroSummand } from "../arguments/decimal.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommand,
  defineCommands,
} from "../command.ts";
import { keysAt } from "../key-specs.ts";
import { stringBytesMax } from "../limits.ts";
import { digestOf, isValueCondition, meets, type ValueCondition } from "./value-conditions.ts";

const tooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

interface SetOptions {
  /** Undefined keeps the old one. */
  deadlineMs: number | undefined;
  condition: "NX" | "XX" | ValueCondition | undefined;
  /** What a condition on the value compares with. */
  expected: Uint8Array;
  wantsOld: boolean;
}

/** `args` are what follows the values of a `command`. Throws ErrorReply. */
export function parseSetOptions(context: CommandContext, args: Args, command: string): SetOptions {
  const options: SetOptions = {
    deadlineMs: 0,
    condition: undefined,
    expected: emptyBytes,
    wantsOld: false,
  };
  let timeOption: string | undefined;
  let time: (() => number) | undefined;
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const unit = timeOptions[option];
    // An option excludes others of its kind, but may be repeated.
    const mayBeCondition = (options.condition ?? option) === option;
    const mayBeTime = (timeOption ?? option) === option;
    if (option === "GET") {
      options.wantsOld = true;
    } else if ((option === "NX" || option === "XX") && mayBeCondition) {
      options.condition = option;
    } else if (isValueCondition(option) && mayBeCondition && at + 1 < args.length) {
      options.condition = option;
      options.expected = args[++at] as Uint8Array;
    } else if (option === "KEEPTTL" && mayBeTime) {
      timeOption = option;
      options.deadlineMs = undefined;
    } else if (unit !== undefined && mayBeTime && at + 1 < args.length) {
      timeOption = option;
      const arg = args[++at] as Uint8Array;
      time = () => positiveDeadlineOf(arg, unit, context, command);
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  // Wrong options are told before a wrong time.
  options.deadlineMs = time?.() ?? options.deadlineMs;
  return options;
}

/** Writes a string and emits its events. A deadline that has passed deletes the key. */
export function writeString(
  context: CommandContext,
  key: Uint8Array,
  value: Uint8Array,
  deadlineMs: number | undefined,
): void {
  const { database } = context;
  if (deadlineMs !== undefined && deadlineMs !== 0 && deadlineMs <= context.nowMs) {
    database.delete(key);
    context.notify("$", "set", key);
    context.notify("g", "del", key);
    return;
  }
  database.setString(key, value, deadlineMs);
  context.notify("$", "set", key);
  if (deadlineMs !== undefined && deadlineMs !== 0) {
    context.notify("g", "expire", key);
  }
}

function set(context: CommandContext, args: Args): Reply {
  const [key, value] = args as [Uint8Array, Uint8Array];
  if (args.length === 2) {
    writeString(context, key, value, 0);
    return "OK";
  }
  const { deadlineMs, condition, expected, wantsOld } = parseSetOptions(
    context,
    args.slice(2),
    "set",
  );
  const { database } = context;
  const old = wantsOld || isValueCondition(condition) ? database.string(key) : undefined;
  const isMet =
    condition === undefined ||
    (isValueCondition(condition)
      ? old === undefined
        ? condition === "IFNE" || condition === "IFDNE"
        : meets(old, condition, expected)
      : database.has(key) === (condition === "XX"));
  if (isMet) {
    writeString(context, key, value, deadlineMs);
  }
  return wantsOld ? (old ?? null) : isMet ? "OK" : null;
}

function setWithTime(name: string, option: "EX" | "PX"): CommandDefinition {
  const execute = (context: CommandContext, [key, time, value]: Args): Reply => {
    const unit = timeOptions[option] as (typeof timeOptions)[string];
    const deadlineMs = positiveDeadlineOf(time as Uint8Array, unit, context, name);
    writeString(context, key as Uint8Array, value as Uint8Array, deadlineMs);
    return "OK";
  };
  return { name, arity: 4, flags: ["write", "denyoom"], keys: "OW update", execute };
}

function getex(context: CommandContext, args: Args): Reply {
  const { database, nowMs, notify } = context;
  const [key] = args as [Uint8Array];
  let option: string | undefined;
  let unit: (typeof timeOptions)[string] | undefined;
  let time: Uint8Array | undefined;
  for (let at = 1; at < args.length; at++) {
    const next = optionOf(args[at]);
    unit = timeOptions[next];
    time = unit === undefined ? undefined : args[++at];
    const isComplete = next === "PERSIST" || time !== undefined;
    if (!isComplete || (option ?? next) !== next) {
      throw new ErrorReply(syntaxError);
    }
    option = next;
  }
  const value = database.string(key);
  if (value === undefined || args.length === 1) {
    return value ?? null;
  }
  if (unit === undefined) {
    if (database.deadlineOf(key) !== 0) {
      database.setDeadline(key, 0);
      notify("g", "persist", key);
    }
    return value;
  }
  const deadlineMs = positiveDeadlineOf(time as Uint8Array, unit, context, "getex");
  if (deadlineMs <= nowMs) {
    database.delete(key);
    notify("g", "del", key);
  } else {
    database.setDeadline(key, deadlineMs);
    notify("g", "expire", key);
  }
  return value;
}

function mget({ database }: CommandContext, args: Args): Reply {
  return args.map((key) =>
    database.typeOf(key) === "string" ? (database.string(key) as Uint8Array) : null,
  );
}

function checkPairs(args: Args, command: string): void {
  if (args.length % 2 !== 0) {
    throw new ErrorReply(`ERR wrong number of arguments for '${command}' command`);
  }
}

function mset(context: CommandContext, args: Args): Reply {
  checkPairs(args, "mset");
  for (let at = 0; at < args.length; at += 2) {
    writeString(context, args[at] as Uint8Array, args[at + 1] as Uint8Array, 0);
  }
  return "OK";
}

function msetnx(context: CommandContext, args: Args): Reply {
  checkPairs(args, "msetnx");
  if (args.some((key, at) => at % 2 === 0 && context.database.has(key))) {
    return 0;
  }
  mset(context, args);
  return 1;
}

function add({ database, notify }: CommandContext, key: Uint8Array, delta: bigint): Reply {
  const old = database.string(key);
  const before = old === undefined ? 0n : integerOf(old);
  if (before === undefined) {
    throw new ErrorReply(notAnInteger);
  }
  const sum = before + delta;
  if (sum < integerMin || sum > integerMax) {
    throw new ErrorReply("ERR increment or decrement would overflow");
  }
  database.setString(key, utf8(String(sum)), old === undefined ? 0 : undefined);
  notify("$", "incrby", key);
  return sum;
}

function decrby(context: CommandContext, [key, delta]: Args): Reply {
  const value = parseInteger(delta as Uint8Array);
  if (value === integerMin) {
    throw new ErrorReply("ERR decrement would overflow");
  }
  return add(context, key as Uint8Array, -value);
}

function incrbyfloat({ database, notify, work }: CommandContext, args: Args): Reply {
  const [key, delta] = args as [Uint8Array, Uint8Array];
  const old = database.string(key);
  const current = old === undefined ? zeroSummand : parseSummand(old, notAFloat, work);
  const value = addSummands(current, parseSummand(delta, notAFloat, work));
  database.setString(key, value, old === undefined ? 0 : undefined);
  notify("$", "incrbyfloat", key);
  return value;
}

function append({ database, notify }: CommandContext, args: Args): Reply {
  const [key, tail] = args as [Uint8Array, Uint8Array];
  const length = database.stringLength(key) ?? 0;
  const newLength = length + tail.length;
  if (newLength > stringBytesMax) {
    throw new ErrorReply(tooLong);
  }
  database.writeStringPart(key, length, tail);
  notify("$", "append", key);
  return newLength;
}

function getrange({ database }: CommandContext, args: Args): Reply {
  const [key, first, last] = args as [Uint8Array, Uint8Array, Uint8Array];
  const from = parseCount(first);
  const to = parseCount(last);
  const length = database.stringLength(key) ?? 0;
  if (from < 0 && to < 0 && from > to) {
    return emptyBytes;
  }
  const start = Math.max(0, from < 0 ? length + from : from);
  // An end before the string is its first byte.
  const end = Math.min(length, Math.max(0, to < 0 ? length + to : to) + 1);
  return start < end ? database.stringPart(key, start, end) : emptyBytes;
}

function setrange({ database, notify }: CommandContext, args: Args): Reply {
  const [key, offset, part] = args as [Uint8Array, Uint8Array, Uint8Array];
  const at = parseCount(offset);
  if (at < 0) {
    throw new ErrorReply("ERR offset is out of range");
  }
  const length = database.stringLength(key) ?? 0;
  const end = at + part.length;
  if (part.length === 0) {
    return length;
  }
  if (end > stringBytesMax) {
    throw new ErrorReply(tooLong);
  }
  database.writeStringPart(key, at, part);
  notify("$", "setrange", key);
  return Math.max(length, end);
}

function getdel({ database, notify }: CommandContext, args: Args): Reply {
  const [key] = args as [Uint8Array];
  const value = database.string(key);
  if (value === undefined) {
    return null;
  }
  database.delete(key);
  notify("g", "del", key);
  return value;
}

function digest({ database }: CommandContext, [key]: Args): Reply {
  const value = database.string(key as Uint8Array);
  return value === undefined ? null : digestOf(value);
}

function counter(name: string, arity: number, execute: Command["execute"]): CommandDefinition {
  return { name, arity, flags: ["write", "denyoom", "fast"], keys: "RW access update", execute };
}

/** A member answers it without an execution where it can. */
export const getCommand: Command = defineCommand("string", {
  name: "get",
  arity: 2,
  flags: ["readonly", "fast"],
  execute: ({ database }, [key]) => database.string(key as Uint8Array) ?? null,
});

export const stringCommands: readonly Command[] = defineCommands("string", [
  {
    name: "set",
    arity: -3,
    flags: ["write", "denyoom"],
    keys: "RW access update",
    keyFlags: (args) => (hasOption(args, 2, "GET") ? "RW access update" : "OW update"),
    keyUse: (args) => (args.length > 2 && hasOption(args, 2, "GET") ? "fetch" : "write"),
    execute: set,
  },
  {
    name: "setnx",
    arity: 3,
    flags: ["write", "denyoom", "fast"],
    keys: "OW insert",
    execute(context, [key, value]) {
      if (context.database.has(key as Uint8Array)) {
        return 0;
      }
      writeString(context, key as Uint8Array, value as Uint8Array, 0);
      return 1;
    },
  },
  setWithTime("setex", "EX"),
  setWithTime("psetex", "PX"),
  {
    name: "getset",
    arity: 3,
    flags: ["write", "denyoom", "fast"],
    keys: "RW access update",
    keyUse: "fetch",
    execute(context, [key, value]) {
      const old = context.database.string(key as Uint8Array);
      writeString(context, key as Uint8Array, value as Uint8Array, 0);
      return old ?? null;
    },
  },
  {
    name: "getex",
    arity: -2,
    flags: ["write", "fast"],
    keys: "RW access update",
    keyUse: "fetch",
    execute: getex,
  },
  {
    name: "getdel",
    arity: 2,
    flags: ["write", "fast"],
    keys: "RW access delete",
    keyUse: "fetch",
    execute: getdel,
  },
  {
    name: "strlen",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: ({ database }, [key]) => database.stringLength(key as Uint8Array) ?? 0,
  },
  { name: "digest", arity: 2, flags: ["readonly", "fast"], execute: digest },
  {
    name: "mget",
    arity: -2,
    flags: ["readonly", "fast"],
    keys: [keysAt(1, -1, "RO access")],
    tips: ["request_policy:multi_shard"],
    execute: mget,
  },
  {
    name: "mset",
    arity: -3,
    flags: ["write", "denyoom"],
    keys: [keysAt(1, -1, "OW update", 2)],
    tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
    execute: mset,
  },
  {
    name: "msetnx",
    arity: -3,
    flags: ["write", "denyoom"],
    keys: [keysAt(1, -1, "OW insert", 2)],
    execute: msetnx,
  },
  counter("incr", 2, (context, [key]) => add(context, key as Uint8Array, 1n)),
  counter("decr", 2, (context, [key]) => add(context, key as Uint8Array, -1n)),
  counter("incrby", 3, (context, [key, delta]) =>
    add(context, key as Uint8Array, parseInteger(delta as Uint8Array)),
  ),
  counter("decrby", 3, decrby),
  counter("incrbyfloat", 3, incrbyfloat),
  {
    name: "append",
    arity: 3,
    flags: ["write", "denyoom", "fast"],
    keys: "RW insert",
    execute: append,
  },
  { name: "getrange", arity: 4, flags: ["readonly"], execute: getrange },
  { name: "substr", arity: 4, flags: ["readonly"], execute: getrange },
  { name: "setrange", arity: 4, flags: ["write", "denyoom"], execute: setrange },
]);
