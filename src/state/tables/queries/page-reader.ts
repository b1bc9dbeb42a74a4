// Reads one page of a query or a scan, in chunks that are bounded in rows and in bytes. An item is
// parsed only for a filter or a projection; otherwise the page has its stored bytes.

import { assert, successor, utf8 } from "../../../base/index.ts";
import type { DataReader, ReadSteps, ValueRow } from "../../records/contract.ts";
import {
  evaluateCondition,
  passesOfCondition,
  project,
  sizeOfCondition,
} from "../expressions/index.ts";
import { billedBytesOf, itemKeyOf, readItemAt } from "../items/index.ts";
import { pickAttributes, StoredItem } from "../values/index.ts";
import { PageMeter } from "./page-cost.ts";
import type { Page } from "./page.ts";
import type { PagePlan } from "./ranges.ts";
import { positionNamesOf } from "./sources.ts";

/** @limit dynamodb: Size of the items that a Query or Scan reads. The page ends with that item. */
export const pageBytesMax: number = 1024 * 1024;

/** @limit dynamodb: Size of a filter's values, times the items that are read. The page ends. */
const filterWorkBytesMax = 64 * 1024 * 1024;
/** @limit dynamodb: Size of a page, times its filter's searches in each item. The page ends. */
const searchedBytesMax = 32 * 1024 * 1024;

/** A chunk takes about a millisecond, and a few with a filter. */
const chunkRowsMax = 512;
const chunkBytesMax = 256 * 1024;
const chunkFilterWorkBytesMax = 1024 * 1024;
/** Or the last chunks of a page would get ever smaller. */
const chunkBytesMin = 32 * 1024;

/** A record that a page reads. */
interface Reading {
  readonly row: ValueRow;
  readonly entry: StoredItem;
  /** The same, unless it was fetched from the table. */
  readonly stored: StoredItem;
}

interface Chunk {
  readonly readings: readonly Reading[];
  /** Nothing follows in the range. */
  readonly isLast: boolean;
}

class PageReader {
  readonly #plan: PagePlan;
  readonly #meter: PageMeter;
  readonly #limit: number;
  readonly #bytesMax: number;
  readonly #chunkRows: number;
  readonly #items: Uint8Array[] = [];
  #count = 0;
  #scannedCount = 0;
  #sizeBytes = 0;
  #last: Reading | undefined;

  constructor(plan: PagePlan) {
    const { limit = Infinity, bytesMax = pageBytesMax, filter } = plan.request;
    const filterBytes = filter ? sizeOfCondition(filter) : 0;
    const passes = filter ? passesOfCondition(filter) : 0;
    this.#plan = plan;
    this.#meter = new PageMeter(plan);
    this.#limit = Math.min(limit, Math.ceil(filterWorkBytesMax / filterBytes));
    this.#bytesMax = Math.min(bytesMax, Math.ceil(searchedBytesMax / passes));
    this.#chunkRows = Math.min(chunkRowsMax, Math.ceil(chunkFilterWorkBytesMax / filterBytes));
  }

  get isFull(): boolean {
    const hasBytesMax = this.#sizeBytes >= this.#bytesMax && this.#scannedCount > 0;
    return hasBytesMax || this.#scannedCount >= this.#limit;
  }

  /** Changes nothing, so it may be repeated, and may be a dry run. */
  read(data: DataReader): Chunk {
    const { isReverse, request } = this.#plan;
    let { start, end } = this.#plan;
    if (this.#last !== undefined) {
      const { key } = this.#last.row;
      [start, end] = isReverse ? [start, key] : [successor(key), end];
    }
    const limit = Math.min(this.#chunkRows, this.#limit - this.#scannedCount);
    let bytesLeft = Math.min(chunkBytesMax, this.#bytesMax - this.#sizeBytes);
    const readAhead = { bytesLeft: Math.max(chunkBytesMin, bytesLeft), noteError: ignore };
    const rows = data.rows(start, end, limit, isReverse, readAhead);
    const readings: Reading[] = [];
    for (const row of rows) {
      // Such rows would each be loaded by themselves; the next chunk loads them together.
      if (readings.length > 0 && (bytesLeft <= 0 || row.isUnread === true)) {
        return { readings, isLast: false };
      }
      const entry = StoredItem.fromRecord(row.value);
      const stored = request.fetchesItems === true ? this.#fetch(data, entry) : entry;
      readings.push({ row, entry, stored });
      bytesLeft -= stored.sizeBytes;
      // A dry run does not learn the sizes of items that it misses, and has found enough to load.
      if ((data.missingBytes ?? 0) > pageBytesMax) {
        return { readings, isLast: true };
      }
    }
    return { readings, isLast: rows.length < limit };
  }

  #fetch(data: DataReader, entry: StoredItem): StoredItem {
    const stored = readItemAt(data, itemKeyOf(this.#plan.source.table, entry.item));
    assert(stored !== undefined || data.missingBytes !== undefined, "an index entry has its item");
    return stored ?? entry;
  }

  take(reading: Reading): void {
    const { row, entry, stored } = reading;
    const { filter, projection, isCountOnly, fetchesItems } = this.#plan.request;
    this.#last = reading;
    this.#scannedCount++;
    this.#sizeBytes += stored.sizeBytes;
    const fetchedBytes = fetchesItems === true ? this.#billedBytesOf(stored) : undefined;
    this.#meter.add(row, this.#billedBytesOf(entry), fetchedBytes);
    if (filter !== undefined && !evaluateCondition(filter, stored.item)) {
      return;
    }
    this.#count++;
    if (isCountOnly !== true) {
      const json = projection && utf8(JSON.stringify(project(projection, stored.item)));
      this.#items.push(json ?? stored.json);
    }
  }

  #billedBytesOf(stored: StoredItem): number {
    const { source, request } = this.#plan;
    return request.ignoresCost === true ? stored.sizeBytes : billedBytesOf(source.table, stored);
  }

  finish(): Page {
    const last = this.isFull ? this.#last : undefined;
    const { tableUnits, indexUnits } = this.#meter.finish(last === undefined);
    return {
      items: this.#items,
      count: this.#count,
      scannedCount: this.#scannedCount,
      sizeBytes: this.#sizeBytes,
      lastEvaluatedKey: last && pickAttributes(last.entry.item, positionNamesOf(this.#plan.source)),
      tableUnits,
      indexUnits,
    };
  }
}

function ignore(): void {}

/** One step for each chunk. */
export function* pageSteps(plan: PagePlan): ReadSteps<Page> {
  const page = new PageReader(plan);
  let chunk: Chunk = { readings: [], isLast: false };
  const read = (data: DataReader): void => {
    chunk = page.read(data);
  };
  while (!chunk.isLast && !page.isFull) {
    yield read;
    for (const reading of chunk.readings) {
      page.take(reading);
    }
  }
  return page.finish();
}

/** Reads without pauses. Undefined if there are more steps than `stepsMax`. */
export function takeSteps<T>(
  data: DataReader,
  steps: ReadSteps<T>,
  stepsMax: number = Infinity,
): T | undefined {
  let next = steps.next();
  for (let taken = 0; next.done !== true && taken < stepsMax; taken++) {
    next.value?.(data);
    next = steps.next();
  }
  return next.done === true ? next.value : undefined;
}
