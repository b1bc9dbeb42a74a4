// Parses JSON text without loss. JSON.parse rounds numbers beyond 2^53 and keeps only the last of
// two fields with the same name. Here a number keeps its text, and an object is a list of its
// fields.

/** Malformed JSON, or JSON that does not fit the message. The text is for the client. */
export class JsonError extends Error {
  override name = "JsonError";
}

export class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export class JsonObject {
  /** In the order of the text; names may come twice. */
  readonly fields: [name: string, value: JsonValue][] = [];
}

export type JsonValue = string | boolean | null | JsonNumber | JsonObject | readonly JsonValue[];

/** Allows the deepest valid request, in which objects and arrays alternate. */
const depthMax = 1_000;

const number = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const space = /[ \t\n\r]*/y;
// oxlint-disable-next-line no-control-regex -- JSON wants them escaped
const control = /[\u0000-\u001f]/;
const literals = [
  ["true", true],
  ["false", false],
  ["null", null],
] as const;

/** Reads concatenated JSON values, one for each call of `next`. */
export class JsonReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Undefined at the end of the text. Throws JsonError. */
  next(): JsonValue | undefined {
    this.#skipSpace();
    return this.#at === this.#text.length ? undefined : this.#value(0);
  }

  #value(depth: number): JsonValue {
    if (depth > depthMax) {
      throw new JsonError("nested too deeply");
    }
    this.#skipSpace();
    switch (this.#text[this.#at]) {
      case "{":
        return this.#object(depth);
      case "[":
        return this.#list(depth);
      case '"':
        return this.#string();
      default:
        return this.#number() ?? this.#literal();
    }
  }

  #object(depth: number): JsonObject {
    const object = new JsonObject();
    this.#at++;
    if (this.#takes("}")) {
      return object;
    }
    do {
      this.#skipSpace();
      const name = this.#string();
      if (!this.#takes(":")) {
        throw this.#unexpected();
      }
      object.fields.push([name, this.#value(depth + 1)]);
    } while (this.#takes(","));
    if (!this.#takes("}")) {
      throw this.#unexpected();
    }
    return object;
  }

  #list(depth: number): JsonValue[] {
    const list: JsonValue[] = [];
    this.#at++;
    if (this.#takes("]")) {
      return list;
    }
    do {
      list.push(this.#value(depth + 1));
    } while (this.#takes(","));
    if (!this.#takes("]")) {
      throw this.#unexpected();
    }
    return list;
  }

  #string(): string {
    const text = this.#text;
    const begin = this.#at + 1;
    const end = text.indexOf('"', begin);
    if (text[this.#at] !== '"' || end === -1) {
      throw this.#unexpected();
    }
    const plain = text.slice(begin, end);
    if (plain.includes("\\")) {
      return this.#escapedString();
    }
    if (control.test(plain)) {
      throw this.#unexpected();
    }
    this.#at = end + 1;
    return plain;
  }

  #escapedString(): string {
    const text = this.#text;
    let end = this.#at + 1;
    while (end < text.length && text[end] !== '"') {
      end += text[end] === "\\" ? 2 : 1;
    }
    let value: string;
    try {
      value = JSON.parse(text.slice(this.#at, end + 1)) as string;
    } catch {
      throw this.#unexpected();
    }
    if (/\p{Surrogate}/u.test(value)) {
      throw new JsonError("a string holds half of a character");
    }
    this.#at = end + 1;
    return value;
  }

  #number(): JsonNumber | undefined {
    number.lastIndex = this.#at;
    const text = number.exec(this.#text)?.[0];
    if (text === undefined) {
      return undefined;
    }
    this.#at += text.length;
    return new JsonNumber(text);
  }

  #literal(): boolean | null {
    const found = literals.find(([text]) => this.#text.startsWith(text, this.#at));
    if (found === undefined) {
      throw this.#unexpected();
    }
    this.#at += found[0].length;
    return found[1];
  }

  #takes(character: string): boolean {
    this.#skipSpace();
    const isThere = this.#text[this.#at] === character;
    this.#at += isThere ? 1 : 0;
    return isThere;
  }

  #skipSpace(): void {
    space.lastIndex = this.#at;
    this.#at += space.exec(this.#text)?.[0].length ?? 0;
  }

  #unexpected(): JsonError {
    const found = this.#text[this.#at];
    return new JsonError(
      found === undefined
        ? "unexpected end of JSON input"
        : `invalid character ${JSON.stringify(found)} at ${this.#at} of the JSON text`,
    );
  }
}

const parts = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** Longer numbers are none of 64 bits, however they are written. */
const numberLengthMax = 100;
/** Of the largest 64-bit number. */
const digitsMax = 20;

/** The integer value of a JSON number, "1.20e1" too; undefined for any other text. */
export function wholeNumber(text: string): bigint | undefined {
  const found = text.length > numberLengthMax ? null : parts.exec(text);
  if (found === null) {
    return undefined;
  }
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = found;
  const significant = (whole + fraction).replace(/0+$/, "");
  if (significant === "") {
    return 0n;
  }
  const zeros = whole.length + Number(exponent) - significant.length;
  return zeros < 0 || significant.length + zeros > digitsMax
    ? undefined
    : BigInt(`${sign}${significant}${"0".repeat(zeros)}`);
}
