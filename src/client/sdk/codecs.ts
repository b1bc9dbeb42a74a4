// Codecs convert values between their form in a program and the bytes in the store.

import { isUtf8 } from "node:buffer";
import { isUint8Array } from "node:util/types";
import { copyBytes, fromUtf8, fromUtf8Exactly, utf8 } from "../../base/index.ts";
import { describe, printed } from "./describe.ts";
import { InvalidValueError } from "./errors.ts";
import {
  isStandardSchema,
  type SchemaInput,
  type SchemaOutput,
  type StandardIssue,
  type StandardResult,
  type StandardSchema,
} from "./standard-schema.ts";

/** A value, or a promise of it. */
export type Awaitable<T> = T | Promise<T>;

/**
 * How values are encoded: a program writes `In` and reads `Out`. Both functions may throw or
 * reject. The caller then gets an InvalidValueError that names the key.
 */
export interface Codec<Out, In = Out> {
  encode(value: In): Awaitable<Uint8Array>;
  /** `bytes` is a view into a larger reply. Copy it to keep it. */
  decode(bytes: Uint8Array): Awaitable<Out>;
}

function fault(expected: string, value: unknown, codec: string): string {
  const advice = `for other values use store.withCodec(${codec})`;
  return `${expected} is expected, not ${describe(value)}; ${advice}`;
}

/** What was warned of already; each type of value once. */
const warned = new Set<string>();

/**
 * UTF-8 text. Other values are written as JavaScript converts them to text, and `undefined` as "".
 * Those that would become "[object Object]" are refused.
 */
export const text: Codec<string> = {
  encode: (value: unknown) => {
    if (typeof value === "string") {
      return utf8(value);
    }
    if (isUint8Array(value)) {
      if (!isUtf8(value)) {
        throw new TypeError(fault("text", value, "bytes"));
      }
      return value;
    }
    const written = value === undefined ? "" : printed(value);
    const message = fault("text", value, "json()");
    if (written === undefined) {
      throw new TypeError(message);
    }
    if (!["number", "bigint", "boolean"].includes(typeof value) && !warned.has(message)) {
      warned.add(message);
      process.emitWarning(`${message}; it was converted to text`);
    }
    return utf8(written);
  },
  decode: fromUtf8Exactly,
};

/** Bytes without a conversion. */
export const bytes: Codec<Uint8Array> = {
  encode: (value: unknown) => {
    if (isUint8Array(value)) {
      return value;
    }
    if (Array.isArray(value) && value.every((byte) => Number.isInteger(byte))) {
      return Uint8Array.from(value as number[]);
    }
    throw new TypeError(
      fault("a Uint8Array", value, typeof value === "string" ? "text" : "json()"),
    );
  },
  decode: copyBytes,
};

/** JSON text. The type `T` is not checked; use `schema` if others write the values too. */
export function json<T = unknown>(): Codec<T> {
  return {
    encode: (value) => {
      if ((value instanceof Map || value instanceof Set) && !("toJSON" in value)) {
        throw new TypeError(
          `${describe(value)} would be written as {}; make it an object or array`,
        );
      }
      const written = JSON.stringify(value) as string | undefined;
      if (written === undefined) {
        throw new TypeError(`${typeof value} has no JSON`);
      }
      return utf8(written);
    },
    decode: (stored) => JSON.parse(fromUtf8(stored)) as T,
  };
}

/** Thrown by a codec for the issues that a schema has found. */
class SchemaFailure extends Error {
  readonly issues: readonly StandardIssue[];

  constructor(issues: readonly StandardIssue[]) {
    super("the schema does not fit");
    this.issues = issues;
  }
}

function valueOf<T>(result: StandardResult<T>): T {
  if (result.issues !== undefined) {
    throw new SchemaFailure(result.issues);
  }
  return result.value;
}

/**
 * JSON that is checked by a schema of any library that implements Standard Schema. Writing checks
 * the value and stores it as it was given. Reading parses it, which applies defaults and
 * conversions each time. So a schema must accept the JSON form of its input.
 */
export function schema<Schema extends StandardSchema>(
  standard: Schema,
): Codec<SchemaOutput<Schema>, SchemaInput<Schema>> {
  const { validate } = standard["~standard"];
  const { encode, decode } = json<SchemaInput<Schema>>();
  return {
    encode: (value) => {
      const result = validate(value);
      if (result instanceof Promise) {
        return result.then(valueOf).then(() => encode(value));
      }
      valueOf(result);
      return encode(value);
    },
    decode: (stored) => {
      const result = validate(decode(stored));
      return result instanceof Promise ? result.then(valueOf) : valueOf(result);
    },
  };
}

/** A codec as it is, or the one for a schema. */
export function codecOf<Out, In>(codec: Codec<Out, In> | StandardSchema<In, Out>): Codec<Out, In> {
  return isStandardSchema(codec) ? (schema(codec) as Codec<Out, In>) : codec;
}

/** Runs `work` and converts everything that it throws to InvalidValueError. */
export function orInvalid<T>(
  key: string,
  direction: "read" | "write",
  work: () => Awaitable<T>,
): Awaitable<T> {
  const wrap = (error: unknown): InvalidValueError =>
    error instanceof SchemaFailure
      ? new InvalidValueError(key, direction, error.issues)
      : new InvalidValueError(key, direction, [], error);
  try {
    const done = work();
    return done instanceof Promise
      ? done.catch((error: unknown) => Promise.reject(wrap(error)))
      : done;
  } catch (error) {
    throw wrap(error);
  }
}
