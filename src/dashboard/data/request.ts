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
    const value = this.text(name);
    if (value === "") {
      return emptyBytes;
    }
    const bytes = Buffer.from(value, "base64");
    return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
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

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
}
