// BITFIELD and BITFIELD_RO: integers of any width at any bit offset of a string.

import type { Database } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  hasOption,
  latin1,
  optionOf,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { checkLength, parseBitOffset } from "./bitmaps.ts";

const invalidType =
  "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";

interface Field {
  readonly isSigned: boolean;
  readonly bits: number;
  readonly offset: number;
}

/** What to do with a value that does not fit. */
type Overflow = "WRAP" | "SAT" | "FAIL";

interface Operation extends Field {
  readonly kind: "GET" | "SET" | "INCRBY";
  readonly operand: bigint;
  readonly overflow: Overflow;
}

function parseField(type: Uint8Array, position: Uint8Array): Field {
  const match = /^([iu])([1-9]\d?)$/.exec(latin1(type.subarray(0, 4)));
  const isSigned = match?.[1] === "i";
  const bits = Number(match?.[2] ?? 0);
  if (bits < 1 || bits > (isSigned ? 64 : 63)) {
    throw new ErrorReply(invalidType);
  }
  const isCounted = position[0] === 0x23;
  const offset = isCounted
    ? parseBitOffset(position.subarray(1), BigInt(bits))
    : parseBitOffset(position);
  return { isSigned, bits, offset };
}

function parseOverflow(arg: Uint8Array): Overflow {
  const option = optionOf(arg);
  if (option !== "WRAP" && option !== "SAT" && option !== "FAIL") {
    throw new ErrorReply("ERR Invalid OVERFLOW type specified");
  }
  return option;
}

function parseOperations(args: Args): Operation[] {
  const operations: Operation[] = [];
  let overflow: Overflow = "WRAP";
  for (let at = 0; at < args.length;) {
    const kind = optionOf(args[at]);
    const [first, second, third] = args.slice(at + 1, at + 4);
    if (kind === "OVERFLOW" && first !== undefined) {
      overflow = parseOverflow(first);
      at += 2;
    } else if (kind === "GET" && first !== undefined && second !== undefined) {
      operations.push({ kind, operand: 0n, overflow, ...parseField(first, second) });
      at += 3;
    } else if (
      (kind === "SET" || kind === "INCRBY") &&
      first !== undefined &&
      second !== undefined &&
      third !== undefined
    ) {
      const field = parseField(first, second);
      operations.push({ kind, operand: parseInteger(third), overflow, ...field });
      at += 4;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  return operations;
}

/** The string that fields are in. */
interface Text {
  readonly database: Database;
  readonly key: Uint8Array;
}

/** The bytes that a field touches, as one number; bytes beyond the end are zero. */
interface Span {
  readonly first: number;
  readonly count: number;
  readonly value: bigint;
  /** Bits behind the field. */
  readonly shift: bigint;
}

function readSpan({ database, key }: Text, { offset, bits }: Field): Span {
  const first = Math.floor(offset / 8);
  const count = Math.floor((offset + bits - 1) / 8) + 1 - first;
  const bytes = database.stringPart(key, first, first + count);
  let value = 0n;
  for (let at = 0; at < count; at++) {
    value = value * 256n + BigInt(bytes[at] ?? 0);
  }
  return { first, count, value, shift: BigInt((first + count) * 8 - offset - bits) };
}

function fieldIn({ value, shift }: Span, { isSigned, bits }: Field): bigint {
  return isSigned ? BigInt.asIntN(bits, value >> shift) : BigInt.asUintN(bits, value >> shift);
}

function writeField({ database, key }: Text, span: Span, { bits }: Field, value: bigint): void {
  const mask = ((1n << BigInt(bits)) - 1n) << span.shift;
  let rest = (span.value & ~mask) | (BigInt.asUintN(bits, value) << span.shift);
  const bytes = new Uint8Array(span.count);
  for (let at = span.count - 1; at >= 0; at--) {
    bytes[at] = Number(rest & 0xffn);
    rest >>= 8n;
  }
  database.writeStringPart(key, span.first, bytes);
}

/** `value` as the field can hold it; undefined when it must not be written. */
function fitted(value: bigint, { isSigned, bits, overflow }: Operation): bigint | undefined {
  const width = BigInt(bits);
  const min = isSigned ? -(1n << (width - 1n)) : 0n;
  const max = min + (1n << width) - 1n;
  if (value >= min && value <= max) {
    return value;
  }
  if (overflow === "FAIL") {
    return undefined;
  }
  if (overflow === "SAT") {
    return value < min ? min : max;
  }
  return isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value);
}

interface Outcome {
  /** Null when a value did not fit and must not be written. */
  readonly answer: bigint | null;
  readonly hasChanged: boolean;
}

function perform(text: Text, operation: Operation): Outcome {
  const span = readSpan(text, operation);
  const old = fieldIn(span, operation);
  const { kind, operand, isSigned } = operation;
  if (kind === "GET") {
    return { answer: old, hasChanged: false };
  }
  // SET takes a negative number for an unsigned field as a very large one.
  const given = isSigned ? operand : BigInt.asUintN(64, operand);
  const value = fitted(kind === "SET" ? given : old + operand, operation);
  if (value === undefined) {
    return { answer: null, hasChanged: false };
  }
  if (value !== old) {
    writeField(text, span, operation, value);
  }
  return { answer: kind === "SET" ? old : value, hasChanged: value !== old };
}

function bitfield({ database, notify }: CommandContext, args: Args): Reply {
  const [key, ...rest] = args as [Uint8Array, ...Uint8Array[]];
  const operations = parseOperations(rest);
  const lengthBytes = database.stringLength(key) ?? 0;
  const writes = operations.filter(({ kind }) => kind !== "GET");
  const lastBit = writes.reduce((last, { offset, bits }) => Math.max(last, offset + bits), 0);
  const neededBytes = Math.ceil(lastBit / 8);
  const isLonger = neededBytes > lengthBytes;
  if (isLonger) {
    checkLength(neededBytes);
    database.writeStringPart(key, neededBytes - 1, Uint8Array.of(0));
  }
  const text = { database, key };
  const outcomes = operations.map((operation) => perform(text, operation));
  if (isLonger || outcomes.some(({ hasChanged }) => hasChanged)) {
    notify("$", "setbit", key);
  }
  return outcomes.map(({ answer }) => answer);
}

function bitfieldRo(context: CommandContext, args: Args): Reply {
  if (parseOperations(args.slice(1)).some(({ kind }) => kind !== "GET")) {
    throw new ErrorReply("ERR BITFIELD_RO only supports the GET subcommand");
  }
  return bitfield(context, args);
}

function onlyGets(args: Args): boolean {
  return !hasOption(args, 1, "SET") && !hasOption(args, 1, "INCRBY");
}

export const bitfieldCommands: readonly Command[] = defineCommands("bitmap", [
  {
    name: "bitfield",
    arity: -2,
    flags: ["write", "denyoom"],
    keys: "RW access update",
    keyFlags: (args) => (onlyGets(args) ? "RO access" : "RW access update"),
    keyUse: (args) => (onlyGets(args) ? "fetch" : "write"),
    execute: bitfield,
  },
  {
    name: "bitfield_ro",
    arity: -2,
    flags: ["readonly", "fast"],
    execute: bitfieldRo,
  },
]);
