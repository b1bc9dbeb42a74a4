// Population count, search and bitwise operators on byte arrays, 32 bits at a time.

import { onesOf } from "../../../../base/index.ts";

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

export function onesIn(bytes: Uint8Array): number {
  const view = viewOf(bytes);
  let ones = 0;
  let at = 0;
  for (const last = bytes.length - 4; at <= last; at += 4) {
    ones += onesOf(view.getInt32(at, true));
  }
  for (; at < bytes.length; at++) {
    ones += onesOf(bytes[at] as number);
  }
  return ones;
}

/** Where the bytes from `start` on stop being `byte`. */
export function endOfRun(bytes: Uint8Array, start: number, byte: number): number {
  const view = viewOf(bytes);
  const word = Math.imul(byte, 0x0101_0101);
  let at = start;
  for (const last = bytes.length - 4; at <= last && view.getInt32(at, true) === word;) {
    at += 4;
  }
  while (at < bytes.length && bytes[at] === byte) {
    at++;
  }
  return at;
}

export type BitOperator = "AND" | "OR" | "XOR" | "DIFF" | "NOT";

function operate(operator: BitOperator, left: number, right: number): number {
  switch (operator) {
    case "AND":
      return left & right;
    case "OR":
      return left | right;
    case "XOR":
      return left ^ right;
    case "DIFF":
      return left & ~right;
    default:
      return ~right;
  }
}

/** Changes `target`. A shorter `source` goes on with zeros. */
export function combine(target: Uint8Array, operator: BitOperator, source: Uint8Array): void {
  const [to, from] = [viewOf(target), viewOf(source)];
  let at = 0;
  for (const last = source.length - 4; at <= last; at += 4) {
    to.setInt32(at, operate(operator, to.getInt32(at, true), from.getInt32(at, true)), true);
  }
  for (; at < source.length; at++) {
    target[at] = operate(operator, target[at] as number, source[at] as number);
  }
  if (operator === "AND") {
    target.fill(0, at);
  }
}

/** Adds the bits of `source` to `once`, and those that it had already to `twice`. */
export function tally(once: Uint8Array, twice: Uint8Array, source: Uint8Array): void {
  const [first, second, from] = [viewOf(once), viewOf(twice), viewOf(source)];
  let at = 0;
  for (const last = source.length - 4; at <= last; at += 4) {
    const had = first.getInt32(at, true);
    const word = from.getInt32(at, true);
    second.setInt32(at, second.getInt32(at, true) | (had & word), true);
    first.setInt32(at, had | word, true);
  }
  for (; at < source.length; at++) {
    const [had, byte] = [once[at] as number, source[at] as number];
    twice[at] = (twice[at] as number) | (had & byte);
    once[at] = had | byte;
  }
}
