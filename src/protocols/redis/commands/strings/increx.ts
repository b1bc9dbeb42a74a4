// INCREX: an atomic counter with bounds and an expiry, as rate limiters need it.

import { utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { DoubleReply, ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerMax,
  integerMin,
  notAFloat,
  notAnInteger,
  optionOf,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { positiveDeadlineOf, timeOptions, type TimeUnit } from "../arguments/deadline.ts";
import { formatUnits, parseSummand, unitsMax, unitsOf } from "../arguments/decimal.ts";
import { type Command, type CommandContext, defineCommand } from "../command.ts";

/** Integers and decimals are both counted in their smallest unit. */
interface NumberKind {
  readonly min: bigint;
  readonly max: bigint;
  readonly event: string;
  /** Ends the error for an option. */
  readonly isNot: string;
  readonly badValue: string;
  readonly badDifference: string;
  /** Infinities lie just beyond `min` and `max`. Throws ErrorReply with `fault`. */
  parse(bytes: Uint8Array, fault: string, work: Work): bigint;
  format(units: bigint): string;
  reply(units: bigint): Reply;
}

const integers: NumberKind = {
  min: integerMin,
  max: integerMax,
  event: "incrby",
  isNot: "is not an integer or out of range",
  badValue: notAnInteger,
  badDifference: "ERR applied increment would overflow",
  parse: parseInteger,
  format: String,
  reply: (units) => units,
};

const decimals: NumberKind = {
  min: -unitsMax,
  max: unitsMax,
  event: "incrbyfloat",
  isNot: "is not a valid float",
  badValue: notAFloat,
  badDifference: "ERR applied increment would be Infinity",
  parse: (bytes, fault, work) => unitsOf(parseSummand(bytes, fault, work)),
  format: formatUnits,
  reply(units) {
    const text = formatUnits(units);
    return new DoubleReply(Number(text), text);
  },
};

function isBeyond({ min, max }: NumberKind, units: bigint): boolean {
  return units < min || units > max;
}

/** As they were given. */
interface Options {
  kind: NumberKind;
  increment: bigint | undefined;
  lower: Uint8Array | undefined;
  upper: Uint8Array | undefined;
  saturates: boolean;
  time: readonly [Uint8Array, TimeUnit] | "PERSIST" | undefined;
  keepsDeadline: boolean;
}

function parseOptions(args: Args, work: Work): Options {
  const options: Options = {
    kind: integers,
    increment: undefined,
    lower: undefined,
    upper: undefined,
    saturates: false,
    time: undefined,
    keepsDeadline: false,
  };
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "SATURATE" && !options.saturates) {
      options.saturates = true;
    } else if (option === "ENX" && !options.keepsDeadline && options.time !== "PERSIST") {
      options.keepsDeadline = true;
    } else if (option === "PERSIST" && !options.keepsDeadline && options.time === undefined) {
      options.time = option;
    } else if (++at === args.length || !takeValue(options, option, args[at] as Uint8Array, work)) {
      throw new ErrorReply(syntaxError);
    }
  }
  return options;
}

/** False for an option that takes none, or was given before. */
function takeValue(options: Options, option: string, value: Uint8Array, work: Work): boolean {
  const unit = timeOptions[option];
  if ((option === "BYINT" || option === "BYFLOAT") && options.increment === undefined) {
    const kind = option === "BYINT" ? integers : decimals;
    options.kind = kind;
    options.increment = kind.parse(value, `ERR Increment ${kind.isNot}`, work);
    if (isBeyond(kind, options.increment)) {
      throw new ErrorReply("ERR BYFLOAT increment cannot be Infinity");
    }
  } else if (option === "LBOUND" && options.lower === undefined) {
    options.lower = value;
  } else if (option === "UBOUND" && options.upper === undefined) {
    options.upper = value;
  } else if (unit !== undefined && options.time === undefined) {
    options.time = [value, unit];
  } else {
    return false;
  }
  return true;
}

function boundsOf({ kind, lower, upper }: Options, work: Work): [least: bigint, most: bigint] {
  const { min, max, isNot } = kind;
  const low = lower === undefined ? min : kind.parse(lower, `ERR LBOUND ${isNot}`, work);
  const high = upper === undefined ? max : kind.parse(upper, `ERR UBOUND ${isNot}`, work);
  const [least, most] = [low < min ? min : low, high > max ? max : high];
  if (least > most) {
    throw new ErrorReply("ERR LBOUND can't be greater than UBOUND");
  }
  return [least, most];
}

/** 0 for none; undefined keeps the old one. */
function deadlineOf({ time, keepsDeadline }: Options, context: CommandContext): number | undefined {
  if (time === undefined && keepsDeadline) {
    throw new ErrorReply("ERR ENX flag requires an expiration");
  }
  return time === "PERSIST" ? 0 : time && positiveDeadlineOf(time[0], time[1], context, "increx");
}

/** Answers the new value, and by how much it has changed. */
function increx(context: CommandContext, args: Args): Reply {
  const { database, work } = context;
  const key = args[0] as Uint8Array;
  const options = parseOptions(args.slice(1), work);
  const { kind, increment = 1n } = options;
  const [least, most] = boundsOf(options, work);
  const deadlineMs = deadlineOf(options, context);
  const old = database.string(key);
  const before = old === undefined ? 0n : kind.parse(old, kind.badValue, work);
  if (isBeyond(kind, before)) {
    throw new ErrorReply("ERR value cannot be Infinity");
  }
  const sum = before + increment;
  const after = sum < least ? least : sum > most ? most : sum;
  if (after !== sum && !options.saturates) {
    return [kind.reply(before), kind.reply(0n)];
  }
  if (isBeyond(kind, after - before)) {
    throw new ErrorReply(kind.badDifference);
  }
  const hasDeadline = old !== undefined && database.deadlineOf(key) !== 0;
  const isKept = hasDeadline ? options.keepsDeadline : deadlineMs === 0;
  write(context, key, kind, after, isKept ? undefined : deadlineMs);
  return [kind.reply(after), kind.reply(after - before)];
}

function write(
  { database, nowMs, notify }: CommandContext,
  key: Uint8Array,
  { event, format }: NumberKind,
  units: bigint,
  deadlineMs: number | undefined,
): void {
  if (deadlineMs !== undefined && deadlineMs !== 0 && deadlineMs <= nowMs) {
    if (database.delete(key)) {
      notify("g", "del", key);
    }
    return;
  }
  database.setString(key, utf8(format(units)), database.has(key) ? deadlineMs : (deadlineMs ?? 0));
  notify("$", event, key);
  if (deadlineMs !== undefined) {
    notify("g", deadlineMs === 0 ? "persist" : "expire", key);
  }
}

export const boundedCounterCommand: Command = defineCommand("string", {
  name: "increx",
  arity: -2,
  flags: ["write", "denyoom", "fast"],
  keys: "RW access update",
  execute: increx,
});
