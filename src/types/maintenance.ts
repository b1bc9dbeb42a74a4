// What the leader has done from time to time: keys whose deadline has passed are removed, and so is
// what deleted keys left behind. Each call does a bounded piece.

import { AssertionError, readU64 } from "../base/index.ts";
import type { DataReader, DataWriter } from "./data-store.ts";
import { KeyEntry } from "./key-entry.ts";
import { roundingMs, type KeySpace } from "./key-space.ts";
import {
  abandonedRange,
  deadlineRange,
  droppedRange,
  elementBound,
  emptiedRange,
  fieldDeadlineRange,
  hashEnd,
  headBound,
  nameOfHead,
  parseAbandoned,
  parseDeadline,
  readU48,
  spaceOfHead,
} from "./records.ts";
import { Work } from "./work.ts";

type Range = readonly [start: Uint8Array, end: Uint8Array];

const leftoverRanges: readonly Range[] = [droppedRange, abandonedRange, emptiedRange];

export interface ExpiredKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** What has expired: the key, fields of a hash, or all that it had left. */
  readonly part: "key" | "fields" | "allFields";
}

/** When the first key or field with a deadline is hidden; undefined when none has one. */
export function nextExpiryMs(reader: DataReader): number | undefined {
  const deadlines = [deadlineRange, fieldDeadlineRange]
    .map((rangeTo) => reader.keyAt(...rangeTo(Number.MAX_SAFE_INTEGER), 0))
    .filter((first) => first !== undefined)
    .map((first) => parseDeadline(first).deadlineMs);
  return deadlines.length === 0 ? undefined : Math.min(...deadlines) + roundingMs;
}

/** Whether deleted keys have left something behind. */
export function hasLeftovers(reader: DataReader): boolean {
  return leftoverRanges.some((range) => reader.keyAt(...range, 0) !== undefined);
}

/** The same, or whether keys or fields are hidden that are not removed yet. */
export function isRemovalDue(reader: DataReader, { clockMs }: KeySpace): boolean {
  const isFound = (range: Range): boolean => reader.keyAt(...range, 0) !== undefined;
  return hasLeftovers(reader) || expiredRanges(clockMs).some(isFound);
}

function expiredRanges(clockMs: number): Range[] {
  const endMs = Math.max(0, clockMs - roundingMs + 1);
  return [deadlineRange(endMs), fieldDeadlineRange(endMs)];
}

export interface RemovalBacklog {
  /** Keys, and hashes with fields, that are hidden already. */
  readonly expired: number;
  /** Collections and databases of which something is left behind. */
  readonly leftovers: number;
}

/** What is there to remove, at a cost that does not depend on how much it is. */
export function backlogOf(reader: DataReader, { clockMs }: KeySpace): RemovalBacklog {
  const sum = (ranges: readonly Range[]): number =>
    ranges.reduce((total, range) => total + reader.count(...range), 0);
  return {
    expired: sum(expiredRanges(clockMs)),
    leftovers: sum(leftoverRanges),
  };
}

/**
 * Removes up to `limit` keys and fields that are hidden already. `keySpace` has the same reader and
 * writer.
 */
export function removeExpired(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  limit: number,
): ExpiredKey[] {
  const keys = removeExpiredKeys(reader, writer, keySpace, limit);
  return [...keys, ...removeExpiredFields(reader, writer, keySpace, limit - keys.length)];
}

function removeExpiredKeys(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  keysMax: number,
): ExpiredKey[] {
  const expiredMs = keySpace.clockMs - roundingMs;
  const expired: ExpiredKey[] = [];
  for (const row of reader.keys(...deadlineRange(expiredMs + 1), keysMax, false)) {
    const { head } = parseDeadline(row);
    // Also where its database was emptied meanwhile, and the key itself is gone.
    writer.delete(row, false);
    const databaseIndex = keySpace.indexOf(spaceOfHead(head));
    if (databaseIndex !== undefined) {
      expired.push({ databaseIndex, key: nameOfHead(head), part: "key" });
    }
    removeKey(reader, writer, head);
  }
  return expired;
}

/** No key of these hashes has expired: those are removed by now. */
function removeExpiredFields(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  fieldsMax: number,
): ExpiredKey[] {
  const expired: ExpiredKey[] = [];
  let left = fieldsMax;
  const due = fieldDeadlineRange(keySpace.clockMs - roundingMs + 1);
  for (const row of reader.keys(...due, Math.max(0, fieldsMax), false)) {
    const { head } = parseDeadline(row);
    const databaseIndex = keySpace.indexOf(spaceOfHead(head));
    if (databaseIndex === undefined) {
      // Its database was emptied.
      writer.delete(row, false);
    } else if (left > 0) {
      const database = keySpace.database(databaseIndex);
      const key = nameOfHead(head);
      const removed = database.hash(key).sweep(left);
      left -= Math.max(1, removed);
      if (removed > 0) {
        expired.push({ databaseIndex, key, part: database.has(key) ? "fields" : "allFields" });
      }
    }
  }
  keySpace.flush();
  return expired;
}

/** Removes about `recordsMax` records that nothing refers to any more; returns how many. */
export function sweep(reader: DataReader, writer: DataWriter, recordsMax: number): number {
  let swept = 0;
  for (let count = 1; count > 0 && swept < recordsMax; swept += count) {
    count = sweepFirst(reader, writer, recordsMax - swept);
  }
  return swept;
}

/** The same for one collection or database. */
export function sweepFirst(reader: DataReader, writer: DataWriter, recordsMax: number): number {
  if (recordsMax === 0) {
    return 0;
  }
  const dropped = reader.keyAt(...droppedRange, 0);
  if (dropped !== undefined) {
    const id = readU64(dropped, 1);
    const range = { start: elementBound(id), end: elementBound(id + 1) };
    return sweepElements(reader, writer, dropped, range, recordsMax);
  }
  const [abandoned] = reader.rows(...abandonedRange, 1, false);
  if (abandoned !== undefined) {
    const { key, value } = abandoned;
    return sweepElements(reader, writer, key, parseAbandoned(key, value), recordsMax);
  }
  const emptied = reader.keyAt(...emptiedRange, 0);
  if (emptied === undefined) {
    return 0;
  }
  const space = readU48(emptied, 1);
  const end = headBound(space, hashEnd);
  const heads = reader.keys(headBound(space, 0), end, recordsMax, false);
  heads.forEach((head) => removeKey(reader, writer, head));
  if (heads.length < recordsMax) {
    writer.delete(emptied, false);
  }
  return heads.length + 1;
}

/** `reason` is the record that says that they can go. */
function sweepElements(
  reader: DataReader,
  writer: DataWriter,
  reason: Uint8Array,
  { start, end }: { readonly start: Uint8Array; readonly end: Uint8Array },
  recordsMax: number,
): number {
  const elements = reader.keys(start, end, recordsMax, false);
  elements.forEach((key) => writer.delete(key, false));
  if (elements.length < recordsMax) {
    writer.delete(reason, false);
  }
  return elements.length + 1;
}

/** By its record. */
export function removeKey(reader: DataReader, writer: DataWriter, head: Uint8Array): void {
  const store = { reader, writer, isReadOnly: false, work: new Work(), nextId: noId };
  const entry = new KeyEntry(store, head, 0);
  entry.remove();
  entry.flush();
}

function noId(): never {
  throw new AssertionError("what is removed does not grow");
}
