// Commands that look for elements of a list by value: LPOS, LREM, LINSERT.

import { equalBytes } from "../../base/index.ts";
import { compareParts, ListElements, type TakePart, type Visit } from "../../types/index.ts";
import { ErrorReply, type Reply } from "../reply.ts";
import { optionOf, parseCount, syntaxError } from "./arguments.ts";
import type { Command, CommandContext } from "./command.ts";
import { type LongRead, visitUntil } from "./long-reads.ts";

type Args = readonly Uint8Array[];

const rankIsZero =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
  "or use negative to start from the end of the list";

/** Elements that are read together: few at first, since the search may end soon. */
const visitedMin = 8;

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
      options.rank = parseCount(value);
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

/** Is shown the elements in the order in which LPOS looks at them. */
class Search {
  readonly isReverse: boolean;
  readonly size: number;
  comparisons = 0;
  isOver = false;
  readonly #wanted: Uint8Array;
  readonly #options: SearchOptions;
  readonly #indexes: number[] = [];
  #skipped: number;

  constructor(wanted: Uint8Array, options: SearchOptions, size: number) {
    this.isReverse = options.rank < 0;
    this.size = size;
    this.#wanted = wanted;
    this.#options = options;
    this.#skipped = Math.abs(options.rank) - 1;
  }

  /** How many elements it may still look at. */
  get leftCount(): number {
    return Math.min(this.size, this.#options.comparisonsMax || this.size) - this.comparisons;
  }

  get reply(): Reply {
    return this.#options.count === undefined ? (this.#indexes[0] ?? null) : this.#indexes;
  }

  readonly see: TakePart = (bytes, start, end) => {
    if (this.isOver) {
      return;
    }
    const { count = 1, comparisonsMax } = this.#options;
    const wanted = this.#wanted;
    const at = this.comparisons++;
    const isEqual =
      end - start === wanted.length &&
      compareParts(bytes, start, end, wanted, 0, end - start) === 0;
    if (isEqual && this.#skipped-- <= 0) {
      this.isOver = this.#indexes.push(this.isReverse ? this.size - 1 - at : at) === count;
    }
    this.isOver ||= this.comparisons === comparisonsMax;
  };
}

function lpos({ database, deferring }: CommandContext, args: Args): Reply {
  const [key, wanted, ...rest] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const options = parseSearchOptions(rest);
  const list = new ListElements(database.collection(key, "list"));
  const search = new Search(wanted, options, list.size);
  if (deferring !== undefined && list.isVisitable) {
    return searchAtOnce(search, list, deferring.elementsAtOnceMax)
      ? search.reply
      : deferring.defer(restOf(search, list));
  }
  for (const { value } of list.rows(search.isReverse)) {
    search.see(value, 0, value.length);
    if (search.isOver) {
      break;
    }
  }
  return search.reply;
}

/** False if it has looked at `comparisonsMax` elements, and must go on. */
function searchAtOnce(search: Search, list: ListElements, comparisonsMax: number): boolean {
  const end = Math.min(search.leftCount, comparisonsMax);
  // A trial run is shown fewer than it asks for, where they are not in memory.
  for (let index = 0; index < end && index === search.comparisons && !search.isOver; ) {
    const count = Math.min(visitedMin + (index >> 1), end - index);
    list.visitOf(index, count, search.see, search.isReverse).run();
    index += count;
  }
  return search.isOver || search.comparisons < comparisonsMax;
}

/** A visit reads far ahead, so each is only as long as all that was searched before it. */
function restOf(search: Search, list: ListElements): LongRead {
  const { comparisons, leftCount, isReverse, see } = search;
  const end = comparisons + leftCount;
  const visits: Visit[] = [];
  for (let index = comparisons; index < end; index *= 2) {
    visits.push(list.visitOf(index, Math.min(index, end - index), see, isReverse));
  }
  return {
    elementCount: leftCount,
    *steps(moment) {
      for (const visit of visits) {
        if (yield* visitUntil(moment, visit, () => search.isOver)) {
          break;
        }
      }
      return search.reply;
    },
  };
}

function lrem({ database, notify }: CommandContext, args: Args): Reply {
  const [key, limit, wanted] = args as [Uint8Array, Uint8Array, Uint8Array];
  const count = parseCount(limit);
  const list = new ListElements(database.collection(key, "list"));
  let removed = 0;
  for (const { key: position, value } of list.rows(count < 0)) {
    if (equalBytes(value, wanted)) {
      list.delete(position);
      if (++removed === Math.abs(count)) {
        break;
      }
    }
  }
  if (removed > 0) {
    notify("l", "lrem", key);
    if (list.isEmpty) {
      notify("g", "del", key);
    }
  }
  return removed;
}

function linsert({ database, notify }: CommandContext, args: Args): Reply {
  const [key, where, pivot, inserted] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const side = optionOf(where);
  if (side !== "BEFORE" && side !== "AFTER") {
    throw new ErrorReply(syntaxError);
  }
  const list = new ListElements(database.collection(key, "list"));
  if (list.isEmpty) {
    return 0;
  }
  for (const { key: position, value } of list.rows(false)) {
    if (equalBytes(value, pivot)) {
      list.insert(inserted, position, side === "BEFORE");
      notify("l", "linsert", key);
      return list.size;
    }
  }
  return -1;
}

const one = [1, 1, 1] as const;
const group = "list";

export const listSearchCommands: readonly Command[] = [
  { name: "lpos", arity: -3, group, flags: ["readonly"], keys: one, execute: lpos },
  { name: "lrem", arity: 4, group, flags: ["write"], keys: one, execute: lrem },
  { name: "linsert", arity: 5, group, flags: ["write", "denyoom"], keys: one, execute: linsert },
];
