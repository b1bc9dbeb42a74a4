// Runs manual LevelDB compactions that free the space of deleted and replaced rows.
//
// LevelDB drops such a row when it merges the row's table with a newer one, which may never happen
// to old tables. So it is told to merge everything, one slice of the keys at a time. After each
// slice follows a pause as long as the merge took, which leaves half of the disk's time to the
// merges that writes need.
//
// `compactRange` merges tables into the deepest level that has some, and never rewrites a table of
// that level alone. Rows that a view held back there would stay for ever. So the bounds of each
// slice are written first. The small table with these bounds overlaps all tables of the slice and
// is merged with them.
//
// This writes all tables anew, so it waits until a good part of them can be freed. LevelDB
// compresses rows and does not tell what is garbage: what rows need is known from the last time.
//
// It is given up when the value log grows meanwhile by more than it is likely to win. So many
// writes make LevelDB merge by itself, and the size of its tables then counts as what they need.
// It is not begun if that much has been written since the pass began.

import { assert } from "../../base/index.ts";
import { reservedFrom } from "./engine-records.ts";

/** What of classic-level's API the `level` package does not declare. */
export interface Compactable {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>;
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number>;
}

/** Garbage that is worth merging everything: this share of what is needed, and so many bytes. */
const garbageShareMin = 1 / 4;
const garbageBytesMin = 8 * 1024 * 1024;
/** Tables that take more than so many times their rows have garbage, whatever a merge has left. */
const tableShareMax = 2;
const sliceBytesMax = 32 * 1024 * 1024;
const restMsMin = 20;
/** Keys are told apart by so many of their first bytes. */
const prefixBytes = 7;

export interface ReclaimedRows {
  readonly database: object;
  /** Writes keys anew without changing what is stored under them. */
  touch(keys: readonly Uint8Array[]): Promise<void>;
  /** Runs a merge. */
  merging(merge: () => Promise<void>): Promise<void>;
  /** Whether a view holds rows that were replaced. */
  isHeld(): boolean;
  isStopped(): boolean;
  /** The size of the value log, in which nothing is freed meanwhile. */
  valueBytes(): number;
}

export class RowReclaimer {
  readonly #rows: ReclaimedRows;
  /** What tables take for each byte of rows without garbage; undefined until it is known. */
  #tableShare: number | undefined;
  /** Whether a view was open when the last merge began. */
  #wasHeld = false;

  constructor(rows: ReclaimedRows) {
    this.#rows = rows;
  }

  /**
   * Merges everything if that is worth it. `rowBytes`: what all rows have now. `writtenBytes`: what
   * others have added to the value log during this pass. Resolves with what it has won, bytes.
   */
  async reclaim(rowBytes: number, writtenBytes: number): Promise<number> {
    const { database, isHeld } = this.#rows;
    assert(isCompactable(database), "LevelDB can be told to merge a range");
    const neededBytes = rowBytes * (this.#tableShare ?? 0);
    const beforeBytes = await tableBytes(database);
    const garbageBytes = beforeBytes - neededBytes;
    const isLittle = garbageBytes < neededBytes * garbageShareMin + garbageBytesMin;
    // LevelDB drops no row that was replaced after a view was opened.
    const isVain = this.#wasHeld && isHeld();
    const likelyBytes = beforeBytes / 2;
    if (isVain || writtenBytes > likelyBytes || (this.#tableShare !== undefined && isLittle)) {
      return 0;
    }
    this.#wasHeld = isHeld();
    const valueBytesMax = this.#rows.valueBytes() + likelyBytes;
    await mergeAll(database, this.#rows, valueBytesMax);
    const isClean = !this.#wasHeld && !isHeld() && rowBytes > 0;
    const afterBytes = await tableBytes(database);
    this.#tableShare = isClean ? Math.min(tableShareMax, afterBytes / rowBytes) : undefined;
    // What was written meanwhile does not undo what the pass has won elsewhere.
    return Math.max(0, beforeBytes - afterBytes);
  }
}

function tableBytes(database: Compactable): Promise<number> {
  return database.approximateSize(keyAt(0n), reservedFrom);
}

/** Merges everything, slice by slice; ends early once the store is stopped. */
async function mergeAll(
  database: Compactable,
  { touch, merging, isStopped, valueBytes }: ReclaimedRows,
  valueBytesMax: number,
): Promise<void> {
  // What is still in the write buffer has no size.
  await merging(() => flushWriteBuffer(database));
  for await (const { from, to } of slices(database, 0n, 256n ** BigInt(prefixBytes))) {
    if (isStopped() || valueBytes() > valueBytesMax) {
      return;
    }
    const startedMs = performance.now();
    await touch([from, to]);
    await merging(() => database.compactRange(from, to));
    await restSince(startedMs);
  }
}

/** Writes it to tables, and merges nothing. */
export function flushWriteBuffer(database: object): Promise<void> {
  assert(isCompactable(database), "LevelDB can be told to merge a range");
  return database.compactRange(keyAt(0n), keyAt(0n));
}

/** Pauses as long as the work took that began at `startedMs`. */
export function restSince(startedMs: number): Promise<void> {
  const restMs = Math.max(restMsMin, performance.now() - startedMs);
  return new Promise((resolve) => setTimeout(resolve, restMs));
}

interface Slice {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** Halves the keys from `low` to `high` until a part is small; passes over empty ones. */
async function* slices(database: Compactable, low: bigint, high: bigint): AsyncGenerator<Slice> {
  const slice = { from: keyAt(low), to: keyAt(high) };
  const size = await database.approximateSize(slice.from, slice.to);
  if (size <= sliceBytesMax || high - low <= 1n) {
    if (size > 0) {
      yield slice;
    }
    return;
  }
  const middle = (low + high) / 2n;
  yield* slices(database, low, middle);
  yield* slices(database, middle, high);
}

function keyAt(prefix: bigint): Uint8Array {
  if (prefix === 256n ** BigInt(prefixBytes)) {
    return reservedFrom;
  }
  const key = new Uint8Array(prefixBytes);
  for (let i = 0; i < prefixBytes; i++) {
    key[i] = Number((prefix >> BigInt(8 * (prefixBytes - 1 - i))) & 0xffn);
  }
  return key;
}

function isCompactable(database: object): database is Compactable {
  return "compactRange" in database && "approximateSize" in database;
}
