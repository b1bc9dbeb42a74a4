// Strings as rows of bits, the highest bit of a byte first.

import { emptyBytes, linearCommandsLevel, onesOf } from "../../base/index.ts";
import type { Database } from "../../types/index.ts";
import { ErrorReply, type Reply } from "../reply.ts";
import { integerOf, optionOf, parseCount, parseInteger, syntaxError } from "./arguments.ts";
import { type BitOperator, combine, endOfRun, onesIn } from "./bit-runs.ts";
import type { Command, CommandContext } from "./command.ts";
import { stringBytesMax } from "./strings.ts";

type Args = readonly Uint8Array[];

const invalidOffset = "ERR bit offset is not an integer or out of range";
const invalidBit = "ERR bit is not an integer or out of range";
/** Bits that can be asked for. */
const bitsMax = 2n ** 32n;

/** `arg` times `unit`. Throws ErrorReply. */
export function parseBitOffset(arg: Uint8Array, unit = 1n): number {
  const offset = parseInteger(arg, invalidOffset) * unit;
  if (offset < 0n || offset >= bitsMax) {
    throw new ErrorReply(invalidOffset);
  }
  return Number(offset);
}

/** Throws ErrorReply where a string of so many bytes would be too long. */
export function checkLength(lengthBytes: number): void {
  if (lengthBytes > stringBytesMax) {
    throw new ErrorReply(invalidOffset);
  }
}

function bitAt(bytes: Uint8Array, offset: number): number {
  return ((bytes[Math.floor(offset / 8)] ?? 0) >>> (7 - (offset % 8))) & 1;
}

/** The byte with the bit at `offset`; 0 beyond the end. */
function byteWith(database: Database, key: Uint8Array, offset: number): number {
  const at = Math.floor(offset / 8);
  return database.stringPart(key, at, at + 1)[0] ?? 0;
}

