// An append-only log of records in the order of their time, which is trimmed from the front. A
// stream is one, and so is the history of a table.
//
// Each entry lies under the log's prefix and its position. The prefix itself holds the bounds.

import { concatBytes, readU64, readVarints, varints, writeU64 } from "../../../base/index.ts";
import type { DataReader, ValueRow } from "../../records/contract.ts";
import { rangeOfPrefix } from "../items/records.ts";
import { stepRecordsMax, type TableTransaction } from "../maintenance/job.ts";

/** Of an entry, or of the moment just before it. Neither part ever falls within a log. */
export interface Position {
  /** Unix time in a stream, and by the monotonic clock in a history. */
  readonly timeMs: number;
  /** Entries count from 1, so 0 is before all entries of a millisecond. */
  readonly sequence: number;
}

export interface LogBounds {
  /** All entries before it were trimmed, and no other. */
  readonly horizon: Position;
  /** All entries are before it, and no future one will be. */
  readonly end: Position;
}

export const positionBytes = 16;
/** Before all entries of any log. */
export const origin: Position = { timeMs: 0, sequence: 0 };

/** Entries that are due wait so long for company. */
const trimIntervalMs = 60_000;

export function comparePositions(a: Position, b: Position): number {
  return a.timeMs - b.timeMs || a.sequence - b.sequence;
}

export function earlierOf(a: Position, b: Position): Position {
  return comparePositions(a, b) <= 0 ? a : b;
}

export function laterOf(a: Position, b: Position): Position {
  return comparePositions(a, b) >= 0 ? a : b;
}

/** Before the entries of this time, and behind all earlier ones. */
export function positionAt(timeMs: number): Position {
  return { timeMs: Math.max(0, timeMs), sequence: 0 };
}

export function positionAfter({ timeMs, sequence }: Position): Position {
  return { timeMs, sequence: sequence + 1 };
}

/** The bytes sort as the positions do. */
export function encodePosition({ timeMs, sequence }: Position): Uint8Array {
  const bytes = new Uint8Array(positionBytes);
  writeU64(bytes, 0, timeMs);
  writeU64(bytes, 8, sequence);
  return bytes;
}

/** Of a key that ends with a position. */
export function positionOfKey(key: Uint8Array): Position {
  return { timeMs: readU64(key, key.length - 16), sequence: readU64(key, key.length - 8) };
}

export class ChangeLog {
  readonly #prefix: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  bounds(reader: DataReader): LogBounds {
    const record = reader.value(this.#prefix);
    const [endMs = 0, endSequence = 1, timeMs = 0, sequence = 0] =
      record === undefined ? [] : readVarints(record);
    return { horizon: { timeMs, sequence }, end: { timeMs: endMs, sequence: endSequence } };
  }

  #putBounds(transaction: TableTransaction, horizon: Position, end: Position): void {
    const record = varints(end.timeMs, end.sequence, horizon.timeMs, horizon.sequence);
    transaction.put(this.#prefix, record);
  }

  #keyOf(position: Position): Uint8Array {
    return concatBytes([this.#prefix, encodePosition(position)]);
  }

  /** No entry will be older. A log need not be begun. */
  begin(transaction: TableTransaction, timeMs: number): void {
    this.#putBounds(transaction, origin, { timeMs, sequence: 1 });
  }

  /** If the time has gone back, the entry gets the time of the one before it. */
  append(transaction: TableTransaction, value: Uint8Array, timeMs: number): Position {
    const { horizon, end } = this.bounds(transaction);
    const position = { timeMs: Math.max(timeMs, end.timeMs), sequence: end.sequence };
    transaction.put(this.#keyOf(position), value);
    this.#putBounds(transaction, horizon, positionAfter(position));
    return position;
  }

  /** The first entries from a position on. Values beyond `bytesMax` are read only when asked for. */
  entries(
    reader: DataReader,
    from: Position,
    limit: number,
    bytesMax: number,
  ): readonly ValueRow[] {
    const readAhead = { bytesLeft: bytesMax, noteError: () => undefined };
    return reader.rows(this.#keyOf(from), rangeOfPrefix(this.#prefix).end, limit, false, readAhead);
  }

  /**
   * Removes some entries before a position, and returns the position of the oldest that is left.
   * `onRemove` gets each key while its entry can still be read.
   */
  trim(
    transaction: TableTransaction,
    before: Position,
    onRemove?: (key: Uint8Array) => void,
  ): Position | undefined {
    const { horizon, end } = this.bounds(transaction);
    const rangeEnd = rangeOfPrefix(this.#prefix).end;
    const keys = transaction.keys(this.#keyOf(horizon), rangeEnd, stepRecordsMax + 1, false);
    const due = keys
      .slice(0, stepRecordsMax)
      .filter((key) => comparePositions(positionOfKey(key), before) < 0);
    for (const key of due) {
      onRemove?.(key);
      transaction.delete(key);
    }
    const last = due.at(-1);
    if (last !== undefined) {
      this.#putBounds(transaction, positionAfter(positionOfKey(last)), end);
    }
    const oldest = keys[due.length];
    return oldest && positionOfKey(oldest);
  }

  /** Of a log without entries. */
  remove(transaction: TableTransaction): void {
    transaction.delete(this.#prefix);
  }
}

/**
 * How long to wait before trimming again, given what `trim` was asked for and has left. Writes
 * schedule nothing: no entry can be due before the oldest one, or before one that is written now.
 */
export function trimDelayMs(
  oldest: Position | undefined,
  before: Position,
  retentionMs: number,
  nowMs: number,
): number {
  if (oldest !== undefined && comparePositions(oldest, before) < 0) {
    return 0;
  }
  const ageMs = Math.max(0, nowMs - (oldest?.timeMs ?? nowMs));
  return Math.max(trimIntervalMs, retentionMs - ageMs + 1);
}
