// Describes values of a type that TypeScript would have refused.

/** "undefined", "an object", "a Map": what a value is, not what it holds. */
export function describe(value: unknown): string {
  if (value === undefined || value === null) {
    return String(value);
  }
  const type = typeof value === "object" ? (value.constructor?.name ?? "object") : typeof value;
  return `${/^[aeio]/i.test(type) ? "an" : "a"} ${type === "Object" ? "object" : type}`;
}

/** The text that JavaScript makes of a value; undefined for "[object Object]" and the like. */
export function printed(value: unknown): string | undefined {
  try {
    const text = `${value as string}`;
    return text.includes("[object ") ? undefined : text;
  } catch {
    // Symbols and objects without a prototype have no text.
    return undefined;
  }
}
