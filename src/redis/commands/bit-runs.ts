// Counts, searches and combines long runs of bytes, four at a time.

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

/** How many bits are set, of 32 at most. */
export function onesOf(word: number): number {
  const pairs = word - ((word >>> 1) & 0x5555_5555);
  const nibbles = (pairs & 0x3333_3333) + ((pairs >>> 2) & 0x3333_3333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f_0f0f, 0x0101_0101) >>> 24;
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
  for (const last = bytes.length - 4; at <= last && view.getInt32(at, true) === word; ) {
    at += 4;
  }
  while (at < bytes.length && bytes[at] === byte) {
    at++;
  }
  return at;
}

export type BitOperator = "AND" | "OR" | "XOR" | "NOT";

function operate(operator: BitOperator, left: number, right: number): number {
  switch (operator) {
    case "AND":
      return left & right;
    case "OR":
      return left | right;
    case "XOR":
      return left ^ right;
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
