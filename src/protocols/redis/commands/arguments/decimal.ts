// Exact decimal sums for INCRBYFLOAT, HINCRBYFLOAT and INCREX, so that 0.1 + 0.2 is 0.3. They are
// written without an exponent, with 17 decimals at most. Their range is that of Redis' long double
// on x86-64.

import { emptyBytes, utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { floatOf, latin1 } from "./arguments.ts";
import { floatSyntax } from "./floats.ts";

const decimalsMax = 17;
/** As in Redis. The largest sum is shorter. */
const textBytesMax = 5_119;
/** The largest long double. */
const magnitudeMax = (2n ** 64n - 1n) << 16_320n;
const wholeDigitsMax = 4_933;
/** Shorter numbers take no more time than the rest of the command. */
const freeDigits = 40;
const workPerDigit = 4;

/** `digits` is the number without its point, which stands before the last `decimals` digits. */
interface Decimal {
  readonly digits: bigint;
  readonly decimals: number;
}

export interface Summand {
  /** Undefined for an infinity. */
  readonly exact: Decimal | undefined;
  readonly double: number;
}

export const zeroSummand: Summand = { exact: { digits: 0n, decimals: 0 }, double: 0 };

/** Throws ErrorReply with `fault`. */
export function parseSummand(given: Uint8Array, fault: string, work: Work): Summand {
  const bytes = (given.length <= textBytesMax && floatSyntax().decimal(given)) || emptyBytes;
  const double = floatOf(bytes, textBytesMax);
  if (double === undefined) {
    throw new ErrorReply(fault);
  }
  const text = latin1(bytes).toLowerCase();
  if (text.includes("inf")) {
    return { exact: undefined, double };
  }
  const exact = parse(text, work);
  if (exact === undefined || !isInRange(exact)) {
    throw new ErrorReply(fault);
  }
  return { exact, double };
}

/** Throws ErrorReply for a sum beyond the range. */
export function addSummands(first: Summand, second: Summand): Uint8Array {
  const sum = first.exact && second.exact && add(first.exact, second.exact);
  if (sum === undefined || !isInRange(sum)) {
    throw new ErrorReply("ERR increment would produce NaN or Infinity");
  }
  return utf8(format(sum));
}

/** The largest number, counted in the last decimal that is written. */
export const unitsMax: bigint = magnitudeMax * 10n ** BigInt(decimalsMax);

/** An infinity is one beyond `unitsMax`. */
export function unitsOf({ exact, double }: Summand): bigint {
  return exact === undefined
    ? BigInt(Math.sign(double)) * (unitsMax + 1n)
    : scaled(exact, decimalsMax);
}

export function formatUnits(units: bigint): string {
  return format({ digits: units, decimals: decimalsMax });
}

function add(first: Decimal, second: Decimal): Decimal {
  const decimals = Math.max(first.decimals, second.decimals);
  return { digits: scaled(first, decimals) + scaled(second, decimals), decimals };
}

function isInRange({ digits, decimals }: Decimal): boolean {
  const magnitude = digits < 0n ? -digits : digits;
  return magnitude <= magnitudeMax || magnitude <= magnitudeMax * 10n ** BigInt(decimals);
}

/** Undefined where the exponent alone is beyond the range. */
function parse(text: string, work: Work): Decimal | undefined {
  const [number, exponent = "0"] = text.split("e") as [string, string?];
  const [whole, fraction = ""] = number.split(".") as [string, string?];
  const decimals = fraction.length - Number(exponent);
  const zeroCount = Math.min(Math.max(0, -decimals), wholeDigitsMax);
  work.spend(Math.max(0, text.length + zeroCount - freeDigits) * workPerDigit);
  const magnitude = BigInt(whole.replace(/^[+-]/, "") + fraction);
  const digits = whole.startsWith("-") ? -magnitude : magnitude;
  if (digits === 0n || decimals > number.length + decimalsMax) {
    return zeroSummand.exact;
  }
  if (zeroCount === wholeDigitsMax) {
    return undefined;
  }
  return decimals < 0
    ? { digits: digits * 10n ** BigInt(zeroCount), decimals: 0 }
    : rounded({ digits, decimals });
}

function scaled({ digits, decimals }: Decimal, wanted: number): bigint {
  return digits * 10n ** BigInt(wanted - decimals);
}

/** Rounded to the decimals that are written. */
function rounded({ digits, decimals }: Decimal): Decimal {
  const excess = decimals - decimalsMax;
  if (excess <= 0) {
    return { digits, decimals };
  }
  const unit = 10n ** BigInt(excess);
  const half = digits < 0n ? -unit / 2n : unit / 2n;
  return { digits: (digits + half) / unit, decimals: decimalsMax };
}

function format({ digits, decimals }: Decimal): string {
  const sign = digits < 0n ? "-" : "";
  const text = String(digits < 0n ? -digits : digits).padStart(decimals + 1, "0");
  const point = text.length - decimals;
  const fraction = text.slice(point).replace(/0+$/, "");
  return sign + text.slice(0, point) + (fraction === "" ? "" : `.${fraction}`);
}
