// DynamoDB's numbers: decimals of up to 38 significant digits, kept as canonical text. That is
// plain notation, without a plus sign or zeros that mean nothing.

import { Decimal } from "decimal.js";
import { validationError } from "../table-error.ts";

/** @limit dynamodb: Significant digits of a number. The request is refused. */
const significantDigitsMax = 38;
/** Powers of ten of the first significant digit. */
const exponentMax = 125;
export const exponentMin = -130;

/** Wide enough that no sum of two numbers is rounded. */
const Exact = Decimal.clone({ precision: exponentMax - exponentMin + 2 * significantDigitsMax });

const canonicalSyntax = /^(?:0|-?(?:[1-9]\d*(?:\.\d*[1-9])?|0\.\d*[1-9]))$/;
const numberSyntax = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE]([+-]?)0*(0|[1-9]\d{0,19}))?$/;
/** A double holds the sum of two integers of so many characters. */
const doubleLengthMax = 15;

const notNumericText = "The parameter cannot be converted to a numeric value";
const overflowText =
  "Number overflow. Attempting to store a number with magnitude larger than supported range";
const underflowText =
  "Number underflow. Attempting to store a number with magnitude smaller than supported range";

/** The canonical text. Throws TableError for what is no number, or none that can be stored. */
export function parseNumber(text: string): string {
  if (text.length <= significantDigitsMax && canonicalSyntax.test(text)) {
    return text;
  }
  const exponent = writtenExponentOf(text);
  if (exponent === undefined || exponent !== BigInt.asIntN(64, exponent)) {
    throw validationError(`${notNumericText}: ${text}`);
  }
  const mantissaEnd = text.search(/[eE]|$/);
  const number = toScientific(text.slice(text.startsWith("+") ? 1 : 0, mantissaEnd));
  const { isNegative, digits } = number;
  const firstDigitExponent = Number(exponent) + (digits === "" ? 0 : number.exponent);
  checkExponent(firstDigitExponent);
  if (digits.length > significantDigitsMax) {
    throw validationError("Attempting to store more than 38 significant digits in a Number");
  }
  return digits === "" ? "0" : `${isNegative ? "-" : ""}${toPlain(digits, firstDigitExponent)}`;
}

/** Only the point moves. decimal.js takes many times as long, and a request may hold a million. */
function toPlain(digits: string, exponent: number): string {
  const point = exponent + 1;
  if (point <= 0) {
    return `0.${"0".repeat(-point)}${digits}`;
  }
  return point < digits.length
    ? `${digits.slice(0, point)}.${digits.slice(point)}`
    : digits.padEnd(point, "0");
}

/** Whether Java's BigDecimal can read it: its exponent and its scale have 32 bits. */
export function isBigDecimal(text: string): boolean {
  const exponent = writtenExponentOf(text);
  if (exponent === undefined) {
    return false;
  }
  const scale = BigInt(/\.(\d*)/.exec(text)?.[1]?.length ?? 0) - exponent;
  return exponent === BigInt.asIntN(32, exponent) && scale === BigInt.asIntN(32, scale);
}

/** As AWS's older parser does, which counts exponents in 32 bits and lets them wrap. */
export function parseNumberAsBigDecimal(text: string): string {
  if (!isBigDecimal(text)) {
    throw validationError(text === "" ? notNumericText : `${notNumericText}: ${text}`);
  }
  const digitsBeforePoint = new Exact(text).e + 1;
  if (digitsBeforePoint >= 2 ** 31) {
    throw validationError(underflowText);
  }
  return parseNumber(text);
}

/** 0 if it has none. Undefined for what is no number, or has an exponent far beyond 64 bits. */
function writtenExponentOf(text: string): bigint | undefined {
  const match = numberSyntax.exec(text);
  return match === null ? undefined : BigInt(`${match[1] ?? ""}${match[2] ?? "0"}`);
}

function checkExponent(exponent: number): void {
  if (exponent > exponentMax) {
    throw validationError(overflowText);
  }
  if (exponent < exponentMin) {
    throw validationError(underflowText);
  }
}

function isShortInteger(number: string): boolean {
  return number.length <= doubleLengthMax && !number.includes(".");
}

/** Exact. Throws TableError if the sum cannot be stored. */
export function addNumbers(a: string, b: string): string {
  if (isShortInteger(a) && isShortInteger(b)) {
    return String(Number(a) + Number(b));
  }
  const sum = new Exact(a).plus(b);
  if (sum.isZero()) {
    return "0";
  }
  checkExponent(sum.e);
  if (sum.precision() > significantDigitsMax) {
    throw validationError(overflowText);
  }
  return sum.toFixed();
}

export function negateNumber(number: string): string {
  if (number === "0") {
    return number;
  }
  return number.startsWith("-") ? number.slice(1) : `-${number}`;
}

export function subtractNumbers(a: string, b: string): string {
  return addNumbers(a, negateNumber(b));
}

function pointOf(number: string): number {
  const point = number.indexOf(".");
  return point < 0 ? number.length : point;
}

/** Negative, zero or positive. Texts with their points in one place sort as the numbers do. */
export function compareNumbers(a: string, b: string): number {
  const isNegative = a.startsWith("-");
  if (isNegative !== b.startsWith("-")) {
    return isNegative ? -1 : 1;
  }
  if (a === b) {
    return 0;
  }
  const order = pointOf(a) - pointOf(b) || (a < b ? -1 : 1);
  return isNegative ? -order : order;
}

/** A number as ±d.ddd × 10^exponent. */
export interface ScientificNumber {
  readonly isNegative: boolean;
  /** The first and the last one are not zero, so zero has none. */
  readonly digits: string;
  readonly exponent: number;
}

export function toScientific(number: string): ScientificNumber {
  const isNegative = number.startsWith("-");
  const point = pointOf(number);
  const all = number.slice(0, point) + number.slice(point + 1);
  let first = isNegative ? 1 : 0;
  while (all[first] === "0") {
    first++;
  }
  let end = all.length;
  while (all[end - 1] === "0") {
    end--;
  }
  return { isNegative, digits: all.slice(first, end), exponent: point - first - 1 };
}
