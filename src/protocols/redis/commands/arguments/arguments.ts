// Parses options, integers and floats as Redis does, and formats doubles for replies.

import { copyBytes, equalBytes } from "../../../../base/index.ts";
import { ErrorReply } from "../../resp/reply.ts";

/** Those behind the name of a command. */
export type Args = readonly Uint8Array[];

export const syntaxError = "ERR syntax error";
export const notAnInteger = "ERR value is not an integer or out of range";
export const notAFloat = "ERR value is not a valid float";
export const mustBePositive = "ERR value is out of range, must be positive";
export const noSuchKey = "ERR no such key";

export const integerMin: bigint = -(2n ** 63n);
export const integerMax: bigint = 2n ** 63n - 1n;
/** No text of a number is longer. */
const numberBytesMax = 400;

/** How many characters one call may make. */
const charactersMax = 8192;

export function lowerCase(bytes: Uint8Array): Uint8Array {
  return bytes.map((byte) => (byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte));
}

/** Bytes as text, one character for each. */
export function latin1(bytes: Uint8Array): string {
  if (bytes.length <= charactersMax) {
    return charactersOf(bytes);
  }
  let text = "";
  for (let from = 0; from < bytes.length; from += charactersMax) {
    text += charactersOf(bytes.subarray(from, from + charactersMax));
  }
  return text;
}

/** The inverse of `latin1`. */
export function latin1Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) {
    bytes[at] = text.charCodeAt(at);
  }
  return bytes;
}

/** Spreading the bytes instead takes ten times as long. */
function charactersOf(bytes: Uint8Array): string {
  return String.fromCharCode.apply(null, bytes as unknown as number[]);
}

interface KnownOption {
  readonly bytes: Uint8Array;
  readonly text: string;
}

/** The last option of each length and first letter: clients write the same ones time after time. */
const knownOptions = new Map<number, KnownOption>();
const knownBytesMax = 16;

/** Whether it begins with a letter, as all options do. */
export function mayBeOption(arg: Uint8Array | undefined): boolean {
  const letter = (arg?.[0] ?? 0) | 0x20;
  return letter >= 0x61 && letter <= 0x7a;
}

/** The name of an option, in upper case; empty for what is too long to be one. */
export function optionOf(arg: Uint8Array | undefined): string {
  if (arg === undefined || arg.length > 64) {
    return "";
  }
  const place = arg.length * 256 + (arg[0] ?? 0);
  const known = knownOptions.get(place);
  if (known !== undefined && equalBytes(known.bytes, arg)) {
    return known.text;
  }
  const text = latin1(arg).toUpperCase();
  if (arg.length <= knownBytesMax && mayBeOption(arg)) {
    knownOptions.set(place, { bytes: copyBytes(arg), text });
  }
  return text;
}

/**
 * The key behind STORE or STOREDIST, the last one of several. Options begin at `from`; `values`
 * says how many arguments belong to each of the others, if any.
 */
export function targetOf(
  args: readonly Uint8Array[],
  from: number,
  values: Readonly<Record<string, number>>,
): Uint8Array | undefined {
  let target: Uint8Array | undefined;
  for (let at = from; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "STORE" || option === "STOREDIST") {
      target = args[++at] ?? target;
    } else {
      at += values[option] ?? 0;
    }
  }
  return target;
}

const [zero, minus] = [0x30, 0x2d];
/** A whole number of more digits may be beyond those that a double holds exactly. */
const shortDigitsMax = 16;

/** What `integerOf` gives for a short number; undefined for anything else. */
function shortIntegerOf(bytes: Uint8Array): number | undefined {
  const { length } = bytes;
  const isNegative = bytes[0] === minus;
  const start = isNegative ? 1 : 0;
  const hasZero = bytes[start] === zero;
  if (length === start || length > start + shortDigitsMax || (hasZero && length > 1)) {
    return undefined;
  }
  let value = 0;
  for (let at = start; at < length; at++) {
    const digit = (bytes[at] as number) - zero;
    if (digit < 0 || digit > 9) {
      return undefined;
    }
    value = value * 10 + digit;
  }
  if (value > Number.MAX_SAFE_INTEGER) {
    return undefined;
  }
  return isNegative ? -value : value;
}

/** A signed number of 64 bits in its one decimal form; undefined for anything else. */
export function integerOf(bytes: Uint8Array): bigint | undefined {
  const short = shortIntegerOf(bytes);
  if (short !== undefined) {
    return BigInt(short);
  }
  if (bytes.length === 0 || bytes.length > 20) {
    return undefined;
  }
  const text = latin1(bytes);
  if (!/^(?:0|-?[1-9]\d*)$/.test(text)) {
    return undefined;
  }
  const value = BigInt(text);
  return value < integerMin || value > integerMax ? undefined : value;
}

/** Throws ErrorReply with `fault`. */
export function parseInteger(arg: Uint8Array, fault: string = notAnInteger): bigint {
  const value = integerOf(arg);
  if (value === undefined) {
    throw new ErrorReply(fault);
  }
  return value;
}

/** The same for counts and indexes. What a double cannot hold exactly is brought to its bounds. */
export function parseCount(arg: Uint8Array, fault: string = notAnInteger): number {
  const short = shortIntegerOf(arg);
  if (short !== undefined) {
    return short;
  }
  const value = parseInteger(arg, fault);
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Number(value)));
}

/** The same for a count whose sign is a direction: it must have an opposite in 64 bits. */
export function parseSignedCount(arg: Uint8Array): number {
  const count = parseCount(arg);
  if (count === Number.MIN_SAFE_INTEGER && integerOf(arg) === integerMin) {
    throw new ErrorReply(
      `ERR value is out of range, value must between ${-integerMax} and ${integerMax}`,
    );
  }
  return count;
}

/** A decimal number with or without a fraction, or an infinity; undefined for anything else. */
export function floatOf(bytes: Uint8Array, bytesMax: number = numberBytesMax): number | undefined {
  const short = shortIntegerOf(bytes);
  if (short !== undefined) {
    return short;
  }
  if (bytes.length === 0 || bytes.length > bytesMax) {
    return undefined;
  }
  const text = latin1(bytes);
  if (/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/.test(text)) {
    return Number(text);
  }
  const infinity = /^([+-]?)inf(?:inity)?$/i.exec(text);
  return infinity === null ? undefined : Number(`${infinity[1]}Infinity`);
}

/** Whether an option stands at `from` or later. `option` is in upper case. */
export function hasOption(args: Args, from: number, option: string): boolean {
  return args.some(
    (arg, at) => at >= from && arg.length === option.length && optionOf(arg) === option,
  );
}
