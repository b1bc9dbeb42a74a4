// Parses the JSON body of a dashboard request. Bytes are base64, as in the JSON gateway.

import { emptyBytes, ownValue } from "../../base/index.ts";

/** The request does not have the form that it must have. */
export class MalformedError extends Error {
  override name = "MalformedError";
}

export class PageRequest {
  readonly #fields: Readonly<Record<string, unknown>>;

  /** Throws MalformedError unless `body` is a JSON object. */
  constructor(body: Uint8Array) {
    const value = parsed(body);
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw new MalformedError("the request is not a JSON object");
    }
    this.#fields = value as Record<string, unknown>;
  }

  /** Empty when absent. */
  bytes(name: string): Uint8Array {
    return fromBase64(this.text(name));
  }

  /** Empty when absent. */
  bytesList(name: string, lengthMax: number): Uint8Array[] {
    return this.texts(name, lengthMax).map(fromBase64);
  }

  bytesLists(name: string): Uint8Array[][] {
    const lists = this.#own(name);
    if (!Array.isArray(lists) || !lists.every(isTextList)) {
      throw new MalformedError(`${name} is not a list of lists of texts`);
    }
    return lists.map((list) => list.map(fromBase64));
  }

  /** Empty when absent. */
  texts(name: string, lengthMax: number): string[] {
    const value = this.#own(name) ?? [];
    if (!isTextList(value) || value.length > lengthMax) {
      throw new MalformedError(`${name} is not a list of up to ${lengthMax} texts`);
    }
    return value;
  }

  flag(name: string): boolean {
    return this.#own(name) === true;
  }

  has(name: string): boolean {
    return this.#own(name) !== undefined;
  }

  /** Empty when absent. */
  text(name: string): string {
    const value = this.#own(name) ?? "";
    if (typeof value !== "string") {
      throw new MalformedError(`${name} is not a text`);
    }
    return value;
  }

  /** A whole number from 0 to `max`; what is larger becomes `max`. */
  count(name: string, max: number): number {
    const value = this.#own(name) ?? max;
    if (typeof value !== "number" || !Number.isInteger(value) || value < 0) {
      throw new MalformedError(`${name} is not a whole number`);
    }
    return Math.min(value, max);
  }

  #own(name: string): unknown {
    return ownValue(this.#fields, name);
  }
}

function parsed(body: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.length).toString("utf8"));
  } catch {
    throw new MalformedError("the request is not JSON");
  }
}

function isTextList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}

function fromBase64(text: string): Uint8Array {
  if (text === "") {
    return emptyBytes;
  }
  const bytes = Buffer.from(text, "base64");
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
}
