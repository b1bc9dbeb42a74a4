// Splits a statement into tokens, and hands them to the parser one by one.

import { isBigDecimal } from "../../../../state/tables/index.ts";
import { type DynamoDbError, validationError } from "../../errors.ts";
import { keywords } from "./keywords.ts";
import type { Position } from "./tree.ts";

export interface Token {
  readonly kind: "keyword" | "name" | "string" | "number" | "symbol" | "end";
  /** A keyword in lower case; a string or name without its quotes. */
  readonly text: string;
  readonly at: Position;
}

/** The error for what is no PartiQL. AWS gives no detail for what it cannot split into tokens. */
export function malformed(detail: string): DynamoDbError {
  return validationError(`Statement wasn't well formed, can't be processed: ${detail}`);
}

const lexeme = new RegExp(
  [
    /(?<blank>\s+|--[^\r\n]*|\/\*[^]*?\*\/)/,
    /(?<word>[A-Za-z_$][\w$]*)/,
    /(?<number>(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)/,
    /(?<quoted>'(?:[^']|'')*'(?!')|"(?:[^"]|"")*"(?!"))/,
    /<<|>>|<=|>=|<>|!=|\|\||\/(?!\*)|[-+*%<>=()[\]{},.:;?]/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "y",
);

function tokenOf(match: RegExpExecArray, at: Position): Token {
  const [text] = match;
  const { word, number, quoted } = match.groups ?? {};
  if (word !== undefined) {
    const lower = word.toLowerCase();
    return keywords.has(lower) ? { kind: "keyword", text: lower, at } : { kind: "name", text, at };
  }
  if (number !== undefined) {
    if (!isBigDecimal(number)) {
      throw malformed("");
    }
    return { kind: "number", text, at };
  }
  if (quoted !== undefined) {
    const quote = text.charAt(0);
    const inner = text.slice(1, -1).replaceAll(quote + quote, quote);
    return { kind: quote === "'" ? "string" : "name", text: inner, at };
  }
  return { kind: "symbol", text: text === "!=" ? "<>" : text, at };
}

function split(statement: string): Token[] {
  const tokens: Token[] = [];
  let line = 1;
  let lineStart = 0;
  let offset = 0;
  while (offset < statement.length) {
    lexeme.lastIndex = offset;
    const match = lexeme.exec(statement);
    if (match === null) {
      throw malformed("");
    }
    const [text] = match;
    if (match.groups?.["blank"] === undefined) {
      tokens.push(tokenOf(match, { line, column: offset - lineStart + 1, length: text.length }));
    }
    for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) {
      line++;
      lineStart = offset + at + 1;
    }
    offset += text.length;
  }
  tokens.push({ kind: "end", text: "", at: { line, column: offset - lineStart + 1, length: 0 } });
  return tokens;
}

export class Tokens {
  readonly #tokens: readonly Token[];
  #next = 0;

  constructor(statement: string) {
    this.#tokens = split(statement);
  }

  /** The token that comes after `ahead` others; the end, however far one looks. */
  peek(ahead = 0): Token {
    return this.#tokens[Math.min(this.#next + ahead, this.#tokens.length - 1)] as Token;
  }

  take(): Token {
    const token = this.peek();
    this.#next++;
    return token;
  }

  /** The keyword or symbol that comes after `ahead` tokens; empty for any other token. */
  word(ahead = 0): string {
    const { kind, text } = this.peek(ahead);
    return kind === "keyword" || kind === "symbol" ? text : "";
  }

  /** Takes these keywords or symbols if all of them come next. */
  accept(...words: readonly string[]): boolean {
    const found = words.every((word, ahead) => this.word(ahead) === word);
    this.#next += found ? words.length : 0;
    return found;
  }

  expect(word: string, detail: string): void {
    if (!this.accept(word)) {
      throw malformed(detail);
    }
  }
}
