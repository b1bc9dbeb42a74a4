// Converts the text of the Redis key search to a SCAN pattern.

/**
 * With `*` or `?` it is a pattern. Other text is looked for anywhere in the key, in any case of the
 * letters from a to z unless it has capitals.
 */
export function patternOf(text: string): string {
  if (/[*?]/.test(text)) {
    return text;
  }
  const literal = text.replaceAll(/[[\\]/g, "\\$&");
  const anyCase = literal.replaceAll(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`);
  return `*${text === text.toLowerCase() ? anyCase : literal}*`;
}
