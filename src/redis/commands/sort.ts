// SORT: the elements of a list, a set or a sorted set in the order of numbers or texts, which may
// stand in other keys.

import { compareBytes, concatBytes, emptyBytes } from "../../base/index.ts";
import {
  allScores,
  ListElements,
  SetMembers,
  type TakePart,
  WrongTypeError,
} from "../../types/index.ts";
import { ErrorReply, type Reply } from "../reply.ts";
import { floatOf, optionOf, parseCount, syntaxError, targetOf } from "./arguments.ts";
import type { Command, CommandContext } from "./command.ts";
import { FirstRows } from "./first-rows.ts";
import { scoredMembers } from "./sorted-sets-access.ts";

type Args = readonly Uint8Array[];
type Text = Uint8Array | undefined;

const notNumbers = "ERR One or more scores can't be converted into double";
const [star, hyphen, greater, space] = [0x2a, 0x2d, 0x3e, 0x20];

interface SortOptions {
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
interface KeyPattern {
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
function lookUp(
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

function parseOptions(args: Args, isReadOnly: boolean): SortOptions {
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

/** Up to `limit` elements behind `offset` others, as they are stored. */
function elementsOf(
  { database }: CommandContext,
  key: Uint8Array,
  offset: number,
  limit: number,
  isReverse: boolean,
): Uint8Array[] {
  const type = database.typeOf(key);
  if (type === "list") {
    const list = new ListElements(database.collection(key, type));
    const end = isReverse ? Math.max(0, list.size - offset) : Math.min(list.size, offset + limit);
    const start = isReverse ? Math.max(0, end - limit) : offset;
    const elements = start < end ? list.slice(start, end - start) : [];
    return isReverse ? elements.reverse() : elements;
  }
  if (type === "zset") {
    const members = scoredMembers(database, key).list(allScores, offset, limit, isReverse);
    return members.map(({ member }) => member);
  }
  if (type === "set") {
    return new SetMembers(database.collection(key, type)).all().slice(offset, offset + limit);
  }
  if (type !== undefined) {
    throw new WrongTypeError();
  }
  return [];
}

/** `isAlone` says that nothing else is read between the elements. */
function forEachElement(
  context: CommandContext,
  key: Uint8Array,
  isAlone: boolean,
  add: (element: Uint8Array) => void,
): void {
  const { database } = context;
  const type = database.typeOf(key);
  const all = Number.MAX_SAFE_INTEGER;
  const take: TakePart = (bytes, start, end) => add(bytes.slice(start, end));
  if (isAlone && type === "list") {
    const list = new ListElements(database.collection(key, type));
    if (list.isVisitable) {
      list.visitOf(0, all, take).run();
      return;
    }
  }
  if (isAlone && type === "zset") {
    const members = scoredMembers(database, key);
    if (members.isVisitable) {
      members.visitOf(allScores, 0, all, false, take).run();
      return;
    }
  }
  elementsOf(context, key, 0, all, false).forEach(add);
}

/** As C reads it: nothing is 0, and blanks may stand in front. */
function numberOf(text: Uint8Array = emptyBytes): number {
  let start = 0;
  while (text[start] === space) {
    start++;
  }
  const value = start === text.length ? 0 : floatOf(start === 0 ? text : text.subarray(start));
  if (value === undefined) {
    throw new ErrorReply(notNumbers);
  }
  return value;
}

interface Weighed<Weight> {
  readonly element: Uint8Array;
  readonly weight: Weight;
}

/** What has no weight comes first. */
function byText({ weight: a }: Weighed<Text>, { weight: b }: Weighed<Text>): number {
  return a === undefined || b === undefined
    ? Number(a !== undefined) - Number(b !== undefined)
    : compareBytes(a, b);
}

function byNumber(a: Weighed<number>, b: Weighed<number>): number {
  return a.weight === b.weight ? compareBytes(a.element, b.element) : a.weight < b.weight ? -1 : 1;
}

/** The part that LIMIT wants. */
function sorted(context: CommandContext, key: Uint8Array, options: SortOptions): Uint8Array[] {
  const { by, isText, isDescending, offset, limit } = options;
  const weightOf = (element: Uint8Array): Text =>
    by === undefined ? element : lookUp(context, by, element);
  const pick = <Weight>(
    weigh: (element: Uint8Array) => Weight,
    order: (a: Weighed<Weight>, b: Weighed<Weight>) => number,
  ): Uint8Array[] => {
    const ordered = isDescending ? (a: Weighed<Weight>, b: Weighed<Weight>) => -order(a, b) : order;
    const rows = new FirstRows(offset + limit, ordered);
    forEachElement(context, key, by === undefined, (element) =>
      rows.add({ element, weight: weigh(element) }),
    );
    return rows
      .list()
      .slice(offset)
      .map(({ element }) => element);
  };
  return isText ? pick(weightOf, byText) : pick((element) => numberOf(weightOf(element)), byNumber);
}

function store(
  { database, notify }: CommandContext,
  target: Uint8Array,
  values: readonly Uint8Array[],
): number {
  const wasThere = database.delete(target);
  new ListElements(database.collection(target, "list")).push(values, false);
  if (values.length > 0) {
    notify("l", "sortstore", target);
  } else if (wasThere) {
    notify("g", "del", target);
  }
  return values.length;
}

function sort(isReadOnly: boolean) {
  return (context: CommandContext, [key, ...args]: Args): Reply => {
    const options = parseOptions(args, isReadOnly);
    const { offset, limit, target, get } = options;
    const isOrdered = target !== undefined || context.isInScript;
    if (!options.isSorted && isOrdered && isSet(context, key as Uint8Array)) {
      // What is stored of a set, or given to a script, has an order in any case.
      options.isSorted = true;
      options.isText = true;
      options.by = undefined;
    }
    const elements = options.isSorted
      ? sorted(context, key as Uint8Array, options)
      : elementsOf(context, key as Uint8Array, offset, limit, options.isDescending);
    const results =
      get.length === 0
        ? elements
        : elements.flatMap((element) =>
            get.map((pattern) => lookUp(context, pattern, element) ?? null),
          );
    return target === undefined
      ? results
      : store(
          context,
          target,
          results.map((value) => value ?? emptyBytes),
        );
  };
}

function isSet({ database }: CommandContext, key: Uint8Array): boolean {
  return database.typeOf(key) === "set";
}

/** Where STORE puts the results. */
function sortTarget(args: Args): Uint8Array | undefined {
  return targetOf(args, 1, { BY: 1, GET: 1, LIMIT: 2 });
}

/** Whether BY or GET may lead to other keys. */
function hasPattern(args: Args): boolean {
  return args.some(
    (arg, at) => at > 1 && arg.includes(star) && /^(BY|GET)$/.test(optionOf(args[at - 1])),
  );
}

export const sortCommands: readonly Command[] = [
  {
    name: "sort",
    arity: -2,
    group: "generic",
    flags: ["write", "denyoom", "movablekeys"],
    keys: [1, 1, 1],
    keysOf: (args) => [args[0], sortTarget(args)].filter((key) => key !== undefined),
    writes: (args) => sortTarget(args) !== undefined,
    readsOthers: hasPattern,
    execute: sort(false),
  },
  {
    name: "sort_ro",
    arity: -2,
    group: "generic",
    flags: ["readonly", "movablekeys"],
    keys: [1, 1, 1],
    readsOthers: hasPattern,
    execute: sort(true),
  },
];