function setbit({ database, notify }: CommandContext, args: Args): Reply {
  const [key, position, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const offset = parseBitOffset(position);
  const bit = integerOf(value);
  if (bit !== 0n && bit !== 1n) {
    throw new ErrorReply(invalidBit);
  }
  const byte = byteWith(database, key, offset);
  const at = Math.floor(offset / 8);
  const mask = 0x80 >>> (offset % 8);
  const before = (byte & mask) === 0 ? 0 : 1;
  if (at >= (database.stringLength(key) ?? 0) || before !== Number(bit)) {
    checkLength(at + 1);
    database.writeStringPart(key, at, Uint8Array.of(bit === 1n ? byte | mask : byte & ~mask));
    notify("$", "setbit", key);
  }
  return before;
}

/** Bits from `start` up to `end`. */
interface BitRange {
  readonly start: number;
  readonly end: number;
}

/** START END [BYTE | BIT]; without an end the range goes to that of the string. */
function parseRange(args: Args, lengthBytes: number): BitRange {
  const [first, last, unitArg] = args as [Uint8Array, Uint8Array?, Uint8Array?];
  const from = parseCount(first);
  const to = last === undefined ? -1 : parseCount(last);
  const unitOption = unitArg === undefined ? "BYTE" : optionOf(unitArg);
  if (args.length > 3 || (unitOption !== "BYTE" && unitOption !== "BIT")) {
    throw new ErrorReply(syntaxError);
  }
  const unit = unitOption === "BIT" ? 1 : 8;
  const length = (lengthBytes * 8) / unit;
  const start = Math.max(0, from < 0 ? length + from : from);
  const end = Math.min(length - 1, Math.max(0, to < 0 ? length + to : to)) + 1;
  return { start: start * unit, end: end * unit };
}

function countOnes(database: Database, key: Uint8Array, { start, end }: BitRange): number {
  if (start >= end) {
    return 0;
  }
  const bytes = database.stringPart(key, Math.floor(start / 8), Math.ceil(end / 8));
  const before = (bytes[0] as number) & ~(0xff >>> (start % 8));
  const after = (bytes.at(-1) as number) & (0xff >>> (((end - 1) % 8) + 1));
  return onesIn(bytes) - onesOf(before) - onesOf(after);
}

function bitcount({ database }: CommandContext, args: Args): Reply {
  const [key] = args as [Uint8Array];
  const lengthBytes = database.stringLength(key);
  if (lengthBytes === undefined) {
    return 0;
  }
  if (args.length === 1) {
    return countOnes(database, key, { start: 0, end: lengthBytes * 8 });
  }
  if (args.length === 2 || args.length > 4) {
    throw new ErrorReply(syntaxError);
  }
  const [from, to] = args.slice(1, 3).map((arg) => parseCount(arg)) as [number, number];
  // Also where both lie before the string, and would be brought to its first byte.
  if (from < 0 && to < 0 && from > to) {
    return 0;
  }
  return countOnes(database, key, parseRange(args.slice(1), lengthBytes));
}

/** Of a string, looked at together: few at first, since the search may end soon. */
const firstSearchedBytes = 512;
const searchedBytesMax = 32 * 1024;

/** The first bit of that value in the range, or -1. */
function findBit(context: CommandContext, key: Uint8Array, bit: number, range: BitRange): number {
  const { database, featureLevel } = context;
  let searchedBytes = featureLevel >= linearCommandsLevel ? firstSearchedBytes : searchedBytesMax;
  for (let start = range.start; start < range.end; ) {
    const first = Math.floor(start / 8);
    const end = Math.min(range.end, (first + searchedBytes) * 8);
    const bytes = database.stringPart(key, first, Math.ceil(end / 8));
    const found = findBitIn(bytes, bit, { start: start - first * 8, end: end - first * 8 });
    if (found >= 0) {
      return first * 8 + found;
    }
    start = end;
    searchedBytes = Math.min(searchedBytesMax, 4 * searchedBytes);
  }
  return -1;
}

function findBitIn(bytes: Uint8Array, bit: number, { start, end }: BitRange): number {
  const others = bit === 1 ? 0 : 0xff;
  for (let offset = start; offset < end; ) {
    if (offset % 8 === 0 && bytes[offset / 8] === others) {
      offset = 8 * endOfRun(bytes, offset / 8, others);
    } else if (bitAt(bytes, offset) === bit) {
      return offset;
    } else {
      offset++;
    }
  }
  return -1;
}

function bitpos(context: CommandContext, args: Args): Reply {
  const { database } = context;
  const [key, value] = args as [Uint8Array, Uint8Array];
  const bit = parseCount(value);
  if (bit !== 0 && bit !== 1) {
    throw new ErrorReply("ERR The bit argument must be 1 or 0.");
  }
  const lengthBytes = database.stringLength(key);
  if (lengthBytes === undefined) {
    return bit === 1 ? -1 : 0;
  }
  const end = lengthBytes * 8;
  const range = args.length === 2 ? { start: 0, end } : parseRange(args.slice(2), lengthBytes);
  if (range.start >= range.end) {
    return -1;
  }
  const found = findBit(context, key, bit, range);
  // A string goes on with zeros, unless an end was given.
  return found === -1 && bit === 0 && args.length < 4 ? end : found;
}

const operators: readonly BitOperator[] = ["AND", "OR", "XOR", "NOT"];

function bitop({ database, notify, work }: CommandContext, args: Args): Reply {
  const [operation, target, ...keys] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const name = optionOf(operation);
  const operator = operators.find((each) => each === name);
  if (operator === undefined) {
    throw new ErrorReply(syntaxError);
  }
  if (operator === "NOT" && keys.length > 1) {
    throw new ErrorReply("ERR BITOP NOT must be called with a single source key.");
  }
  const sources = keys.map((key) => database.string(key) ?? emptyBytes);
  const length = sources.reduce((longest, source) => Math.max(longest, source.length), 0);
  if (length === 0) {
    if (database.delete(target)) {
      notify("g", "del", target);
    }
    return 0;
  }
  const result = new Uint8Array(length);
  result.set(sources[0] as Uint8Array);
  for (const source of sources.slice(operator === "NOT" ? 0 : 1)) {
    work.read(0, length - source.length);
    combine(result, operator, source);
  }
  database.setString(target, result, 0);
  notify("$", "set", target);
  return length;
}

const group = "bitmap";
const one = [1, 1, 1] as const;

export const bitmapCommands: readonly Command[] = [
  { name: "setbit", arity: 4, group, flags: ["write", "denyoom"], keys: one, execute: setbit },
  {
    name: "getbit",
    arity: 3,
    group,
    flags: ["readonly", "fast"],
    keys: one,
    execute({ database }, [key, position]) {
      const offset = parseBitOffset(position as Uint8Array);
      return (byteWith(database, key as Uint8Array, offset) >>> (7 - (offset % 8))) & 1;
    },
  },
  { name: "bitcount", arity: -2, group, flags: ["readonly"], keys: one, execute: bitcount },
  { name: "bitpos", arity: -3, group, flags: ["readonly"], keys: one, execute: bitpos },
  {
    name: "bitop",
    arity: -4,
    group,
    flags: ["write", "denyoom"],
    keys: [2, -1, 1],
    execute: bitop,
  },
];
