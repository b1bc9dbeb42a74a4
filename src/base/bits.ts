// The bits of a 32-bit word.

/** How many bits are set, of 32 at most. */
export function onesOf(word: number): number {
  const pairs = word - ((word >>> 1) & 0x5555_5555);
  const nibbles = (pairs & 0x3333_3333) + ((pairs >>> 2) & 0x3333_3333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f_0f0f, 0x0101_0101) >>> 24;
}

/** The place of the lowest bit that is set, counted from 0. The word is not 0. */
export function lowestBit(word: number): number {
  return 31 - Math.clz32(word & -word);
}
