// Parses the arguments of the commands for field expiry: options in any order, and `FIELDS
// numfields field [field ...]`.

import { fromUtf8 } from "../../../../base/index.ts";
import { fromUnixMs } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { type Args, integerOf, optionOf, parseInteger } from "../arguments/arguments.ts";
import { invalidExpireTime, timeOptions, type TimeUnit } from "../arguments/deadline.ts";
import type { CommandContext } from "../command.ts";

/** Redis keeps deadlines of fields in 46 bits. */
const deadlineMsMax = 2n ** 46n - 1n;

const misplacedFields = "ERR Mandatory argument FIELDS is missing or not at the right position";
const miscounted = "ERR The `numfields` parameter must match the number of arguments";

/** By the clock of the state, and at least 1: 0 is for no deadline. Throws ErrorReply. */
export function fieldDeadlineOf(
  arg: Uint8Array,
  { milliseconds, isAbsolute }: TimeUnit,
  context: CommandContext,
  command: string,
): number {
  const time = parseInteger(arg) * milliseconds;
  if (time < 0n) {
    throw new ErrorReply("ERR invalid expire time, must be >= 0");
  }
  const deadline = isAbsolute ? time : time + BigInt(context.nowMs);
  if (deadline > deadlineMsMax) {
    throw new ErrorReply(invalidExpireTime(command));
  }
  const deadlineMs = Number(deadline);
  return Math.max(1, isAbsolute ? fromUnixMs(context.keySpace, deadlineMs) : deadlineMs);
}

/** FIELDS, the number of fields, and nothing but them. */
export function parseFields(
  args: Args,
  badCount = "ERR Number of fields must be a positive integer",
): Args {
  if (optionOf(args[0]) !== "FIELDS") {
    throw new ErrorReply(misplacedFields);
  }
  const count = integerOf(args[1] as Uint8Array) ?? 0n;
  if (count <= 0n) {
    throw new ErrorReply(badCount);
  }
  if (count !== BigInt(args.length - 2)) {
    throw new ErrorReply(miscounted);
  }
  return args.slice(2);
}

/** What a command takes beside FIELDS. */
export interface FieldSyntax {
  readonly command: string;
  /** Options without a value, of which one of each group may be given. */
  readonly choices: readonly ChoiceSyntax[];
  /** EX, PX, EXAT and PXAT count as options of the first group. */
  readonly hasTime: boolean;
  /** 1 for fields alone, 2 for pairs of field and value. */
  readonly argsPerField: 1 | 2;
  /** The error for an invalid number of fields. */
  readonly badCount: string;
}

export interface ChoiceSyntax {
  readonly options: readonly string[];
  /** The answer when more than one is given. */
  readonly fault: string;
}

export interface FieldOptions {
  /** What was given of each group of choices. */
  readonly chosen: readonly (string | undefined)[];
  /** Undefined unless a time was given. */
  readonly deadlineMs: number | undefined;
  /** Fields, with their values where the command has them. */
  readonly fields: Args;
}

/** Throws ErrorReply. */
export function parseFieldOptions(
  args: Args,
  syntax: FieldSyntax,
  context: CommandContext,
): FieldOptions {
  const chosen: (string | undefined)[] = syntax.choices.map(() => undefined);
  let deadlineMs: number | undefined;
  let fields: Args | undefined;
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const unit = syntax.hasTime ? timeOptions[option] : undefined;
    const group =
      unit === undefined ? syntax.choices.findIndex(({ options }) => options.includes(option)) : 0;
    if (option === "FIELDS") {
      if (fields !== undefined) {
        throw new ErrorReply("ERR FIELDS keyword specified multiple times");
      }
      fields = countedFields(args.slice(at + 1), syntax);
      at += 1 + fields.length;
      continue;
    }
    if (group === -1) {
      const text = fromUtf8((args[at] as Uint8Array).subarray(0, 128));
      throw new ErrorReply(`ERR unknown argument: ${text}`);
    }
    if (chosen[group] !== undefined) {
      throw new ErrorReply((syntax.choices[group] as ChoiceSyntax).fault);
    }
    chosen[group] = option;
    if (unit !== undefined) {
      const time = args[++at];
      if (time === undefined) {
        throw new ErrorReply("ERR missing expire time");
      }
      deadlineMs = fieldDeadlineOf(time, unit, context, syntax.command);
    }
  }
  if (fields === undefined) {
    throw new ErrorReply("ERR missing FIELDS argument");
  }
  return { chosen, deadlineMs, fields };
}

function countedFields([number, ...rest]: Args, { argsPerField, badCount }: FieldSyntax): Args {
  const count = Number((number === undefined ? undefined : integerOf(number)) ?? 0);
  if (count <= 0) {
    throw new ErrorReply(badCount);
  }
  if (count * argsPerField > rest.length) {
    throw new ErrorReply("ERR wrong number of arguments");
  }
  return rest.slice(0, count * argsPerField);
}
