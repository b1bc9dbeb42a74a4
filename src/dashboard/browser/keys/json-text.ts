// Reformats JSON without parsing its values, so that numbers of any length are preserved.

const tokenPattern = /"(?:[^"\\]|\\.)*"|[[\]{},:]|[^\s[\]{},:"]+/g;
const indent = "  ";
/** Deeper lines are not indented further: what is nested very deeply would take gigabytes. */
const indentsMax = 20;

/** The indented text; undefined if it is no JSON object or array. */
export function formattedJson(text: string): string | undefined {
  return isStructure(text) ? joined(text, true) : undefined;
}

/** The text without whitespace; undefined if it is no JSON object or array. */
export function compactJson(text: string): string | undefined {
  return isStructure(text) ? joined(text, false) : undefined;
}

/** What is wrong with it, in the browser's words; undefined for valid JSON. */
export function jsonFault(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Whether it begins as a JSON structure would, and not as "[section]" does. */
export function looksLikeJson(text: string): boolean {
  return /^\s*(?:\{|\[\s*["[{])/.test(text);
}

/** Bare numbers and literals count as plain text. */
function isStructure(text: string): boolean {
  return /^\s*[[{]/.test(text) && jsonFault(text) === undefined;
}

function joined(text: string, isSpread: boolean): string {
  const parts: string[] = [];
  let depth = 0;
  let previous = "";
  const line = (): string => (isSpread ? `\n${indent.repeat(Math.min(depth, indentsMax))}` : "");
  for (const [token] of text.matchAll(tokenPattern)) {
    if (token === "}" || token === "]") {
      depth--;
      parts.push(previous === "{" || previous === "[" ? token : line() + token);
    } else {
      parts.push(previous === "{" || previous === "[" || previous === "," ? line() : "", token);
      depth += token === "{" || token === "[" ? 1 : 0;
      parts.push(token === ":" && isSpread ? " " : "");
    }
    previous = token;
  }
  return parts.join("");
}
