// SETBIT, GETBIT, BITCOUNT, BITPOS and BITOP. Bit 0 is the highest bit of the first byte.

import { emptyBytes, greatestOf, totalLength } from "../../../../base/index.ts";
import { type Database, stringChunkBytes, type Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  integerOf,
  optionOf,
  parseCount,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { keyAt, keysAt } from "../key-specs.ts";
import { stringBytesMax } from "../limits.ts";
import { type BitRange, countOnes, findBit } from "./ranges.ts";
import { type BitOperator, combine, tally } from "./bitwise.ts";
import { replyOf } from "../long-reads.ts";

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

/** Both ends belong to it; negative ones count from the end of the string. */
interface GivenRange {
  readonly from: number;
  readonly to: number;
  readonly unitBits: number;
}

const wholeString: GivenRange = { from: 0, to: -1, unitBits: 8 };

function parseUnitBits(arg: Uint8Array | undefined): number {
  const unit = arg === undefined ? "BYTE" : optionOf(arg);
  if (unit !== "BYTE" && unit !== "BIT") {
    throw new ErrorReply(syntaxError);
  }
  return unit === "BIT" ? 1 : 8;
}

function bitRangeOf({ from, to, unitBits }: GivenRange, lengthBytes: number): BitRange {
  const length = (lengthBytes * 8) / unitBits;
  const start = Math.max(0, from < 0 ? length + from : from);
  const end = Math.min(length - 1, Math.max(0, to < 0 ? length + to : to)) + 1;
  return { start: start * unitBits, end: end * unitBits };
}

function bitcount(context: CommandContext, args: Args): Reply {
  const [key, first, last, unit] = args as [Uint8Array, Uint8Array?, Uint8Array?, Uint8Array?];
  if (args.length === 2 || args.length > 4) {
    throw new ErrorReply(syntaxError);
  }
  const given =
    first === undefined || last === undefined
      ? wholeString
      : { from: parseCount(first), to: parseCount(last), unitBits: parseUnitBits(unit) };
  const lengthBytes = context.database.stringLength(key);
  // Also where both lie before the string, and would be brought to its first byte.
  if (lengthBytes === undefined || (given.from < 0 && given.from > given.to)) {
    return 0;
  }
  return replyOf(context, countOnes(context, key, bitRangeOf(given, lengthBytes)));
}

/** What BITPOS looks for. Throws ErrorReply. */
export function parseBit(arg: Uint8Array): 0 | 1 {
  const bit = parseCount(arg);
  if (bit !== 0 && bit !== 1) {
    throw new ErrorReply("ERR The bit argument must be 1 or 0.");
  }
  return bit;
}

function bitpos(context: CommandContext, args: Args): Reply {
  const [key, value, first, last, unit] = args as [Uint8Array, Uint8Array, ...Args];
  const bit = parseBit(value);
  if (args.length > 5) {
    throw new ErrorReply(syntaxError);
  }
  const from = first === undefined ? 0 : parseCount(first);
  const unitBits = parseUnitBits(unit);
  const to = last === undefined ? -1 : parseCount(last);
  const lengthBytes = context.database.stringLength(key);
  if (lengthBytes === undefined) {
    return bit === 1 ? -1 : 0;
  }
  const end = lengthBytes * 8;
  const range = bitRangeOf({ from, to, unitBits }, lengthBytes);
  if (range.start >= range.end) {
    return -1;
  }
  // A string goes on with zeros, unless an end was given.
  return replyOf(
    context,
    findBit(context, key, bit, range, bit === 0 && args.length < 4 ? end : -1),
  );
}

/** These combine the first source with the union of the others. */
const asymmetricOperators = ["DIFF", "DIFF1", "ANDOR"] as const;
const operators = ["AND", "OR", "XOR", "NOT", "ONE", ...asymmetricOperators] as const;
type Operator = (typeof operators)[number];

/** BITOP piece by piece, where any source has one. Returns the length of the result. */
function combineHuge(
  { database, work }: CommandContext,
  operator: Exclude<Operator, "NOT">,
  target: Uint8Array,
  keys: Args,
): number {
  const length = greatestOf(keys.map((key) => database.stringLength(key) ?? 0));
  const offsets = new Set<number>();
  const sizes = keys.map((key) => database.storedStringBytes(key));
  const sparsest = keys[sizes.indexOf(sizes.reduce((a, b) => Math.min(a, b)))] as Uint8Array;
  const isWithinFirst = operator === "DIFF" || operator === "ANDOR";
  for (const key of operator === "AND" ? [sparsest] : isWithinFirst ? keys.slice(0, 1) : keys) {
    for (const { offset, bytes } of database.writtenParts(key, 0, length)) {
      for (let at = 0; at < bytes.length; at += stringChunkBytes) {
        offsets.add(offset + at);
      }
    }
  }
  // All are made before any is written, since the target may be a source.
  work.keep(offsets.size * keys.length, offsets.size * (stringChunkBytes + totalLength(keys)));
  const parts = Array.from(offsets, (offset) => {
    const end = Math.min(length, offset + stringChunkBytes);
    const sources = keys.map((key) => database.stringPart(key, offset, end));
    return { offset, bytes: combined(work, operator, sources, end - offset) };
  });
  database.setStringParts(target, length, parts);
  return length;
}

function combined(work: Work, operator: Operator, sources: Args, length: number): Uint8Array {
  const first = sources[0] as Uint8Array;
  switch (operator) {
    case "DIFF1":
    case "ANDOR": {
      const others = folded(work, "OR", sources.slice(1), length);
      return folded(work, operator === "ANDOR" ? "AND" : "DIFF", [others, first], length);
    }
    case "ONE": {
      const [once, twice] = [new Uint8Array(length), new Uint8Array(length)];
      sources.forEach((source) => tally(once, twice, source));
      combine(once, "DIFF", twice);
      return once;
    }
    default:
      return folded(work, operator, sources, length);
  }
}

function folded(work: Work, operator: BitOperator, sources: Args, length: number): Uint8Array {
  const result = new Uint8Array(length);
  result.set(sources[0] as Uint8Array);
  for (const source of sources.slice(operator === "NOT" ? 0 : 1)) {
    work.read(0, length - source.length);
    combine(result, operator, source);
  }
  return result;
}

function bitop(context: CommandContext, args: Args): Reply {
  const { database, notify, work } = context;
  const [operation, target, ...keys] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const name = optionOf(operation);
  const operator = operators.find((each) => each === name);
  if (operator === undefined) {
    throw new ErrorReply(syntaxError);
  }
  if (operator === "NOT" && keys.length > 1) {
    throw new ErrorReply("ERR BITOP NOT must be called with a single source key.");
  }
  if (keys.length === 1 && asymmetricOperators.some((each) => each === operator)) {
    throw new ErrorReply(`ERR BITOP ${operator} must be called with at least two source keys.`);
  }
  // NOT would fill every hole.
  if (operator !== "NOT" && keys.some((key) => database.isHugeString(key))) {
    const lengthBytes = combineHuge(context, operator, target, keys);
    notify("$", "set", target);
    return lengthBytes;
  }
  const sources = keys.map((key) => database.string(key) ?? emptyBytes);
  const length = sources.reduce((longest, source) => Math.max(longest, source.length), 0);
  if (length === 0) {
    if (database.delete(target)) {
      notify("g", "del", target);
    }
    return 0;
  }
  database.setString(target, combined(work, operator, sources, length), 0);
  notify("$", "set", target);
  return length;
}

export const bitmapCommands: readonly Command[] = defineCommands("bitmap", [
  {
    name: "setbit",
    arity: 4,
    flags: ["write", "denyoom"],
    keys: "RW access update",
    execute: setbit,
  },
  {
    name: "getbit",
    arity: 3,
    flags: ["readonly", "fast"],
    execute({ database }, [key, position]) {
      const offset = parseBitOffset(position as Uint8Array);
      return (byteWith(database, key as Uint8Array, offset) >>> (7 - (offset % 8))) & 1;
    },
  },
  { name: "bitcount", arity: -2, flags: ["readonly"], execute: bitcount },
  { name: "bitpos", arity: -3, flags: ["readonly"], execute: bitpos },
  {
    name: "bitop",
    arity: -4,
    flags: ["write", "denyoom"],
    keys: [keyAt(2, "OW update"), keysAt(3, -1, "RO access")],
    execute: bitop,
  },
]);
