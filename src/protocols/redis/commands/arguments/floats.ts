// Parses floating-point numbers in arguments and stored values. Redis uses C's `strtod`, and
// accepts different forms of it for scores, range bounds, sort weights and timeouts.

import { utf8 } from "../../../../base/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { floatOf, integerMax, latin1, notAFloat } from "./arguments.ts";

/** Each parser returns undefined for invalid text. */
export interface FloatSyntax {
  /** A score, a weight or a coordinate. */
  double(text: Uint8Array): number | undefined;
  /** An end of a range of scores. */
  bound(text: Uint8Array): number | undefined;
  /** What SORT orders by. */
  sortWeight(text: Uint8Array): number | undefined;
  /** A summand of INCRBYFLOAT in decimal digits, if it is a number. */
  decimal(text: Uint8Array): Uint8Array | undefined;
  /** Of seconds; 0 for no limit. Throws ErrorReply. */
  timeoutMs(text: Uint8Array): number;
}

export const timeoutIsNoFloat = "ERR timeout is not a float or out of range";
export const timeoutIsNegative = "ERR timeout is negative";
const timeoutIsOutOfRange = "ERR timeout is out of range";

const hexadecimal = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;
/** More than a double has. */
const hexadecimalDigitsMax = 30;
const normalMin = 2 ** -1022;
/** Of the least long double on x86-64. */
const decimalExponentMin = -4951;

function hexadecimalOf(text: Uint8Array): number | undefined {
  const match = hexadecimal.exec(latin1(text));
  if (match === null) {
    return undefined;
  }
  const [, sign, whole = "", fraction = "", exponent = "0"] = match;
  const digits = (whole + fraction).replace(/^0+/, "");
  const kept = digits.slice(0, hexadecimalDigitsMax);
  const power = Number(exponent) + 4 * (digits.length - kept.length - fraction.length);
  // In two halves, since the power alone may be beyond a double.
  const half = Math.trunc(Math.max(-2_000, Math.min(2_000, power)) / 2);
  const rest = Math.max(-1_000, Math.min(1_000, power - half));
  return (sign === "-" ? -1 : 1) * Number(`0x0${kept}`) * 2 ** half * 2 ** rest;
}

function numberOf(text: Uint8Array): number | undefined {
  return floatOf(text, Number.POSITIVE_INFINITY) ?? hexadecimalOf(text);
}

/**
 * Undefined too where it is beyond a double, or nearer to 0 than `magnitudeMin` without being 0.
 */
function numberInRange(text: Uint8Array, magnitudeMin: number): number | undefined {
  const value = numberOf(text);
  if (value === undefined || (Number.isFinite(value) && Math.abs(value) >= magnitudeMin)) {
    return value;
  }
  return /^[+-]?(?:inf\w*|0x[0.]+(?:p.*)?|[0.]+(?:e.*)?)$/i.test(latin1(text)) ? value : undefined;
}

function withoutLeadingSpace(text: Uint8Array): Uint8Array {
  const start = text.findIndex((byte) => byte !== 0x20 && (byte < 0x09 || byte > 0x0d));
  return start > 0 ? text.subarray(start) : text;
}

function decimalOf(bytes: Uint8Array): Uint8Array | undefined {
  const text = latin1(bytes);
  if (hexadecimal.test(text)) {
    const value = numberInRange(bytes, Number.MIN_VALUE);
    return value === undefined
      ? undefined
      : utf8(Number.isInteger(value) ? String(BigInt(value)) : value.toFixed(20));
  }
  const [, whole = "", fraction = "", exponent] = /^[+-]?(\d*)(?:\.(\d*))?e(.+)$/i.exec(text) ?? [];
  const first = (whole + fraction).search(/[1-9]/);
  const isTooSmall = first >= 0 && Number(exponent) + whole.length - first <= decimalExponentMin;
  return isTooSmall ? undefined : bytes;
}

/** A timeout, counted from now, must be a time of 64 bits. Throws ErrorReply. */
export function checkTimeout(timeoutMs: number): number {
  if (timeoutMs < 0) {
    throw new ErrorReply(timeoutIsNegative);
  }
  // In place of the time of day, which members do not agree on: a date in 2020.
  if (timeoutMs > Number(integerMax) - 1_600_000_000_000) {
    throw new ErrorReply(timeoutIsOutOfRange);
  }
  return timeoutMs;
}

const redis74: FloatSyntax = {
  double: (text) => numberInRange(text, Number.MIN_VALUE),
  bound: (text) => (text.length === 0 ? 0 : numberOf(withoutLeadingSpace(text))),
  sortWeight: (text) =>
    text.length === 0 ? 0 : numberInRange(withoutLeadingSpace(text), normalMin),
  decimal: decimalOf,
  timeoutMs(text) {
    const seconds = numberOf(text);
    if (seconds === undefined) {
      throw new ErrorReply(timeoutIsNoFloat);
    }
    return checkTimeout(Math.ceil(seconds * 1_000));
  },
};

let current = redis74;

export function floatSyntax(): FloatSyntax {
  return current;
}

/** For release-0-2/floats.ts. Commands are synchronous, so no other one sees `syntax`. */
export function withFloatSyntax<T>(syntax: FloatSyntax, run: () => T): T {
  const before = current;
  current = syntax;
  try {
    return run();
  } finally {
    current = before;
  }
}

/** Throws ErrorReply with `fault`. */
export function parseDouble(arg: Uint8Array, fault: string = notAFloat): number {
  const value = current.double(arg);
  if (value === undefined) {
    throw new ErrorReply(fault);
  }
  return value;
}
