// Parses the numbers of the text protocol.

const zero = 0x30;
const minus = 0x2d;
const plus = 0x2b;
/** So many digits fit into a number. */
const safeDigits = 15;
const secondsMax = Math.floor(Number.MAX_SAFE_INTEGER / 1_000);

/**
 * A whole number, undefined for anything else. What does not fit into 2^53 becomes the largest
 * number that does, with its sign.
 */
function integerOf(bytes: Uint8Array): number | undefined {
  const sign = bytes[0];
  const start = sign === minus || sign === plus ? 1 : 0;
  const { length } = bytes;
  if (length === start || length > start + 20) {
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
  const bounded = length - start > safeDigits ? Math.min(value, Number.MAX_SAFE_INTEGER) : value;
  return sign === minus ? -bounded : bounded;
}

/** The same for an expiry or a delay, which stays within 2^53 also as milliseconds. */
export function secondsOf(bytes: Uint8Array): number | undefined {
  const value = integerOf(bytes);
  return value === undefined ? undefined : Math.min(value, secondsMax);
}

/** A whole number from 0 on. */
export function countOf(bytes: Uint8Array): number | undefined {
  const value = integerOf(bytes);
  return value === undefined || value < 0 ? undefined : value;
}

/** A whole number of 64 bits without a sign. */
export function unsigned64Of(bytes: Uint8Array): bigint | undefined {
  const value = countOf(bytes);
  if (value === undefined || value < Number.MAX_SAFE_INTEGER) {
    return value === undefined ? undefined : BigInt(value);
  }
  const whole = BigInt(Buffer.from(bytes).toString("latin1").replace("+", ""));
  return whole < 1n << 64n ? whole : undefined;
}
