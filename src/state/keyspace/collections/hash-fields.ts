// The fields of a hash. A field may have a deadline of its own: it is hidden when that has passed,
// and removed by the next write or by the sweep (expiry/maintenance.ts).
//
//   f number(4) field              order and flag (varint), deadline(8) if flagged, value
//   d deadline(8) number(4) field  nothing: the fields with a deadline, in the order of deadlines
//
// The first part is that of hash-order.ts. The order says which field came first; a hash of
// few fields answers them in that order, as Redis does.

import {
  concatBytes,
  copyOfPart,
  emptyBytes,
  newBytes,
  partOf,
  putBytes,
  readU64,
  readVarint,
  varintLength,
  writeU64,
  writeVarint,
} from "../../../base/index.ts";
import type { RowVisitor } from "../../records/contract.ts";
import type { Collection } from "./collection.ts";
import { type RemovalBudget, removeWithin } from "../expiry/removal-budget.ts";
import type { TakePart } from "../data-store.ts";
import { nameAt, nameOfRow, scanByHash, hashedKey, hashedName } from "./hash-order.ts";
import type { Visit } from "./visit.ts";

const deadlineTag = 0x64;
const fieldTag = 0x66;
const fieldStart = Uint8Array.of(fieldTag);
const fieldEnd = Uint8Array.of(fieldTag + 1);
const allFields = { start: fieldStart, end: fieldEnd };
/** A hash with at most so many fields lists them in insertion order. */
const orderedMax = 512;
/** The sample by which the size of values is estimated. */
const sampledFields = 16;
/** Expired fields that one write removes. */
const removedMax = 1000;

export interface HashField {
  readonly field: Uint8Array;
  readonly value: Uint8Array;
  /** By the clock of the state; 0 for none. */
  readonly deadlineMs: number;
}

/** Where a field and its value lie. */
interface PlacedField {
  readonly order: number;
  readonly fieldBytes: Uint8Array;
  readonly fieldStart: number;
  readonly fieldEnd: number;
  readonly valueBytes: Uint8Array;
  readonly valueStart: number;
  readonly valueEnd: number;
}

interface Stored {
  readonly order: number;
  readonly deadlineMs: number;
  readonly value: Uint8Array;
}

export interface ScannedFields {
  /** The cursor of the next call; 0 at the end. */
  readonly cursor: number;
  readonly fields: readonly HashField[];
}

export class HashFields {
  readonly #collection: Collection;
  /** Fields with a deadline up to this are gone. */
  readonly #expiredMs: number;

  constructor(collection: Collection, expiredMs: number) {
    this.#collection = collection;
    this.#expiredMs = expiredMs;
  }

  get size(): number {
    return this.#storedCount() - this.#expiredCount();
  }

