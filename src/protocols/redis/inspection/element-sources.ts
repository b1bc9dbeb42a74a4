// Reads the elements of each type of collection from a cursor on. A cursor names an element, not an
// index, so that no page skips or repeats elements when others were removed or added before it.

import { concatBytes, emptyBytes, successor, utf8 } from "../../../base/index.ts";
import {
  allScores,
  type Database,
  formatStreamId,
  type HashField,
  nameRange,
  type ScoredMember,
  ScoredMembers,
  type ScoreRange,
  scoreRange,
  SetMembers,
  type StreamEntry,
  type StreamId,
  streamId,
  streamIdMax,
} from "../../../state/keyspace/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import { streamOf } from "../commands/streams/access.ts";
import type { ElementSearch } from "./shapes.ts";

/** As `InspectedElement`, but whole, and valid only during the read. */
export interface Element {
  readonly id: Uint8Array;
  readonly parts: readonly Uint8Array[];
  /** What an edit replaces, unless `id` tells it. */
  readonly value?: Uint8Array;
  readonly index?: number;
  readonly score?: number;
  readonly deadlineMs?: number;
}

export type Start = Pick<ElementSearch, "after" | "from" | "isReverse">;

interface Batch {
  readonly elements: readonly Element[];
  /** Undefined at the end. */
  readonly next: Uint8Array | undefined;
}

export interface ElementSource {
  readonly size: number;
  /** About `limit` elements. A start that makes no sense stands for the beginning. */
  read(start: Start, limit: number): Batch;
  find(id: Uint8Array): Element | undefined;
}

/** `found` has one element more than `limit`, unless it reaches the end. */
function batchOf(found: readonly Element[], limit: number, cursorOf = idOf): Batch {
  const elements = found.slice(0, limit);
  const next = found.length > limit ? cursorOf(elements.at(-1) as Element) : undefined;
  return { elements, next };
}

function idOf({ id }: Element): Uint8Array {
  return id;
}

/** Of a hash or a set, which have the order of their hashes. */
function scanCursorOf(after: Uint8Array): number {
  return Number(latin1(after)) >>> 0;
}

function scanned(elements: readonly Element[], cursor: number): Batch {
  return { elements, next: cursor === 0 ? undefined : utf8(String(cursor)) };
}

/** From the end if it is negative, and the nearest one if it is beyond an end. */
function indexIn(size: number, text: string): number | undefined {
  const index = Number(text);
  return /^-?\d+$/.test(text)
    ? Math.max(0, Math.min(size - 1, index < 0 ? size + index : index))
    : undefined;
}

function hashSource(database: Database, key: Uint8Array): ElementSource {
  const hash = database.hash(key);
  const elementOf = ({ field, value, deadlineMs }: HashField): Element => ({
    id: field,
    parts: [field, value],
    value,
    deadlineMs,
  });
  return {
    size: hash.size,
    read({ after }, limit) {
      const { cursor, fields } = hash.scan(scanCursorOf(after), limit);
      return scanned(fields.map(elementOf), cursor);
    },
    find(id) {
      const field = hash.get(id);
      return field && elementOf(field);
    },
  };
}

function setSource(database: Database, key: Uint8Array): ElementSource {
  const set = new SetMembers(database.collection(key, "set"));
  const elementOf = (id: Uint8Array): Element => ({ id, parts: [id] });
  return {
    size: set.size,
    read({ after }, limit) {
      const { cursor, members } = set.scan(scanCursorOf(after), limit);
      return scanned(members.map(elementOf), cursor);
    },
    find: (id) => (set.has(id) ? elementOf(id) : undefined),
  };
}

function listSource(database: Database, key: Uint8Array): ElementSource {
  const list = database.collection(key, "list");
  const { size } = list;
  const elementOf = (id: Uint8Array, value: Uint8Array, index: number): Element => ({
    id,
    parts: [value],
    value,
    index,
  });
  /** Forwards the first position to read, backwards the one behind it. */
  const edgeOf = ({ after, from, isReverse }: Start): Uint8Array | undefined => {
    if (after.length > 0) {
      return isReverse ? after : successor(after);
    }
    const index = indexIn(size, from);
    return index === undefined ? undefined : list.keyAt(isReverse ? index + 1 : index);
  };
  return {
    size,
    read(start, limit) {
      const edge = edgeOf(start);
      const rows = start.isReverse
        ? list.rows(limit + 1, emptyBytes, edge, true)
        : list.rows(limit + 1, edge);
      const first = list.count(emptyBytes, rows[0]?.key);
      const step = start.isReverse ? -1 : 1;
      return batchOf(
        rows.map((row, at) => elementOf(row.key, row.value, first + step * at)),
        limit,
      );
    },
    find(id) {
      const value = list.get(id);
      return value && elementOf(id, value, list.count(emptyBytes, id));
    },
  };
}

