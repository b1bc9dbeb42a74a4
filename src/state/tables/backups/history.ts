// The history of a table: what each item was before each change, its before-image. So the items
// can be read as they were at any position that is not trimmed yet, while writes go on.
//
// An item at a position is its first before-image from there on, or without one what it is now.
// Before-images lie by item and position. A log of the changed keys gives out the positions, and
// tells which images are the oldest and how large the table was.

import {
  ByteReader,
  compareBytes,
  concatBytes,
  emptyBytes,
  equalBytes,
  partOf,
  varints,
} from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import {
  ChangeLog,
  encodePosition,
  type Position,
  positionBytes,
  positionOfKey,
} from "../changes/change-log.ts";
import { type Counts, readCounts } from "../items/counts.ts";
import { prefixOf, suffixOf } from "../items/keys.ts";
import { rangeOfPrefix, recordKey } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";
import type { StoredItem } from "../values/index.ts";
import { type ItemSource, keysAfter } from "./item-source.ts";

/** Listed at once. An item that has more is skipped by the next listing. */
const listedImagesMax = 1_024;

export function historyLogOf(tableId: number): ChangeLog {
  return new ChangeLog(recordKey("historyOrder", [tableId]));
}

function imageKeyOf(tableId: number, suffix: Uint8Array, position: Position): Uint8Array {
  return recordKey("beforeImage", [tableId], [suffix, encodePosition(position)]);
}

function decodeEntry(entry: Uint8Array): { readonly counts: Counts; readonly suffix: Uint8Array } {
  const reader = new ByteReader(entry);
  const counts = {
    itemCount: reader.varint(),
    sizeBytes: reader.varint(),
    storedBytes: reader.varint(),
  };
  return { counts, suffix: reader.rest };
}

/** The image of an item that did not exist is empty. */
export function keepBeforeImage(
  transaction: TableTransaction,
  tableId: number,
  itemKey: Uint8Array,
  before: StoredItem | undefined,
  clockMs: number,
): void {
  const suffix = suffixOf(itemKey);
  // Those from before this transaction, which no restore divides.
  const { itemCount, sizeBytes, storedBytes } = readCounts(transaction, tableId);
  const entry = concatBytes([varints(itemCount, sizeBytes, storedBytes), suffix]);
  const position = historyLogOf(tableId).append(transaction, entry, clockMs);
  transaction.put(imageKeyOf(tableId, suffix, position), before?.record ?? emptyBytes);
}

/** Removes some of the images before a position. Returns that of the oldest that is left. */
export function trimBeforeImages(
  transaction: TableTransaction,
  tableId: number,
  before: Position,
): Position | undefined {
  return historyLogOf(tableId).trim(transaction, before, (key) => {
    const entry = transaction.value(key);
    // A dry run may have missed it.
    if (entry !== undefined) {
      transaction.delete(imageKeyOf(tableId, decodeEntry(entry).suffix, positionOfKey(key)));
    }
  });
}

/** The counts of a table as they were at a position of its history. */
export function countsAt(reader: DataReader, tableId: number, position: Position): Counts {
  const [next] = historyLogOf(tableId).entries(reader, position, 1, Number.POSITIVE_INFINITY);
  return next === undefined ? readCounts(reader, tableId) : decodeEntry(next.value).counts;
}

/** The items of a table as they were at a position of its history. */
export function tableAt(reader: DataReader, tableId: number, position: Position): ItemSource {
  const imagePrefix = recordKey("beforeImage", [tableId]);
  const itemPrefix = prefixOf({ id: tableId });
  /** Whether the last listing has met any image. Most tables are copied before much has changed. */
  let hasImages = true;
  return {
    list(after, limit) {
      const present = keysAfter(reader, itemPrefix, after, limit);
      const changed = keysAfter(reader, imagePrefix, after, listedImagesMax).map((key) =>
        partOf(key, 0, key.length - positionBytes),
      );
      hasImages = changed.length > 0;
      // Behind the last key of a listing that was cut short, the other one alone is incomplete.
      const [last] = [present[limit - 1], changed[listedImagesMax - 1]]
        .filter((suffix) => suffix !== undefined)
        .toSorted(compareBytes);
      const suffixes = [...present, ...changed]
        .filter((suffix) => last === undefined || compareBytes(suffix, last) <= 0)
        .toSorted(compareBytes)
        .filter((suffix, at, all) => at === 0 || !equalBytes(suffix, all[at - 1] as Uint8Array));
      const isLast = last === undefined && suffixes.length <= limit;
      return { suffixes: suffixes.slice(0, limit), isLast };
    },
    read(suffix) {
      if (hasImages) {
        const { end } = rangeOfPrefix(recordKey("beforeImage", [tableId], [suffix]));
        const [image] = reader.rows(imageKeyOf(tableId, suffix, position), end, 1, false);
        if (image !== undefined) {
          return image.value.length === 0 ? undefined : image.value;
        }
      }
      return reader.value(prefixOf({ id: tableId }, undefined, [suffix]));
    },
  };
}
