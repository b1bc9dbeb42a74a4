// Converts the text of a search for Redis keys or elements to patterns.

import { textToBase64 } from "../bytes.ts";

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

/** The fields of a request. Brackets may be a class of a pattern or a part of a name. */
export function searchOf(text: string): { readonly patterns: string[]; readonly exact?: string } {
  if (text === "") {
    return { patterns: [] };
  }
  const patterns = new Set([patternOf(text), ...(/\[.+]/.test(text) ? [text] : [])]);
  return { patterns: [...patterns], exact: textToBase64(text) };
}
