// Read-only SORT of a large collection, in chunks (../long-reads.ts).

import {
  allScores,
  ByteRun,
  ListElements,
  SetMembers,
  type TakePart,
  type Visit,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext, ReadSnapshot } from "../command.ts";
import { forEachInChunks, lookUpInChunks, visitUntil } from "../long-reads.ts";
import { scoredMembers } from "../sorted-sets/access.ts";
import { type KeyPattern, listPart, lookUp, type SortOptions } from "./options.ts";
import { SortRows } from "./rows.ts";

const all = Number.MAX_SAFE_INTEGER;

/** Undefined for a collection that is small enough to sort at once. */
export function sortInChunks(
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
    *chunks(snapshot) {
      if (options.isSorted) {
        const rows = new SortRows(options);
        yield* visitUntil(snapshot, visit, () => weigh(snapshot, elements, rows, options.by));
        return yield* replyOf(snapshot, rows.elements, yield* rows.order(), options.get);
      }
      yield* visit.inSteps(snapshot.pinned);
      const stored = new Uint32Array(elements.count).map((_, index) => index);
      const part = type === "set" ? stored.subarray(options.offset) : stored;
      const order = type === "list" && options.isDescending ? part.reverse() : part;
      return yield* replyOf(snapshot, elements, order, options.get);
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

/** Looks up the weights of a chunk of elements, and moves them into `rows`. */
function* weigh(
  snapshot: ReadSnapshot,
  shown: ByteRun,
  rows: SortRows,
  by: KeyPattern | undefined,
): ReadSteps<false> {
  if (by === undefined) {
    yield* forEachInChunks(shown.count, (index) => {
      const element = shown.at(index);
      rows.add(element, element);
    });
  } else {
    yield* lookUpInChunks(
      snapshot,
      shown.count,
      (context, index) => lookUp(context, by, shown.at(index)),
      (weight, index) => rows.add(shown.at(index), weight),
    );
  }
  shown.truncate(0);
  return false;
}

function* replyOf(
  snapshot: ReadSnapshot,
  elements: ByteRun,
  order: Uint32Array,
  patterns: readonly KeyPattern[],
): ReadSteps<Reply> {
  const { length } = patterns;
  if (length === 0) {
    const strings = new BulkStrings("array");
    yield* forEachInChunks(order.length, (at) => elements.show(order[at] as number, strings.add));
    return strings;
  }
  const values: Reply[] = [];
  yield* lookUpInChunks(
    snapshot,
    order.length * length,
    (context, at) => {
      const element = elements.at(order[Math.floor(at / length)] as number);
      return lookUp(context, patterns[at % length] as KeyPattern, element);
    },
    (value) => values.push(value ?? null),
  );
  return values;
}
