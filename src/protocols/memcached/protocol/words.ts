// Splits lines of the text protocol into words.

const blank = 0x20;

/** At blanks, of which several count as one. */
export function splitLine(line: Buffer, wordsMax = Number.POSITIVE_INFINITY): readonly Buffer[] {
  const words: Buffer[] = [];
  let start = 0;
  while (start < line.length && words.length < wordsMax) {
    const found = line.indexOf(blank, start);
    const end = found < 0 ? line.length : found;
    if (end > start) {
      words.push(line.subarray(start, end));
    }
    start = end + 1;
  }
  return words;
}

/** With a character for each byte. */
export function textOf(word: Buffer): string {
  return word.toString("latin1");
}
