// Active expiry and lazy freeing: removes expired keys, and the elements that deleted keys have
// left behind. Each call does a bounded amount of work.

import { AssertionError, readU64 } from "../../../base/index.ts";
import type { CollectionStore } from "../collections/collection.ts";
import type { DataReader, DataWriter } from "../data-store.ts";
import { KeyEntry } from "../key-entry.ts";
import { roundingMs, type KeySpace } from "../key-space.ts";
import {
  abandonedRange,
  deadlineRange,
  droppedRange,
  elementBound,
  emptiedKey,
  emptiedRange,
  fieldDeadlineRange,
  hashOfHead,
  isHead,
  nameOfHead,
  parseAbandoned,
  parseDeadline,
  readU48,
  spaceOfHead,
  spaceRange,
} from "../records.ts";
import { removalClockMs } from "../replica.ts";
import { readClock } from "./clock.ts";
import { type RemovalBudget, removeWithin } from "./removal-budget.ts";
import { metadataSize } from "../strings/string-metadata.ts";
import { Work } from "../work.ts";

type Range = readonly [start: Uint8Array, end: Uint8Array];

const leftoverRanges: readonly Range[] = [droppedRange, abandonedRange, emptiedRange];

export interface ExpiredKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  /** What has expired: the key, fields of a hash, or all that it had left. */
  readonly part: "key" | "fields" | "allFields";
}

/**
 * When the first key or field with a deadline is hidden; undefined when none has one. Those that
 * are hidden and must stay for a replica do not count.
 */
export function nextExpiryMs(reader: DataReader): number | undefined {
  const firstMs = firstExpiryMs(reader, 0);
  if (firstMs === undefined) {
    return undefined;
  }
  const { clockMs } = readClock(reader);
  const isHeld = firstMs <= clockMs && firstMs > removalClockMs(reader, clockMs);
  return isHeld ? firstExpiryMs(reader, clockMs - roundingMs + 1) : firstMs;
}

/** Among the deadlines from `startMs` on. */
function firstExpiryMs(reader: DataReader, startMs: number): number | undefined {
  const deadlines = [deadlineRange, fieldDeadlineRange]
    .map((rangeTo) => reader.keyAt(rangeTo(startMs)[1], rangeTo(Number.MAX_SAFE_INTEGER)[1], 0))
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
    expired: sum(expiredRanges(removalClockMs(reader, clockMs))),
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
  budget: RemovalBudget,
): ExpiredKey[] {
  const keys = removeExpiredKeys(reader, writer, keySpace, limit, budget);
  return [...keys, ...removeExpiredFields(reader, writer, keySpace, limit - keys.length, budget)];
}

function removeExpiredKeys(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  keysMax: number,
  budget: RemovalBudget,
): ExpiredKey[] {
  const expiredMs = keySpace.clockMs - roundingMs;
  const expired: ExpiredKey[] = [];
  const rows = reader.keys(...deadlineRange(expiredMs + 1), keysMax, false, budget.bytesLeft);
  removeWithin(budget, rows, (row) => {
    const { head } = parseDeadline(row);
    // Also where its database was emptied meanwhile, and the key itself is gone.
    writer.delete(row);
    const databaseIndex = keySpace.indexOf(head);
    if (databaseIndex !== undefined) {
      expired.push({ databaseIndex, key: nameOfHead(head), part: "key" });
      keySpace.discard(databaseIndex, hashOfHead(head));
    }
    budget.bytesLeft -= removeKey(reader, writer, head);
  });
  return expired;
}

