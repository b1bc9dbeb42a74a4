// Formats doubles as Redis does.

import { utf8 } from "../../../base/index.ts";

/**
 * The shortest form that reads back as the same number, with an exponent where Redis writes one:
 * "3", "0.1", "1.5e-6", "inf". Integers have all their digits up to 2^62.
 */
export function formatDouble(value: number): string {
  if (Number.isSafeInteger(value)) {
    return Object.is(value, -0) ? "-0" : String(value);
  }
  if (!Number.isFinite(value)) {
    return value > 0 ? "inf" : value < 0 ? "-inf" : "nan";
  }
  if (Number.isInteger(value)) {
    return Math.abs(value) <= 2 ** 62 ? String(BigInt(value)) : formatHuge(value);
  }
  const text = String(value);
  const decimals = text.length - text.indexOf(".") - 1;
  const isMedium = Math.abs(value) >= 0.001 && Math.abs(value) < 10_000;
  return decimals <= 6 || isMedium ? text : value.toExponential();
}

function formatHuge(value: number): string {
  const text = value.toExponential();
  const [mantissa, exponent] = text.split("e") as [string, string];
  const digits = mantissa.replace(".", "");
  const zeros = Number(exponent) + 1 - digits.replace("-", "").length;
  return zeros < 8 ? digits + "0".repeat(zeros) : text;
}

export function doubleBytes(value: number): Uint8Array {
  return utf8(formatDouble(value));
}
