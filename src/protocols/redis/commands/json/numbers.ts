// Numbers of JSON as Redis sees them: integers of 64 bits, and doubles.

import { Decimal } from "decimal.js";
import { ErrorReply } from "../../resp/reply.ts";
import { integerMax, integerMin } from "../arguments/arguments.ts";

export type Arithmetic = "add" | "multiply" | "power";

/** Math.pow may differ between the members' versions of Node.js. */
const Precise = Decimal.clone({ precision: 25 });

/** An integer, unless it has a fraction or an exponent, or is too large. */
export function numberOf(text: string): bigint | number {
  const integer = /^(?:0|-?[1-9]\d{0,19})$/.test(text) ? BigInt(text) : undefined;
  return integer !== undefined && integer >= integerMin && integer < 2n ** 64n
    ? integer
    : Number(text);
}

/** A double keeps a fraction or an exponent, and so its type. */
export function textOfNumber(value: bigint | number): string {
  if (typeof value === "bigint") {
    return String(value);
  }
  if (value !== 0 && (Math.abs(value) >= 1e16 || Math.abs(value) < 1e-5)) {
    return value.toExponential().replace("+", "");
  }
  return Object.is(value, -0) ? "-0.0" : Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Throws ErrorReply for a result that is out of range. */
export function calculate(
  operation: Arithmetic,
  left: bigint | number,
  right: bigint | number,
): bigint | number {
  if (
    typeof left === "bigint" &&
    typeof right === "bigint" &&
    left <= integerMax &&
    right <= integerMax
  ) {
    const result =
      operation === "power"
        ? integerPower(left, right)
        : operation === "add"
          ? left + right
          : left * right;
    if (result === undefined || result < integerMin || result > integerMax) {
      throw new ErrorReply("ERR numeric overflow");
    }
    return result;
  }
  const [a, b] = [Number(left), Number(right)];
  const result =
    operation === "power" ? Precise.pow(a, b).toNumber() : operation === "add" ? a + b : a * b;
  if (!Number.isFinite(result)) {
    throw new ErrorReply("ERR result is not a number");
  }
  return result;
}

function integerPower(base: bigint, exponent: bigint): bigint | undefined {
  // Beyond 64 only the powers of 0, 1 and -1 fit, and these depend on nothing but parity.
  return exponent < 0n ? undefined : base ** (exponent > 64n ? 64n + (exponent % 2n) : exponent);
}
