// SORT of very many elements for who only reads, in steps (commands/long-reads.ts).

import {
  allScores,
  ByteRun,
  ListElements,
  SetMembers,
  type TakePart,
  type Visit,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/mvcc/contract.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext, Moment } from "../command.ts";
import { forEachInSteps, lookUpInSteps, visitUntil } from "../long-reads.ts";
import { scoredMembers } from "../sorted-sets/access.ts";
import { type KeyPattern, listPart, lookUp, type SortOptions } from "./sort-options.ts";
import { SortRows } from "./sort-rows.ts";

const all = Number.MAX_SAFE_INTEGER;

/** Undefined for what is done in one step. */
export function sortLong(
  context: CommandContext,
  key: Uint8Array,
  options: SortOptions,
): Reply | undefined {
  const { database, deferring, work } = context;
  const type = deferring === undefined ? undefined : database.typeOf(key);
  const isSortable = type === "list" || type === "set" || type === "zset";
  if (deferring === undefined || !isSortable || !database.collection(key, type).isVisitable) {
    return undefined;
  }
  const elements = new ByteRun();
  const visit = visitOf(context, key, type, options, (bytes, start, end) => {
    work.keep(0, end - start);
    elements.add(bytes, start, end);
  });
  const { elementCount } = visit;
  if (elementCount <= deferring.elementsAtOnceMax) {
    return undefined;
  }
  return deferring.defer({
    elementCount,
    *steps(moment) {
      if (options.isSorted) {
        const rows = new SortRows(options);
        yield* visitUntil(moment, visit, () => weigh(moment, elements, rows, options.by));
        return yield* replyOf(moment, rows.elements, yield* rows.order(), options.get);
      }
      yield* visit.inSteps(moment.pinned);
      const stored = new Uint32Array(elements.count).map((_, index) => index);
      const part = type === "set" ? stored.subarray(options.offset) : stored;
      const order = type === "list" && options.isDescending ? part.reverse() : part;
      return yield* replyOf(moment, elements, order, options.get);
    },
  });
}

/** Of all elements, or of the part that is wanted: of a list forwards, of a set from its start. */
function visitOf(
  { database }: CommandContext,
  key: Uint8Array,
  type: "list" | "set" | "zset",
  options: SortOptions,
  take: TakePart,
): Visit {
  const part = options.isSorted ? { offset: 0, limit: all, isDescending: false } : options;
  if (type === "zset") {
    const members = scoredMembers(database, key);
    return members.visitOf(allScores, part.offset, part.limit, part.isDescending, take);
  }
  if (type === "set") {
    return new SetMembers(database.collection(key, type)).visitOf(take, part.offset + part.limit);
  }
  const list = new ListElements(database.collection(key, type));
  const [start, end] = listPart(list.size, part.offset, part.limit, part.isDescending);
  return list.visitOf(start, Math.max(0, end - start), take);
}

/** Moves the elements that a step has shown into `rows`. */
function* weigh(
  moment: Moment,
  shown: ByteRun,
  rows: SortRows,
  by: KeyPattern | undefined,
): ReadSteps<false> {
  if (by === undefined) {
    yield* forEachInSteps(shown.count, (index) => {
      const element = shown.at(index);
      rows.add(element, element);
    });
  } else {
    yield* lookUpInSteps(
      moment,
      shown.count,
      (context, index) => lookUp(context, by, shown.at(index)),
      (weight, index) => rows.add(shown.at(index), weight),
    );
  }
  shown.truncate(0);
  return false;
}

function* replyOf(
  moment: Moment,
  elements: ByteRun,
  order: Uint32Array,
  patterns: readonly KeyPattern[],
): ReadSteps<Reply> {
  const { length } = patterns;
  if (length === 0) {
    const strings = new BulkStrings("array");
    yield* forEachInSteps(order.length, (at) => elements.show(order[at] as number, strings.add));
    return strings;
  }
  const values: Reply[] = [];
  yield* lookUpInSteps(
    moment,
    order.length * length,
    (context, at) => {
      const element = elements.at(order[Math.floor(at / length)] as number);
      return lookUp(context, patterns[at % length] as KeyPattern, element);
    },
    (value) => values.push(value ?? null),
  );
  return values;
}
