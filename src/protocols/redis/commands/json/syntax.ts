// Checks JSON from outside, and brings it into the form in which it is stored: no white space, one
// way to write each string, and each member once. JSON.parse would lose the text of numbers, and
// move members such as "7" to the front.

import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";

/** @limit redis: Nesting of a JSON document. The write is refused. */
export const depthMax = 128;

const decoder = new TextDecoder("utf-8", { fatal: true });
const space = /[ \t\r\n]*/y;
const plainString = /"[ !#-[\]-\uffff]*"/y;
const scalar = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const backslash = 0x5c;

export interface JsonValue {
  /** In the stored form. */
  readonly text: string;
  /** 0 for a scalar. */
  readonly depth: number;
}

/** Throws ErrorReply. */
export function textOf(bytes: Uint8Array, work: Work): string {
  work.read(1, bytes.length);
  try {
    return decoder.decode(bytes);
  } catch {
    throw new ErrorReply("ERR Couldn't parse as UTF-8 string");
  }
}

/** Throws ErrorReply. */
export function parseJson(bytes: Uint8Array, work: Work): JsonValue {
  const text = textOf(bytes, work);
  const parser = new JsonParser(text, 0, work);
  const value = parser.value();
  if (parser.at < text.length) {
    throw parser.fault("trailing characters");
  }
  return { text: value, depth: parser.deepest };
}

/** Behind the string whose quote stands at `start`; 0 if it has no end. */
export function endOfString(text: string, start: number): number {
  let end = start;
  for (let escapes = 1; escapes % 2 === 1 && end >= 0;) {
    end = text.indexOf('"', end + 1);
    for (escapes = 0; text.charCodeAt(end - 1 - escapes) === backslash;) {
      escapes++;
    }
  }
  return end + 1;
}

export class JsonParser {
  at: number;
  deepest = 0;
  readonly #text: string;
  readonly #work: Work;

  constructor(text: string, start: number, work: Work) {
    this.#text = text;
    this.at = start;
    this.#work = work;
  }

  /** The stored form of the next value. Throws ErrorReply. */
  value(depth = 0): string {
    this.#work.unpack(1, 0);
    this.#match(space);
    const first = this.#text[this.at];
    const value =
      first === "{" || first === "["
        ? this.#container(depth + 1)
        : first === '"'
          ? this.#string()
          : this.#scalar();
    this.#match(space);
    return value;
  }

  fault(cause: string): ErrorReply {
    const before = this.#text.slice(0, this.at);
    const line = before.length - before.replaceAll("\n", "").length + 1;
    return new ErrorReply(
      `ERR ${cause} at line ${line} column ${this.at - before.lastIndexOf("\n")}`,
    );
  }

  #container(depth: number): string {
    if (depth > depthMax) {
      throw this.fault("recursion limit exceeded");
    }
    this.deepest = Math.max(this.deepest, depth);
    if (this.#take("[")) {
      const elements: string[] = [];
      this.#list("]", () => elements.push(this.value(depth)));
      return this.#joined("[", elements, "]");
    }
    this.#take("{");
    const members = new Map<string, string>();
    this.#list("}", () => {
      this.#match(space);
      if (this.#text[this.at] !== '"') {
        throw this.fault("key must be a string");
      }
      const name = this.value();
      if (!this.#take(":")) {
        throw this.fault("expected `:`");
      }
      members.set(name, `${name}:${this.value(depth)}`);
    });
    return this.#joined("{", [...members.values()], "}");
  }

  #list(end: string, item: () => void): void {
    this.#match(space);
    if (this.#take(end)) {
      return;
    }
    do {
      item();
    } while (this.#take(","));
    if (!this.#take(end)) {
      throw this.fault(`expected \`,\` or \`${end}\``);
    }
  }

  #joined(start: string, items: readonly string[], end: string): string {
    const text = `${start}${items.join(",")}${end}`;
    this.#work.spend(text.length >>> 6);
    return text;
  }

  #string(): string {
    const plain = this.#match(plainString);
    if (plain !== undefined) {
      return plain;
    }
    const end = endOfString(this.#text, this.at);
    const value = end === 0 ? undefined : unescaped(this.#text.slice(this.at, end));
    if (value === undefined) {
      throw this.fault(
        end === 0 ? "EOF while parsing a string" : "invalid character or escape in a string",
      );
    }
    this.at = end;
    return JSON.stringify(value);
  }

  #scalar(): string {
    const text = this.#match(scalar);
    if (text === undefined) {
      throw this.fault(
        this.at < this.#text.length ? "expected value" : "EOF while parsing a value",
      );
    }
    if (Math.abs(Number(text)) === Number.POSITIVE_INFINITY) {
      throw this.fault("number out of range");
    }
    return text;
  }

  #take(character: string): boolean {
    const isThere = this.#text[this.at] === character;
    this.at += isThere ? 1 : 0;
    return isThere;
  }

  #match(pattern: RegExp): string | undefined {
    const start = this.at;
    pattern.lastIndex = start;
    if (!pattern.test(this.#text)) {
      return undefined;
    }
    this.at = pattern.lastIndex;
    return this.#text.slice(start, this.at);
  }
}

/** Of a text in double quotes; undefined if it is no string, or has half of a surrogate pair. */
export function unescaped(quoted: string): string | undefined {
  try {
    const value = JSON.parse(quoted) as string;
    return value.isWellFormed() ? value : undefined;
  } catch {
    return undefined;
  }
}
