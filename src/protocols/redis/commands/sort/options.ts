// Parses the options of SORT, and looks up the keys that its BY and GET patterns name.

import { concatBytes } from "../../../../base/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";

const [star, hyphen, greater] = [0x2a, 0x2d, 0x3e];

export interface SortOptions {
  /** Undefined sorts by the elements themselves. */
  by: KeyPattern | undefined;
  /** A pattern without `*` means that elements stay as they are. */
  isSorted: boolean;
  readonly get: KeyPattern[];
  isDescending: boolean;
  isText: boolean;
  offset: number;
  limit: number;
  target: Uint8Array | undefined;
}

/** "weight_*" or "object_*->field": the element is put in the place of the star. */
export interface KeyPattern {
  /** "#", the element itself. */
  readonly isElement: boolean;
  /** Undefined without a star: no key fits. */
  readonly parts: readonly [Uint8Array, Uint8Array] | undefined;
  /** The field of a hash; undefined for a string. */
  readonly field: Uint8Array | undefined;
}

function parsePattern(pattern: Uint8Array): KeyPattern {
  const isElement = pattern.length === 1 && pattern[0] === 0x23;
  const at = pattern.indexOf(star);
  if (at < 0) {
    return { isElement, parts: undefined, field: undefined };
  }
  const arrow = pattern.findIndex(
    (byte, index) => index > at && byte === hyphen && pattern[index + 1] === greater,
  );
  const hasField = arrow > 0 && arrow + 2 < pattern.length;
  return {
    isElement,
    parts: [pattern.subarray(0, at), pattern.subarray(at + 1, hasField ? arrow : undefined)],
    field: hasField ? pattern.subarray(arrow + 2) : undefined,
  };
}

/** What a pattern leads to; undefined for nothing, or for a key of another type. */
export function lookUp(
  { database, work }: CommandContext,
  { isElement, parts, field }: KeyPattern,
  element: Uint8Array,
): Uint8Array | undefined {
  work.read(1, element.length);
  if (isElement || parts === undefined) {
    return isElement ? element : undefined;
  }
  const key = concatBytes([parts[0], element, parts[1]]);
  work.read(0, key.length);
  const type = database.typeOf(key);
  if (field === undefined) {
    return type === "string" ? database.string(key) : undefined;
  }
  return type === "hash" ? database.hash(key).get(field)?.value : undefined;
}

export function parseOptions(args: Args, isReadOnly: boolean): SortOptions {
  const options: SortOptions = {
    by: undefined,
    isSorted: true,
    get: [],
    isDescending: false,
    isText: false,
    offset: 0,
    limit: Number.MAX_SAFE_INTEGER,
    target: undefined,
  };
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (option === "ASC" || option === "DESC") {
      options.isDescending = option === "DESC";
    } else if (option === "ALPHA") {
      options.isText = true;
    } else if (value === undefined) {
      throw new ErrorReply(syntaxError);
    } else if (option === "LIMIT" && at + 2 < args.length) {
      options.offset = Math.max(0, parseCount(value));
      const limit = parseCount(args[at + 2] as Uint8Array);
      options.limit = limit < 0 ? Number.MAX_SAFE_INTEGER : limit;
      at += 2;
    } else if (option === "STORE" && !isReadOnly) {
      options.target = value;
      at++;
    } else if (option === "BY") {
      options.by = parsePattern(value);
      options.isSorted &&= options.by.parts !== undefined;
      at++;
    } else if (option === "GET") {
      options.get.push(parsePattern(value));
      at++;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  return options;
}

/** The indexes [start, end) that LIMIT wants of a list that is not sorted. */
export function listPart(
  size: number,
  offset: number,
  limit: number,
  isReverse: boolean,
): readonly [start: number, end: number] {
  const end = isReverse ? Math.max(0, size - offset) : Math.min(size, offset + limit);
  return [isReverse ? Math.max(0, end - limit) : offset, end];
}

/** The first pattern of BY or GET that may lead to other keys. */
export function patternOf(args: Args): Uint8Array | undefined {
  return args.find(
    (arg, at) => at > 1 && arg.includes(star) && /^(BY|GET)$/.test(optionOf(args[at - 1])),
  );
}
