// The numbers of vector indexes: 32-bit floats in vectors, and doubles in inline filters.

import { type AttributeValue, parseNumber } from "../values/index.ts";

export const floatBytes = 4;

/** Enough to tell any two 32-bit floats apart. */
const floatDigitsMax = 9;
/** The largest numbers would be rounded up to 1E126, which is none. */
const doubleMax = 9.999999999999998e125;

/** Undefined for what is no number, or too large for 32 bits. */
export function floatOf(value: AttributeValue): number | undefined {
  const float = "N" in value ? Math.fround(Number(value.N)) : Number.NaN;
  return Number.isFinite(float) ? float : undefined;
}

/** The shortest decimal that names it, with a point as AWS writes it. */
export function floatValueOf(float: number): AttributeValue {
  let digits = 1;
  while (digits < floatDigitsMax && Math.fround(Number(float.toPrecision(digits))) !== float) {
    digits++;
  }
  const text = parseNumber(float.toPrecision(digits));
  return { N: text.includes(".") ? text : `${text}.0` };
}

/** As inline filters compare it: a number is rounded to the nearest double. */
export function filterValueOf(value: AttributeValue): AttributeValue {
  if (!("N" in value)) {
    return value;
  }
  return { N: parseNumber(String(Math.max(-doubleMax, Math.min(doubleMax, Number(value.N))))) };
}
