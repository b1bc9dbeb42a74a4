// Converts keys and ranges of keys between a namespace and the whole store.

import { concatBytes, emptyBytes, fromUtf8Exactly, utf8 } from "../../base/index.ts";
import { describe, printed } from "./describe.ts";
import { EmptyKeyError, openEnd, optionCheck, prefixEnd } from "../transport/index.ts";

/**
 * A range of keys. A string is one key. `prefix` means all keys that begin with it, and "" every
 * key of the namespace. `from` means all keys from that one on, up to `to`, which is not included.
 */
export type KeyRange =
  | string
  | { readonly prefix: string; readonly from?: never; readonly to?: never }
  | { readonly from: string; readonly to?: string | undefined; readonly prefix?: never };

/** A range as the API has it; an empty end for one key. */
export interface WireRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** The keys below one prefix, which its users do not see. */
export class Keyspace {
  readonly prefix: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.prefix = prefix;
  }

  below(prefix: string): Keyspace {
    return new Keyspace(concatBytes([this.prefix, utf8(prefix)]));
  }

  /** Throws EmptyKeyError for "", and TypeError for anything but text. */
  toWire(key: string): Uint8Array {
    const text = textOf(key, "a key is text; for more than one key use range()");
    if (text === "") {
      throw new EmptyKeyError();
    }
    return this.#add(text);
  }

  /** Bytes that are no UTF-8 become U+FFFD. */
  fromWire(key: Uint8Array): string {
    return fromUtf8Exactly(key.subarray(this.prefix.length));
  }

  /** Throws EmptyKeyError for "", TypeError for what is no range. */
  rangeToWire(range: KeyRange): WireRange {
    if (typeof range !== "object" || range === null) {
      return { key: this.toWire(range), rangeEnd: emptyBytes };
    }
    const first = this.#add(beginningOf(range));
    // The API has no empty key; nothing sorts between it and a zero byte.
    const key = first.length === 0 ? openEnd : first;
    if (range.prefix !== undefined) {
      return { key, rangeEnd: first.length === 0 ? openEnd : prefixEnd(first) };
    }
    const { to } = range;
    if (to !== undefined && to !== "") {
      return { key, rangeEnd: this.#add(textOf(to, "the end of a range is text")) };
    }
    return { key, rangeEnd: this.prefix.length === 0 ? openEnd : prefixEnd(this.prefix) };
  }

  /** The same for a deletion: a range that lacks a bound by mistake must not delete more keys. */
  deletionToWire(range: KeyRange): WireRange {
    if (typeof range === "object" && (range?.prefix ?? range?.from ?? range?.to) === undefined) {
      throw new TypeError('a deletion needs a key or a range; every key is { prefix: "" }');
    }
    if (typeof range === "object") {
      checkEnd(range);
    }
    return this.rangeToWire(range);
  }

  #add(key: string): Uint8Array {
    return this.prefix.length === 0 ? utf8(key) : concatBytes([this.prefix, utf8(key)]);
  }
}

type Bounds = Exclude<KeyRange, string>;

const boundNames = { prefix: true, from: true, to: true } as const;
const warnOfStrangers = optionCheck<Bounds>("a range", boundNames);
const rangeRule = "a range is a key, { prefix } or { from, to }";

/** What people write for `to`. */
const endNames = /^(?:.?to.?|ot|(?:range_?)?end(?:_?key)?|until|till|up_?to|stop|last|lte?|max)$/i;

function refuseStrangers(range: Bounds, names = /./): void {
  const stranger = Object.entries(range).find(
    ([name, value]) => !Object.hasOwn(boundNames, name) && names.test(name) && value !== undefined,
  );
  if (stranger !== undefined) {
    throw new TypeError(`${rangeRule}, not { ${stranger[0]} }`);
  }
}

/** In plain JavaScript a range may leave its beginning out; a misspelt one is refused. */
function beginningOf(range: Bounds): string {
  const beginning: string | undefined = range.prefix ?? range.from;
  if (beginning === undefined) {
    refuseStrangers(range);
    return "";
  }
  warnOfStrangers(range);
  return textOf(beginning, rangeRule);
}

/** Refuses what would reach further than it says. */
function checkEnd(range: Bounds): void {
  const { prefix, from, to }: Partial<Record<keyof Bounds, unknown>> = range;
  if (prefix !== undefined && (from ?? to) !== undefined) {
    throw new TypeError(`${rangeRule}, not both`);
  }
  if (prefix === undefined && to === undefined) {
    refuseStrangers(range, endNames);
  }
}

/** Converts other values to text, as JavaScript does with names of properties. Throws TypeError. */
function textOf(value: unknown, rule: string): string {
  if (typeof value === "string") {
    return value;
  }
  const text = value === undefined || value === null ? undefined : printed(value);
  if (text === undefined) {
    throw new TypeError(`${rule}, not ${describe(value)}`);
  }
  return text;
}