/** No key of these hashes has expired: those are removed by now. */
function removeExpiredFields(
  reader: DataReader,
  writer: DataWriter,
  keySpace: KeySpace,
  fieldsMax: number,
  budget: RemovalBudget,
): ExpiredKey[] {
  const expired: ExpiredKey[] = [];
  let left = fieldsMax;
  const due = fieldDeadlineRange(keySpace.clockMs - roundingMs + 1);
  const rows = reader.keys(...due, Math.max(0, fieldsMax), false, budget.bytesLeft);
  removeWithin(budget, rows, (row) => {
    const { head } = parseDeadline(row);
    const databaseIndex = keySpace.indexOf(head);
    if (databaseIndex === undefined && !isInTrash(reader, head)) {
      // Its database was emptied.
      writer.delete(row);
    } else if (left > 0 && databaseIndex === undefined) {
      const trashed = keySpace.trashed(spaceOfHead(head));
      left -= Math.max(1, trashed.hash(nameOfHead(head)).sweep(left, budget));
      trashed.flush();
    } else if (left > 0 && databaseIndex !== undefined) {
      const database = keySpace.database(databaseIndex);
      const key = nameOfHead(head);
      const removed = database.hash(key).sweep(left, budget);
      left -= Math.max(1, removed);
      if (removed > 0) {
        expired.push({ databaseIndex, key, part: database.has(key) ? "fields" : "allFields" });
      }
    }
  });
  keySpace.flush();
  return expired;
}

/** For a key that no database has. */
function isInTrash(reader: DataReader, head: Uint8Array): boolean {
  return reader.revisionOf(head) !== 0 && reader.revisionOf(emptiedKey(spaceOfHead(head))) === 0;
}

/** Removes about `recordsMax` records that nothing refers to any more; returns how many. */
export function sweep(
  reader: DataReader,
  writer: DataWriter,
  recordsMax: number,
  budget: RemovalBudget,
): number {
  let swept = 0;
  for (let count = 1; count > 0 && swept < recordsMax; swept += count) {
    count = sweepFirst(reader, writer, recordsMax - swept, budget);
  }
  return swept;
}

/** The same for one collection or database. */
export function sweepFirst(
  reader: DataReader,
  writer: DataWriter,
  recordsMax: number,
  budget: RemovalBudget,
): number {
  if (recordsMax === 0 || budget.bytesLeft <= 0) {
    return 0;
  }
  const leftover = firstLeftover(reader);
  if (leftover === undefined) {
    return 0;
  }
  const { reason, start, end } = leftover;
  const keys = reader.keys(start, end, recordsMax, false, budget.bytesLeft);
  const count = removeWithin(budget, keys, (key) => {
    if (isHead(key)) {
      budget.bytesLeft -= removeKey(reader, writer, key);
    } else {
      writer.delete(key);
    }
  });
  if (count < recordsMax && budget.bytesLeft > 0) {
    writer.delete(reason);
  }
  return count + 1;
}

interface Leftover {
  /** The record that says that the others can go. */
  readonly reason: Uint8Array;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

function firstLeftover(reader: DataReader): Leftover | undefined {
  const dropped = reader.keyAt(...droppedRange, 0);
  if (dropped !== undefined) {
    const id = readU64(dropped, 1);
    return { reason: dropped, start: elementBound(id), end: elementBound(id + 1) };
  }
  const [abandoned] = reader.rows(...abandonedRange, 1, false);
  if (abandoned !== undefined) {
    const { key, value } = abandoned;
    return { reason: key, ...parseAbandoned(key, value) };
  }
  const emptied = reader.keyAt(...emptiedRange, 0);
  if (emptied === undefined) {
    return undefined;
  }
  const [start, end] = spaceRange(readU48(emptied, 1));
  return { reason: emptied, start, end };
}

/** By its record. Returns how many bytes of a string every member has read for that. */
export function removeKey(reader: DataReader, writer: DataWriter, head: Uint8Array): number {
  const entry = new KeyEntry(unboundStore(reader, writer), head, 0);
  const isRead = metadataSize(entry.metadata) > 0 && entry.elementsId === 0;
  const readBytes = isRead ? entry.textBytes : 0;
  entry.remove();
  entry.flush();
  return readBytes;
}

/** For keys that are removed or moved. */
export function unboundStore(reader: DataReader, writer: DataWriter): CollectionStore {
  return { reader, writer, isReadOnly: false, work: new Work(), nextId: noId };
}

function noId(): never {
  throw new AssertionError("what is removed does not grow");
}
