// LZF: how Redis compresses long strings.

import { RdbFormatError } from "./byte-reader.ts";

/** What three bytes can become at most. */
const growthMax = 264;

export function isPossibleLength(packed: Uint8Array, length: number): boolean {
  return length <= packed.length * growthMax;
}

/** Throws RdbFormatError when it does not become `length` bytes. */
export function decompress(packed: Uint8Array, length: number): Uint8Array {
  if (!isPossibleLength(packed, length)) {
    throw new RdbFormatError("a compressed string cannot become so long");
  }
  const text = new Uint8Array(length);
  let to = 0;
  for (let at = 0; at < packed.length;) {
    const control = packed[at++] as number;
    if (control < 32) {
      const literal = packed.subarray(at, at + control + 1);
      if (to + literal.length > length) {
        break;
      }
      text.set(literal, to);
      at += control + 1;
      to += literal.length;
      continue;
    }
    const isLong = control >>> 5 === 7;
    const copied = (control >>> 5) + (isLong ? (packed[at++] ?? 0) : 0) + 2;
    const from = to - ((control & 0x1f) << 8) - (packed[at++] ?? 0) - 1;
    if (from < 0 || to + copied > length) {
      to = -1;
      break;
    }
    // One by one: what is copied may reach into what it becomes.
    for (let done = 0; done < copied; done++) {
      text[to++] = text[from + done] as number;
    }
  }
  if (to !== length) {
    throw new RdbFormatError("a compressed string does not have the length that it says");
  }
  return text;
}
