// LPOS, LREM and LINSERT: list commands that search by value.

import {
  type Database,
  type ElementSearch,
  ListElements,
  type Matches,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  optionOf,
  parseCount,
  parseSignedCount,
  syntaxError,
} from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands, type Reading } from "../command.ts";
import { pagesOf, replyOf } from "../long-reads.ts";

const rankIsZero =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
  "or use negative to start from the end of the list";

const all = Number.MAX_SAFE_INTEGER;

interface SearchOptions {
  rank: number;
  /** Undefined for one answer, which is no array. 0 for all. */
  count: number | undefined;
  /** 0 for no bound. */
  comparisonsMax: number;
}

function parseSearchOptions(args: Args): SearchOptions {
  const options: SearchOptions = { rank: 1, count: undefined, comparisonsMax: 0 };
  for (let at = 0; at < args.length; at += 2) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (value === undefined || !["RANK", "COUNT", "MAXLEN"].includes(option)) {
      throw new ErrorReply(syntaxError);
    }
    if (option === "RANK") {
      options.rank = parseSignedCount(value);
      if (options.rank === 0) {
        throw new ErrorReply(rankIsZero);
      }
      continue;
    }
    const fault = `ERR ${option} can't be negative`;
    const count = parseCount(value, fault);
    if (count < 0) {
      throw new ErrorReply(fault);
    }
    options[option === "COUNT" ? "count" : "comparisonsMax"] = count;
  }
  return options;
}

/** What LPOS has found so far. */
class Search {
  /** Where the next page begins. */
  pausedAt: Uint8Array | undefined;
  readonly #value: Uint8Array;
  readonly #options: SearchOptions;
  readonly #size: number;
  readonly #indexes: number[] = [];
  #comparisons = 0;
  #matches = 0;

  constructor(value: Uint8Array, options: SearchOptions, size: number) {
    this.#value = value;
    this.#options = options;
    this.#size = size;
  }

  /** How many elements it may still look at. */
  get leftCount(): number {
    return Math.min(this.#size, this.#options.comparisonsMax || this.#size) - this.#comparisons;
  }

  get reply(): Reply {
    return this.#options.count === undefined ? (this.#indexes[0] ?? null) : this.#indexes;
  }

  rest(stepRows: number | undefined): ElementSearch {
    const { rank, count = 1, comparisonsMax } = this.#options;
    return {
      value: this.#value,
      isReverse: rank < 0,
      limit: (comparisonsMax || all) - this.#comparisons,
      matchesMax: count === 0 ? all : Math.abs(rank) - 1 + count - this.#matches,
      wantsKeys: false,
      stepRows,
    };
  }

  /** Returns whether it must go on. */
  add({ ranks, rowCount, pausedAt }: Matches): boolean {
    const { rank } = this.#options;
    for (const found of ranks) {
      const at = this.#comparisons + found;
      if (++this.#matches >= Math.abs(rank)) {
        this.#indexes.push(rank < 0 ? this.#size - 1 - at : at);
      }
    }
    this.#comparisons += rowCount;
    this.pausedAt = pausedAt;
    return pausedAt !== undefined;
  }
}

function* lpos({ database, deferring }: CommandContext, args: Args): Reading {
  const [key, wanted, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const options = parseSearchOptions(rest);
  const listIn = (source: Database) => new ListElements(source.collection(key, "list"));
  const search = new Search(wanted, options, listIn(database).size);
  const searchOn = (source: Database): Matches =>
    listIn(source).search(search.rest(deferring?.elementsAtOnceMax), search.pausedAt);
  // Most end with the first page.
  if (search.add(searchOn(database))) {
    yield pagesOf(
      () => search.leftCount,
      searchOn,
      (found) => search.add(found),
    );
  }
  return search.reply;
}

function lrem(context: CommandContext, args: Args): Reply {
  const [key, limit, wanted] = args as [Uint8Array, Uint8Array, Uint8Array];
  const count = parseSignedCount(limit);
  const list = new ListElements(context.database.collection(key, "list"));
  return removeElements(
    context,
    key,
    list,
    list.positionsOf(wanted, Math.abs(count) || all, count < 0),
  );
}

export function removeElements(
  { database, notify }: CommandContext,
  key: Uint8Array,
  list: ListElements,
  positions: readonly Uint8Array[],
): number {
  list.delete(positions);
  database.discardIfEmpty(key, list);
  const removed = positions.length;
  if (removed > 0) {
    notify("l", "lrem", key);
    if (list.isEmpty) {
      notify("g", "del", key);
    }
  }
  return removed;
}

/** `find` gives the position of the pivot. */
export function insertElement(
  { database, notify }: CommandContext,
  args: Args,
  find: (list: ListElements, pivot: Uint8Array) => Uint8Array | undefined,
): number {
  const [key, where, pivot, inserted] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const side = optionOf(where);
  if (side !== "BEFORE" && side !== "AFTER") {
    throw new ErrorReply(syntaxError);
  }
  const list = new ListElements(database.collection(key, "list"));
  if (list.isEmpty) {
    return 0;
  }
  const position = find(list, pivot);
  if (position === undefined) {
    return -1;
  }
  list.insert(inserted, position, side === "BEFORE");
  notify("l", "linsert", key);
  return list.size;
}

function linsert(context: CommandContext, args: Args): Reply {
  return insertElement(context, args, (list, pivot) => list.positionsOf(pivot, 1, false)[0]);
}

export const listSearchCommands: readonly Command[] = defineCommands("list", [
  {
    name: "lpos",
    arity: -3,
    flags: ["readonly"],
    execute: (context, args) => replyOf(context, lpos(context, args)),
  },
  {
    name: "lrem",
    arity: 4,
    flags: ["write"],
    keys: "RW delete",
    execute: lrem,
  },
  {
    name: "linsert",
    arity: 5,
    flags: ["write", "denyoom"],
    keys: "RW insert",
    execute: linsert,
  },
]);
