// The replies of commands, independent of the version of RESP.
//
//   Uint8Array            a bulk string
//   string                a simple string: "OK"
//   number, bigint        an integer
//   null                  null
//   a list                an array
//   the classes below     what looks different in RESP2 and RESP3, and errors

import { StacklessError, utf8 } from "../../../base/index.ts";
import type { BulkStrings } from "./bulk-strings.ts";
import { formatDouble } from "./doubles.ts";

export type Reply =
  | Uint8Array
  | string
  | number
  | bigint
  | null
  | readonly Reply[]
  | NullArray
  | ErrorReply
  | BooleanReply
  | BigNumberReply
  | DoubleReply
  | MapReply
  | SetReply
  | PairsReply
  | KeyedReply
  | VerbatimReply
  | VersionedReply
  | BulkStrings;

/** Null where an array is expected: `*-1` in RESP2. */
export class NullArray {
  readonly kind = "nullArray";
}

export const nullArray: NullArray = new NullArray();

/** The text begins with a code: "ERR syntax error". Commands return or throw it. */
export class ErrorReply extends StacklessError {
  readonly kind = "error";

  /** As INFO counts it: "WRONGTYPE". */
  get code(): string {
    return /^[A-Z][A-Z0-9_]*(?= |$)/.exec(this.message.slice(0, 64))?.[0] ?? "ERR";
  }
}

/** 1 or 0 in RESP2. */
export class BooleanReply {
  readonly kind = "boolean";
  readonly value: boolean;

  constructor(value: boolean) {
    this.value = value;
  }
}

/** A bulk string in RESP2. */
export class BigNumberReply {
  readonly kind = "bigNumber";
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A bulk string in RESP2. */
export class DoubleReply {
  readonly kind = "double";
  readonly value: number;
  /** The text of a decimal, which may have more digits than `value`. */
  readonly exactText: string | undefined;

  constructor(value: number, exactText?: string) {
    this.value = value;
    this.exactText = exactText;
  }

  get text(): string {
    return this.exactText ?? formatDouble(this.value);
  }
}

/** Keys and values, interleaved; a flat array in RESP2. */
export class MapReply {
  readonly kind = "map";
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** An array in RESP2. */
export class SetReply {
  readonly kind = "set";
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** Members and scores, interleaved: a flat array in RESP2, an array of pairs in RESP3. */
export class PairsReply {
  readonly kind = "pairs";
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** Keys and values, interleaved: an array of pairs in RESP2, a map in RESP3. */
export class KeyedReply {
  readonly kind = "keyed";
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** Text for people; a bulk string in RESP2. */
export class VerbatimReply {
  readonly kind = "verbatim";
  readonly text: string;
  /** Three characters. */
  readonly format: string;

  constructor(text: string, format = "txt") {
    this.text = text;
    this.format = format;
  }
}

/** For a command whose replies differ in more than their types. */
export class VersionedReply {
  readonly kind = "versioned";
  readonly resp2: Reply;
  readonly resp3: Reply;

  constructor(resp2: Reply, resp3: Reply) {
    this.resp2 = resp2;
    this.resp3 = resp3;
  }
}

export function isList(reply: Reply): reply is readonly Reply[] {
  return Array.isArray(reply);
}

/** Cut to an integer of 64 bits. What does not fit becomes the least one, as in Redis. */
export function integerReplyOf(value: number): number | bigint {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) {
    return whole === 0 ? 0 : whole;
  }
  return Number.isFinite(whole) && Math.abs(whole) < 2 ** 63 ? BigInt(whole) : -(2n ** 63n);
}

export function mapReplyOf(fields: Readonly<Record<string, Reply>>): MapReply {
  return new MapReply(interleave(Object.keys(fields), utf8, (name) => fields[name] as Reply));
}

/** Two items for each element. `flatMap` would take longer than reading them from the store. */
export function interleave<T>(
  elements: readonly T[],
  first: (element: T) => Reply,
  second: (element: T) => Reply,
): Reply[] {
  const items: Reply[] = [];
  for (const element of elements) {
    items.push(first(element), second(element));
  }
  return items;
}
