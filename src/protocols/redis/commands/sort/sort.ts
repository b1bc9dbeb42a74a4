// SORT and SORT_RO: sort a list, set or sorted set by its elements or by the values of other keys.

import { emptyBytes } from "../../../../base/index.ts";
import {
  allScores,
  ListElements,
  packedElementsMax,
  SetMembers,
  WrongTypeError,
} from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, targetOf } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { keyAt, unknownKeys } from "../key-specs.ts";
import { inListedOrder } from "../sets/integer-sets.ts";
import { scoredMembers } from "../sorted-sets/access.ts";
import { listPart, lookUp, parseOptions, patternOf, type SortOptions } from "./options.ts";
import { SortRows } from "./rows.ts";

/** Up to `limit` elements behind `offset` others, as they are stored. */
function elementsOf(
  context: CommandContext,
  key: Uint8Array,
  offset: number,
  limit: number,
  isReverse: boolean,
): Uint8Array[] {
  const { database } = context;
  const type = database.typeOf(key);
  if (type === "list") {
    const list = new ListElements(database.collection(key, type));
    const [start, end] = listPart(list.size, offset, limit, isReverse);
    const elements = start < end ? list.slice(start, end - start) : [];
    return isReverse ? elements.reverse() : elements;
  }
  if (type === "zset") {
    const members = scoredMembers(database, key).list(allScores, offset, limit, isReverse);
    return members.map(({ member }) => member);
  }
  if (type === "set") {
    const members = new SetMembers(database.collection(key, type)).all();
    return inListedOrder(context, members).slice(offset, offset + limit);
  }
  if (type !== undefined) {
    throw new WrongTypeError();
  }
  return [];
}

/** The part that LIMIT wants. */
function sorted(context: CommandContext, key: Uint8Array, options: SortOptions): Uint8Array[] {
  const { by } = options;
  const rows = new SortRows(options);
  for (const element of elementsOf(context, key, 0, Number.MAX_SAFE_INTEGER, false)) {
    rows.add(element, by === undefined ? element : lookUp(context, by, element));
  }
  return rows.order().map((index) => rows.elements.at(index));
}

function expectStore({ database }: CommandContext, key: Uint8Array, options: SortOptions): void {
  const type = database.typeOf(key);
  if (type !== "list" && type !== "set" && type !== "zset") {
    return;
  }
  const source = database.collection(key, type);
  if (source.isWorthCounting(options.limit)) {
    const { size } = type === "zset" ? scoredMembers(database, key) : source;
    const count = Math.max(0, Math.min(options.limit, size - options.offset));
    const written = count * Math.max(1, options.get.length);
    source.expect(options.isSorted ? size : count, written > packedElementsMax ? written : 0);
  }
}

function store(
  { database, notify }: CommandContext,
  target: Uint8Array,
  values: readonly Uint8Array[],
): number {
  const wasThere = database.delete(target);
  const collection = database.collection(target, "list");
  collection.expect(0, values.length);
  new ListElements(collection).push(values, false);
  if (values.length > 0) {
    notify("l", "sortstore", target);
  } else if (wasThere) {
    notify("g", "del", target);
  }
  return values.length;
}

function optionsOf(
  context: CommandContext,
  [key, ...args]: Args,
  isReadOnly: boolean,
): SortOptions {
  const options = parseOptions(args, isReadOnly);
  const isOrdered = options.target !== undefined || context.isInScript;
  if (!options.isSorted && isOrdered && isSet(context, key as Uint8Array)) {
    // What is stored of a set, or given to a script, has an order in any case.
    options.isSorted = true;
    options.isText = true;
    options.by = undefined;
  }
  return options;
}

function list(
  context: CommandContext,
  key: Uint8Array,
  options: SortOptions,
): (Uint8Array | null)[] {
  const { offset, limit, get } = options;
  const elements = options.isSorted
    ? sorted(context, key, options)
    : elementsOf(context, key, offset, limit, options.isDescending);
  context.work.hold(elements.length * get.length);
  return get.length === 0
    ? elements
    : elements.flatMap((element) =>
        get.map((pattern) => lookUp(context, pattern, element) ?? null),
      );
}

function sort(isReadOnly: boolean) {
  return (context: CommandContext, args: Args): Reply => {
    const key = args[0] as Uint8Array;
    const options = optionsOf(context, args, isReadOnly);
    if (options.target === undefined) {
      return list(context, key, options);
    }
    // An element that is no number has an error of its own.
    const mayFail = options.isSorted && !options.isText;
    if (!mayFail) {
      expectStore(context, key, options);
    }
    const values = list(context, key, options).map((value) => value ?? emptyBytes);
    return store(context, options.target, values);
  };
}

function isSet({ database }: CommandContext, key: Uint8Array): boolean {
  return database.typeOf(key) === "set";
}

/** Where STORE puts the results. */
function sortTarget(args: Args): Uint8Array | undefined {
  return targetOf(args, 1, { BY: 1, GET: 1, LIMIT: 2 });
}

export const sortCommands: readonly Command[] = defineCommands("generic", [
  {
    name: "sort",
    arity: -2,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "RO access"), unknownKeys("RO access"), unknownKeys("OW update")],
    categories: ["list", "set", "sortedset", "dangerous"],
    findKeys: (args) => [args[0], sortTarget(args)].filter((key) => key !== undefined),
    writes: (args) => sortTarget(args) !== undefined,
    keyPattern: patternOf,
    execute: sort(false),
  },
  {
    name: "sort_ro",
    arity: -2,
    flags: ["readonly"],
    keys: [keyAt(1, "RO access"), unknownKeys("RO access")],
    categories: ["list", "set", "sortedset", "dangerous"],
    keyPattern: patternOf,
    execute: sort(true),
  },
]);
