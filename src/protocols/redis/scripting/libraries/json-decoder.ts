// cjson.decode: parses JSON onto Lua's stack.

import { ByteWriter, utf8 } from "../../../../base/index.ts";
import { latin1 } from "../../commands/arguments/arguments.ts";
import { arrayMark, type JsonSettings } from "./json-encoder.ts";
import { LuaError, LuaLimitError } from "../lua-error.ts";
import { type LuaState } from "../lua-state.ts";
import { mayNest } from "../nesting.ts";

const quote = 0x22;
const backslash = 0x5c;
const number = /[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/y;
/** What C takes for a number as well. */
const otherNumber = /^([+-]?)(0x[\da-f]+|inf(?:inity)?|nan)/i;
/** What C takes for a number, and JSON does not. */
const notJson = /^(?:\+|-?0[x\d]|-(?:inf|nan))/i;
/** Of Lua's loops, for a number, a boolean or null. */
const iterationsPerWord = 200;
const signs = new Set(utf8(' \t\r\n,:[]{}"'));

/** The names that errors give to what stands in a wrong place. */
const tokenNames: Readonly<Record<string, string>> = {
  "{": "T_OBJ_BEGIN",
  "}": "T_OBJ_END",
  "[": "T_ARR_BEGIN",
  "]": "T_ARR_END",
  '"': "T_STRING",
  ":": "T_COLON",
  ",": "T_COMMA",
};

const escapedCharacters: Readonly<Record<string, number>> = {
  b: 8,
  t: 9,
  n: 10,
  f: 12,
  r: 13,
  '"': quote,
  "/": 0x2f,
  "\\": backslash,
};

function otherValue(text: string): number {
  return /^i/i.test(text) ? Number.POSITIVE_INFINITY : /^n/i.test(text) ? Number.NaN : Number(text);
}

export class JsonDecoder {
  readonly #lua: LuaState;
  readonly #bytes: Uint8Array;
  readonly #depthMax: number;
  readonly #takesAll: boolean;
  readonly #marksArrays: boolean;
  #at = 0;
  /** The strings that had escapes, one after the other. There may be millions of escapes. */
  #unescaped: ByteWriter | undefined;

  constructor(
    lua: LuaState,
    bytes: Uint8Array,
    { decodeDepthMax, decodedInvalid, marksArrays }: JsonSettings,
  ) {
    this.#lua = lua;
    this.#bytes = bytes;
    this.#depthMax = decodeDepthMax;
    this.#takesAll = decodedInvalid === "on";
    this.#marksArrays = marksArrays === "on";
  }

  decode(): void {
    if (this.#bytes.length > 1 && (this.#bytes[0] === 0 || this.#bytes[1] === 0)) {
      throw new LuaError("JSON parser does not support UTF-16 or UTF-32");
    }
    this.#value(0);
    this.#skipBlanks();
    // As in C, whose programs may store the zero that ends a string.
    const endsAtZero = this.#bytes[this.#at] === 0;
    if (this.#at < this.#bytes.length && !endsAtZero) {
      this.#fail("the end");
    }
  }

  #skipBlanks(): void {
    for (;;) {
      const byte = this.#bytes[this.#at];
      if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) {
        return;
      }
      this.#at++;
    }
  }

  /** Skips blanks, and the character if it comes next. */
  #takes(character: string): boolean {
    this.#skipBlanks();
    const isNext = this.#bytes[this.#at] === character.charCodeAt(0);
    if (isNext) {
      this.#at++;
    }
    return isNext;
  }

  #fail(expected: string, found = this.#found()): never {
    throw new LuaError(`Expected ${expected} but found ${found} at character ${this.#at + 1}`);
  }

  #found(): string {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) {
      return "T_END";
    }
    const rest = latin1(this.#bytes.subarray(this.#at, this.#at + 8));
    if (/^[-\d]/.test(rest)) {
      return "T_NUMBER";
    }
    if (/^(?:true|false)/.test(rest)) {
      return "T_BOOLEAN";
    }
    return rest.startsWith("null") ? "T_NULL" : (tokenNames[rest[0] as string] ?? "invalid token");
  }

  #value(depth: number): void {
    if (this.#takes('"')) {
      this.#lua.pushBytes(this.#string());
    } else if (this.#takes("{")) {
      this.#enter(depth);
      this.#object(depth + 1);
    } else if (this.#takes("[")) {
      this.#enter(depth);
      this.#array(depth + 1);
    } else {
      this.#plain();
    }
  }

  #enter(depth: number): void {
    if (depth >= this.#depthMax || !mayNest(this.#lua, depth + 1)) {
      throw new (depth >= this.#depthMax ? LuaError : LuaLimitError)(
        `Found too many nested data structures (${depth + 1}) at character ${this.#at}`,
      );
    }
  }

  #plain(): void {
    this.#lua.loops.addWeight(iterationsPerWord);
    const rest = this.#word();
    if (rest.startsWith(".")) {
      this.#fail("value");
    }
    if (this.#takesAll) {
      const [other, sign, value = ""] = otherNumber.exec(rest) ?? [];
      if (other !== undefined) {
        this.#lua.pushNumber((sign === "-" ? -1 : 1) * otherValue(value));
        this.#at += other.length;
        return;
      }
    } else if (notJson.test(rest)) {
      this.#fail("value", rest.startsWith("+") ? "invalid token" : "invalid number");
    }
    number.lastIndex = 0;
    const digits = number.exec(rest)?.[0];
    const word = /^(?:true|false|null)/.exec(rest)?.[0];
    if (digits !== undefined) {
      this.#lua.pushNumber(Number(digits));
    } else if (word === undefined) {
      this.#fail("value");
    } else if (word === "null") {
      this.#lua.pushNull();
    } else {
      this.#lua.pushBoolean(word === "true");
    }
    this.#at += (digits ?? word ?? "").length;
  }

  /** All up to the next blank or sign. */
  #word(): string {
    let end = this.#at;
    const { length } = this.#bytes;
    while (end < length && !signs.has(this.#bytes[end] as number)) {
      end++;
    }
    return latin1(this.#bytes.subarray(this.#at, end));
  }

  #object(depth: number): void {
    const lua = this.#lua;
    lua.pushTable(0, 0);
    if (this.#takes("}")) {
      return;
    }
    for (;;) {
      if (!this.#takes('"')) {
        this.#fail("object key string");
      }
      lua.pushBytes(this.#string());
      if (!this.#takes(":")) {
        this.#fail("colon");
      }
      this.#value(depth);
      lua.set(-3);
      if (this.#takes("}")) {
        return;
      }
      if (!this.#takes(",")) {
        this.#fail("comma or object end");
      }
    }
  }

  #array(depth: number): void {
    const lua = this.#lua;
    lua.pushTable(0, 0);
    if (this.#marksArrays) {
      lua.pushTable(0, 1);
      lua.pushText(arrayMark);
      lua.pushBoolean(true);
      lua.set(-3);
      lua.setMetatable(-2);
    }
    if (this.#takes("]")) {
      return;
    }
    for (let element = 1; ; element++) {
      this.#value(depth);
      lua.setElement(-2, element);
      if (this.#takes("]")) {
        return;
      }
      if (!this.#takes(",")) {
        this.#fail("comma or array end");
      }
    }
  }

  /** Of a string whose opening quote has been read. */
  #string(): Uint8Array {
    const bytes = this.#bytes;
    const start = this.#at;
    const unescapedAt = this.#unescaped?.length;
    let from = start;
    for (;;) {
      const byte = bytes[this.#at];
      // cjson takes control characters as they are, though JSON forbids them.
      if (byte === undefined || byte === 0) {
        this.#at = start - 1;
        this.#fail("value", byte === undefined ? "unexpected end of string" : "invalid token");
      } else if (byte === quote) {
        const rest = bytes.subarray(from, this.#at++);
        return from === start ? rest : this.#add(rest).written.subarray(unescapedAt);
      } else if (byte === backslash) {
        this.#add(bytes.subarray(from, this.#at++)).bytes(this.#escaped());
        from = this.#at;
      } else {
        this.#at++;
      }
    }
  }

  #add(part: Uint8Array): ByteWriter {
    this.#unescaped ??= new ByteWriter();
    this.#unescaped.bytes(part);
    return this.#unescaped;
  }

  /** What follows a backslash. */
  #escaped(): Uint8Array {
    const character = String.fromCharCode(this.#bytes[this.#at++] ?? 0);
    const code = escapedCharacters[character];
    if (code !== undefined) {
      return Uint8Array.of(code);
    }
    if (character !== "u") {
      this.#at -= 2;
      this.#fail("value", "invalid escape code");
    }
    const unit = this.#unit();
    if (unit >= 0xdc00 && unit <= 0xdfff) {
      this.#fail("value", "invalid unicode escape code");
    }
    if (unit < 0xd800 || unit > 0xdbff) {
      return utf8(String.fromCharCode(unit));
    }
    // The first half of a pair.
    const [next, afterNext] = this.#bytes.subarray(this.#at, this.#at + 2);
    const isPair = next === backslash && afterNext === 0x75;
    this.#at += isPair ? 2 : 0;
    const second = isPair ? this.#unit() : 0;
    if (second < 0xdc00 || second > 0xdfff) {
      this.#fail("value", "invalid unicode escape code");
    }
    return utf8(String.fromCharCode(unit, second));
  }

  #unit(): number {
    const digits = latin1(this.#bytes.subarray(this.#at, this.#at + 4));
    if (!/^[\da-fA-F]{4}$/.test(digits)) {
      this.#fail("value", "invalid unicode escape code");
    }
    this.#at += 4;
    return Number.parseInt(digits, 16);
  }
}