  #storedCount(): number {
    return this.#collection.count(fieldStart, fieldEnd);
  }

  #hasExpired(): boolean {
    const { dueMs } = this.#collection;
    return dueMs !== 0 && dueMs <= this.#expiredMs;
  }

  #expiredCount(): number {
    return !this.#hasExpired()
      ? 0
      : this.#collection.count(emptyBytes, deadlineBound(this.#expiredMs + 1));
  }

  get(field: Uint8Array): HashField | undefined {
    const record = this.#collection.get(hashedKey(fieldTag, field));
    return record === undefined ? undefined : this.#living(field, decode(record));
  }

  #living(field: Uint8Array, { value, deadlineMs }: Stored): HashField | undefined {
    return deadlineMs !== 0 && deadlineMs <= this.#expiredMs
      ? undefined
      : { field, value, deadlineMs };
  }

  /** Returns whether the field is new. `deadlineMs` is 0 for none. */
  set(field: Uint8Array, value: Uint8Array, deadlineMs: number): boolean {
    const key = hashedKey(fieldTag, field);
    const record = this.#collection.get(key);
    const old = record === undefined ? undefined : decode(record);
    const order = old?.order ?? this.#takeOrder();
    this.#collection.set(key, encode({ order, deadlineMs, value }));
    this.#moveDeadline(key, old?.deadlineMs ?? 0, deadlineMs);
    return old === undefined || this.#living(field, old) === undefined;
  }

  /** Returns whether it was there. */
  delete(field: Uint8Array): boolean {
    const key = hashedKey(fieldTag, field);
    const record = this.#collection.get(key);
    if (record === undefined) {
      return false;
    }
    const old = decode(record);
    this.#collection.delete(key);
    this.#moveDeadline(key, old.deadlineMs, 0);
    return this.#living(field, old) !== undefined;
  }

  #moveDeadline(key: Uint8Array, fromMs: number, toMs: number): void {
    if (fromMs !== toMs) {
      if (fromMs !== 0) {
        this.#collection.delete(deadlineKey(fromMs, key));
      }
      if (toMs !== 0) {
        const { dueMs } = this.#collection;
        this.#collection.dueMs = dueMs === 0 ? toMs : Math.min(dueMs, toMs);
        this.#collection.set(deadlineKey(toMs, key), emptyBytes);
      }
    }
  }

  #takeOrder(): number {
    const collection = this.#collection;
    const order =
      collection.counter !== 0
        ? collection.counter
        : collection
            .rows(Number.MAX_SAFE_INTEGER, fieldStart, fieldEnd)
            .reduce((next, { value }) => Math.max(next, orderIn(value) + 1), 0);
    collection.counter = order + 1;
    return order;
  }

  all(): HashField[] {
    const rows = this.#collection.rows(Number.MAX_SAFE_INTEGER, fieldStart, fieldEnd);
    const fields: (HashField & { readonly order: number })[] = [];
    for (const row of rows) {
      const { order, deadlineMs, value } = decode(row.value);
      if (deadlineMs === 0 || deadlineMs > this.#expiredMs) {
        fields.push({ field: nameOfRow(row), value, deadlineMs, order });
      }
    }
    return rows.length <= orderedMax ? inOrder(fields) : fields;
  }

  /** Visits what `all` returns, in its order. `finish` must be called behind the visit. */
  listOf(takeField?: TakePart, takeValue?: TakePart): { visit: Visit; finish: () => void } {
    const collection = this.#collection;
    if (takeValue === undefined && collection.isReadOnly && this.#storedCount() > orderedMax) {
      return { visit: this.visitOf(takeField), finish: () => undefined };
    }
    /** Held back while they may have to be ordered. */
    let held: PlacedField[] | undefined = [];
    let rowCount = 0;
    const show = (field: PlacedField): void => {
      takeField?.(field.fieldBytes, field.fieldStart, field.fieldEnd);
      takeValue?.(field.valueBytes, field.valueStart, field.valueEnd);
    };
    const place: RowVisitor = (key, keyStart, keyEnd, record, recordStart, recordEnd) => {
      if (++rowCount > orderedMax) {
        held?.forEach(show);
        held = undefined;
      }
      const valueAt = this.#valueAt(record, recordStart);
      if (valueAt === undefined) {
        return;
      }
      collection.countRead(keyEnd - keyStart - nameAt);
      const field = {
        order: Math.floor(readVarint(record, recordStart) / 2),
        fieldBytes: key,
        fieldStart: keyStart + nameAt,
        fieldEnd: keyEnd,
        valueBytes: record,
        valueStart: valueAt,
        valueEnd: recordEnd,
      };
      if (held === undefined) {
        show(field);
      } else {
        held.push(collection.id === 0 ? field : detached(field));
      }
    };
    return {
      visit: collection.visitRows(place, allFields),
      finish: () => inOrder(held ?? []).forEach(show),
    };
  }

  /** In the record at `start`; undefined if its field has expired. */
  #valueAt(record: Uint8Array, start: number): number | undefined {
    const head = readVarint(record, start);
    const at = start + varintLength(head);
    if (head % 2 === 0) {
      return at;
    }
    return readU64(record, at) > this.#expiredMs ? at + 8 : undefined;
  }

  /** Whether so many fields are listed in insertion order. */
  keepsOrderOf(count: number): boolean {
    return count <= orderedMax;
  }

  /** Of the fields that have not expired; 0 if none has a deadline. */
  get firstDeadlineMs(): number {
    const from = deadlineBound(this.#expiredMs + 1);
    const key = this.#collection.dueMs === 0 ? undefined : this.#collection.keyAt(0, from);
    return key?.[0] === deadlineTag ? readU64(key, 1) : 0;
  }

  /** Visits the deadline, name and value of each field as they are stored. Each is optional. */
  visitOf(
    takeField?: TakePart,
    takeValue?: TakePart,
    takeDeadline?: (deadlineMs: number, order: number) => void,
  ): Visit {
    // Whether a field has expired stands with its value.
    if (takeValue === undefined && this.#collection.dueMs === 0) {
      const showName: TakePart = (key, start, end) => takeField?.(key, start + nameAt, end);
      return this.#collection.visitKeys(showName, allFields);
    }
    const show: RowVisitor = (key, start, keyEnd, record, recordStart, end) => {
      this.#collection.countRead(keyEnd - start);
      const valueAt = this.#valueAt(record, recordStart);
      if (valueAt !== undefined) {
        if (takeDeadline !== undefined) {
          const head = readVarint(record, recordStart);
          takeDeadline(head % 2 === 0 ? 0 : readU64(record, valueAt - 8), Math.floor(head / 2));
        }
        takeField?.(key, start + nameAt, keyEnd);
        takeValue?.(record, valueAt, end);
      }
    };
    return this.#collection.visitRows(show, allFields);
  }

  /**
   * About `limit` fields from a cursor on, 0 for the first; see `scanByHash`. If these are all,
   * they are in the order in which they came.
   */
  scan(cursor: number, limit: number): ScannedFields {
    const { cursor: next, rows: found } = scanByHash(this.#collection, fieldTag, cursor, limit);
    const isOrdered = cursor === 0 && next === 0 && found.length <= orderedMax;
    const rows = isOrdered ? found.toSorted((a, b) => orderIn(a.value) - orderIn(b.value)) : found;
    const fields = rows.map(({ key, value }) => this.#living(hashedName(key), decode(value)));
    return { cursor: next, fields: fields.filter((field) => field !== undefined) };
  }

  /** Up to `limit`, as many fields as have about `bytesMax`, by the first few from a cursor on. */
  scanLimitFor(cursor: number, limit: number, bytesMax: number): number {
    if (limit <= sampledFields || this.#collection.id === 0) {
      return limit;
    }
    const { rows } = scanByHash(this.#collection, fieldTag, cursor, sampledFields);
    const sampleBytes = rows.reduce((sum, { value }) => sum + value.length, 1);
    const fitting = Math.floor((bytesMax * sampledFields) / sampleBytes);
    return Math.min(limit, Math.max(sampledFields, fitting));
  }

  /**
   * The fields of the ranks that `ranksOf` chooses below its argument. The next one stands in for
   * a field that has expired, or that was taken already unless fields may repeat; there must be
   * enough of them.
   */
  choose(ranksOf: (size: number) => readonly number[], mayRepeat: boolean): HashField[] {
    const stored = this.#storedCount();
    const taken = new Set<number>();
    return ranksOf(stored).map((chosen) => {
      for (let rank = chosen; ; rank = (rank + 1) % stored) {
        const field = taken.has(rank) ? undefined : this.#at(rank);
        if (field !== undefined) {
          if (!mayRepeat) {
            taken.add(rank);
          }
          return field;
        }
      }
    });
  }

  #at(rank: number): HashField | undefined {
    const key = this.#collection.keyAt(rank, fieldStart, fieldEnd) as Uint8Array;
    return this.#living(hashedName(key), decode(this.#collection.get(key) as Uint8Array));
  }

  /** Removes up to `limit` fields whose deadline has passed; returns how many. */
  removeExpired(
    limit: number = removedMax,
    budget: RemovalBudget = { bytesLeft: Number.POSITIVE_INFINITY },
  ): number {
    if (!this.#hasExpired()) {
      return 0;
    }
    const end = deadlineBound(this.#expiredMs + 1);
    const keys = this.#collection.keys(limit, emptyBytes, end, false, budget.bytesLeft);
    return removeWithin(budget, keys, (key) => {
      this.#collection.delete(key);
      this.#collection.delete(concatBytes([fieldStart, partOf(key, 9)]));
    });
  }

  /** The same for the sweep. It also updates when the collection is due again. */
  sweep(limit: number, budget: RemovalBudget): number {
    const removed = this.removeExpired(limit, budget);
    const first = this.#collection.keyAt(0);
    this.#collection.dueMs = first?.[0] === deadlineTag ? readU64(first, 1) : 0;
    return removed;
  }
}

function encode({ order, deadlineMs, value }: Stored): Uint8Array {
  const head = order * 2 + (deadlineMs === 0 ? 0 : 1);
  const deadlineBytes = deadlineMs === 0 ? 0 : 8;
  const record = newBytes(varintLength(head) + deadlineBytes + value.length);
  const at = writeVarint(record, 0, head);
  if (deadlineMs !== 0) {
    writeU64(record, at, deadlineMs);
  }
  putBytes(record, at + deadlineBytes, value);
  return record;
}

/** A copy, which stays valid behind the visit. */
function detached(field: PlacedField): PlacedField {
  const fieldBytes = copyOfPart(field.fieldBytes, field.fieldStart, field.fieldEnd);
  const valueBytes = copyOfPart(field.valueBytes, field.valueStart, field.valueEnd);
  return {
    order: field.order,
    fieldBytes,
    fieldStart: 0,
    fieldEnd: fieldBytes.length,
    valueBytes,
    valueStart: 0,
    valueEnd: valueBytes.length,
  };
}

/** Insertion numbers are consecutive unless fields were deleted, so most are their own index. */
function inOrder<T extends { readonly order: number }>(fields: T[]): T[] {
  const places = new Array<T | undefined>(2 * fields.length);
  for (const field of fields) {
    if (field.order >= places.length || places[field.order] !== undefined) {
      return fields.sort((a, b) => a.order - b.order);
    }
    places[field.order] = field;
  }
  return places.filter((field) => field !== undefined);
}

function orderIn(record: Uint8Array): number {
  return Math.floor(readVarint(record, 0) / 2);
}

function decode(record: Uint8Array): Stored {
  const head = readVarint(record, 0);
  const at = varintLength(head);
  const hasDeadline = head % 2 === 1;
  return {
    order: Math.floor(head / 2),
    deadlineMs: hasDeadline ? readU64(record, at) : 0,
    value: partOf(record, hasDeadline ? at + 8 : at),
  };
}

/** The first key of a deadline. */
function deadlineBound(deadlineMs: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = deadlineTag;
  writeU64(key, 1, Math.max(0, deadlineMs));
  return key;
}

/** `key` is that of the field. */
function deadlineKey(deadlineMs: number, key: Uint8Array): Uint8Array {
  return concatBytes([deadlineBound(deadlineMs), partOf(key, 1)]);
}
