// Parses the body of a request, in bounded memory and without blocking the event loop.
//
// JSON.parse alone would take seconds and gigabytes for some bodies of 16 MiB. So a scan counts
// values and nesting first. It also cuts a large body at commas. Each piece is made valid JSON by
// the brackets that are open around it, parsed, and joined to what came before.

import { isUtf8 } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import type { Input } from "../context.ts";
import { type DynamoDbError, serializationError, validationError } from "../errors.ts";

/** Scanned and parsed in one tick of the event loop. */
const pieceBytes = 128 * 1024;
/** Far more than an item may have, so that the operation's own check words the error. */
const depthMax = 512;
/**
 * An attribute value in a list counts twice. Any single item stays below this.
 * @limit dynamodb: JSON values in a request. `ValidationException`.
 */
const valuesMax = 2_000_000;
/** Of one array or object. Each takes at least one byte of an item. */
const elementsMax = 409_600;
/** Names the open member of an object in a piece. No request can have this lone surrogate. */
const placeholder = "\ud800";

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const openBracket = 0x5b;
const backslash = 0x5c;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const space = 0x20;

type Container = unknown[] | Record<string, unknown>;

/** An array or object that is open. */
interface Level {
  readonly isObject: boolean;
  count: number;
  /** Where the name of its last member begins, and the colon behind it. */
  nameAt: number;
  colonAt: number;
}

/** Throws or rejects with DynamoDbError. At once for a small body. */
export function parseInput(body: Uint8Array): Input | Promise<Input> {
  if (!isUtf8(body)) {
    throw serializationError("The request body is not valid UTF-8");
  }
  const parser = new PiecewiseParser(Buffer.from(body.buffer, body.byteOffset, body.length));
  return parser.step() ?? finishLater(parser);
}

async function finishLater(parser: PiecewiseParser): Promise<Input> {
  for (;;) {
    await setImmediate();
    const input = parser.step();
    if (input !== undefined) {
      return input;
    }
  }
}

function malformed(): DynamoDbError {
  return serializationError("The request body is not a JSON object");
}

class PiecewiseParser {
  readonly #bytes: Buffer;
  readonly #levels: Level[] = [];
  #at = 0;
  #stringAt = 0;
  #valueCount = 0;
  #cutAt = 0;
  /** What was open at the last cut, outermost first. */
  #open: Container[] = [];

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** The input, or undefined if more is left. */
  step(): Input | undefined {
    const bytes = this.#bytes;
    const end = Math.min(bytes.length, this.#at + pieceBytes);
    let at = this.#at;
    for (; at < end; at++) {
      const byte = bytes[at];
      if (byte === quote) {
        this.#stringAt = at;
        at = endOfString(bytes, at);
      } else if (byte === colon) {
        this.#innermost.nameAt = this.#stringAt;
        this.#innermost.colonAt = at;
      } else if (byte === comma) {
        this.#separate(at);
      } else if (byte === openBrace || byte === openBracket) {
        this.#begin(byte === openBrace);
      } else if (byte === closeBrace || byte === closeBracket) {
        this.#levels.pop();
      }
    }
    this.#at = at;
    return at < bytes.length ? undefined : (this.#parseUpTo(bytes.length, "") as Input);
  }

  get #innermost(): Level {
    const level = this.#levels[this.#levels.length - 1];
    if (level === undefined) {
      throw malformed();
    }
    return level;
  }

  #begin(isObject: boolean): void {
    if (!isObject && this.#levels.length === 0) {
      throw malformed();
    }
    if (this.#levels.push({ isObject, count: 1, nameAt: 0, colonAt: 0 }) > depthMax) {
      throw validationError(
        "Nesting Levels have exceeded supported limits: Attributes in the item have nested " +
          "levels beyond supported limit",
      );
    }
    this.#countValue();
  }

  #separate(at: number): void {
    if (++this.#innermost.count > elementsMax) {
      throw validationError("Item size has exceeded the maximum allowed size");
    }
    this.#countValue();
    if (at - this.#cutAt >= pieceBytes) {
      this.#cut(at);
    }
  }

  #countValue(): void {
    if (++this.#valueCount > valuesMax) {
      throw validationError(`The request has more than ${valuesMax} JSON values`);
    }
  }

  #cut(at: number): void {
    const bytes = this.#bytes;
    // Both halves of "[,1]" would be valid.
    const before = bytes.subarray(0, at).findLast((byte) => byte > space);
    if (before === openBrace || before === openBracket) {
      throw malformed();
    }
    const closers = this.#levels.map(({ isObject }) => (isObject ? "}" : "]")).reverse();
    let container = this.#parseUpTo(at, closers.join(""));
    this.#open = [container];
    for (const { nameAt, colonAt } of this.#levels.slice(0, -1)) {
      container = (
        Array.isArray(container)
          ? container.at(-1)
          : container[JSON.parse(bytes.toString("utf8", nameAt, colonAt)) as string]
      ) as Container;
      this.#open.push(container);
    }
    this.#cutAt = at;
  }

  /** Returns the outermost object, with all that is parsed so far. */
  #parseUpTo(end: number, closers: string): Container {
    const text = this.#bytes.toString("utf8", this.#cutAt, end) + closers;
    const [outermost] = this.#open;
    if (outermost === undefined) {
      return parseObject(text);
    }
    const openers = this.#open.map((each) => (Array.isArray(each) ? "[" : `{"${placeholder}":`));
    let part = parseObject(`${openers.join("")}0${text}`);
    for (const whole of this.#open) {
      part = append(whole, part);
    }
    return outermost;
  }
}

function parseObject(text: string): Container {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw malformed();
  }
  if (typeof value !== "object" || value === null) {
    throw malformed();
  }
  return value as Container;
}

/** Adds all of `part` to `whole` but its first element, which continues the level below. */
function append(whole: Container, part: Container): Container {
  if (Array.isArray(part)) {
    part.slice(1).forEach((element) => (whole as unknown[]).push(element));
    return part[0] as Container;
  }
  for (const [name, value] of Object.entries(part)) {
    if (name !== placeholder) {
      // An assignment would take "__proto__" for the prototype.
      const property = { value, writable: true, enumerable: true, configurable: true };
      Object.defineProperty(whole, name, property);
    }
  }
  return part[placeholder] as Container;
}

/** The place of the closing quote, or the end of the body. */
function endOfString(bytes: Buffer, start: number): number {
  let at = start + 1;
  while (at < bytes.length && bytes[at] !== quote) {
    at += bytes[at] === backslash ? lengthOfEscape(bytes, at) : 1;
  }
  return at;
}

/** How much to skip. UTF-8 has no form for half a surrogate pair, so it could not be stored. */
function lengthOfEscape(bytes: Buffer, at: number): number {
  const half = surrogateAt(bytes, at);
  if (half === undefined) {
    return 2;
  }
  if (half === "low" || surrogateAt(bytes, at + 6) !== "low") {
    throw serializationError("The request body has a lone surrogate in a string");
  }
  return 8;
}

/** For the escapes of U+D800 to U+DBFF, and of U+DC00 to U+DFFF. */
function surrogateAt(bytes: Buffer, at: number): "high" | "low" | undefined {
  const lowerCase = 0x20;
  const isFromD000 =
    bytes[at] === backslash &&
    bytes[at + 1] === 0x75 &&
    ((bytes[at + 2] ?? 0) | lowerCase) === 0x64;
  const digit = isFromD000 ? Number.parseInt(String.fromCharCode(bytes[at + 3] ?? 0), 16) : 0;
  if (digit >= 0xc) {
    return "low";
  }
  return digit >= 8 ? "high" : undefined;
}