function scoreCursorOf({ id, score }: Element): Uint8Array {
  return concatBytes([utf8(`${score} `), id]);
}

/** The members that are still to be read. */
function remainingScores(set: ScoredMembers, { after, from, isReverse }: Start): ScoreRange {
  const beyond = ({ start, end }: ScoreRange): ScoreRange =>
    isReverse ? { ...allScores, end } : { ...allScores, start };
  if (after.length > 0) {
    const blank = after.indexOf(0x20);
    const bound = { name: after.subarray(blank + 1), isExclusive: true };
    return beyond(nameRange(Number(latin1(after.subarray(0, blank))) || 0, bound, bound));
  }
  const rank = from.startsWith("#") ? indexIn(set.size, from.slice(1)) : undefined;
  if (rank !== undefined) {
    return beyond(set.rankRange(rank, rank + 1));
  }
  const bound = { score: Number.parseFloat(from.replace(/inf$/, "Infinity")), isExclusive: false };
  return Number.isNaN(bound.score) ? allScores : beyond(scoreRange(bound, bound));
}

function sortedSetSource(database: Database, key: Uint8Array): ElementSource {
  const set = new ScoredMembers(database.collection(key, "zset"));
  const elementOf = ({ member, score }: ScoredMember, index: number): Element => ({
    id: member,
    parts: [member],
    index,
    score,
  });
  return {
    size: set.size,
    read(start, limit) {
      const members = set.list(remainingScores(set, start), 0, limit + 1, start.isReverse);
      const first = members[0] === undefined ? 0 : set.rankOf(members[0]);
      const step = start.isReverse ? -1 : 1;
      const elements = members.map((member, at) => elementOf(member, first + step * at));
      return batchOf(elements, limit, scoreCursorOf);
    },
    find(member) {
      const score = set.scoreOf(member);
      return score === undefined
        ? undefined
        : elementOf({ member, score }, set.rankOf({ member, score }));
    },
  };
}

/** An id that lacks its number is the first of its millisecond, or with `isEnd` the last. */
function entryIdOf(text: string, isEnd: boolean): StreamId | undefined {
  const [, timeMs, number = isEnd ? "-1" : "0"] = /^(\d{1,20})(?:-(\d{1,20}))?$/.exec(text) ?? [];
  const half = (digits: string): bigint => BigInt.asUintN(64, BigInt(digits));
  return timeMs === undefined ? undefined : streamId(half(timeMs), half(number));
}

function streamSource(database: Database, key: Uint8Array): ElementSource {
  const { entries } = streamOf(database, key);
  const elementOf = ({ id, fields }: StreamEntry): Element => ({
    id: utf8(formatStreamId(id)),
    parts: fields,
  });
  return {
    size: entries.length,
    read({ after, from, isReverse }, limit) {
      const last = entryIdOf(latin1(after), isReverse);
      const edge = last === undefined ? entryIdOf(from, isReverse) : last + (isReverse ? -1n : 1n);
      const [low, high] = isReverse ? [0n, edge ?? streamIdMax] : [edge ?? 0n, streamIdMax];
      const found = low > high ? [] : entries.list(low, high, limit + 1, isReverse);
      return batchOf(found.map(elementOf), limit);
    },
    find(text) {
      const id = entryIdOf(latin1(text), false);
      const fields = id === undefined ? undefined : entries.fieldsOf(id);
      return fields && elementOf({ id: id as StreamId, fields });
    },
  };
}

const sources = new Map([
  ["hash", hashSource],
  ["set", setSource],
  ["list", listSource],
  ["zset", sortedSetSource],
  ["stream", streamSource],
]);

/** Undefined unless the key is a collection of that type. */
export function elementSourceOf(
  database: Database,
  key: Uint8Array,
  type: string,
): ElementSource | undefined {
  return database.typeAlone(key) === type ? sources.get(type)?.(database, key) : undefined;
}
