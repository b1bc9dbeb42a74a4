// How many items a table or an index has, and their size. Every write keeps both exact.

import { readVarints, varints } from "../../../base/index.ts";
import type { DataReader, DataWriter } from "../../keyspace/index.ts";
import type { StoredItem } from "../values/index.ts";
import { recordKey } from "./records.ts";

export interface Counts {
  readonly itemCount: number;
  /** As AWS counts it. */
  readonly sizeBytes: number;
  /** What the records take of the quota, within a few percent. It can be many times `sizeBytes`. */
  readonly storedBytes: number;
}

/** The record of an item or of an index entry. */
export interface CountedRecord {
  readonly key: Uint8Array;
  readonly value: Pick<StoredItem, "record" | "sizeBytes">;
}

/** The store adds this to a record with a short key. */
const recordOverheadBytes = 13;

function storedBytesOf(counted: CountedRecord | undefined): number {
  return counted ? counted.key.length + counted.value.record.length + recordOverheadBytes : 0;
}

/** Without `indexId` it is that of the table itself. */
export function countsKeyOf(tableId: number, indexId = 0): Uint8Array {
  return recordKey("counts", [tableId, indexId]);
}

export function readCounts(reader: DataReader, tableId: number, indexId = 0): Counts {
  const record = reader.value(countsKeyOf(tableId, indexId));
  const [itemCount = 0, sizeBytes = 0, storedBytes = 0] = record ? readVarints(record) : [];
  return { itemCount, sizeBytes, storedBytes };
}

interface Change {
  readonly tableId: number;
  readonly indexId: number;
  itemCount: number;
  sizeBytes: number;
  storedBytes: number;
}

/** Sums up the changes of a transaction, so that each record is written once. */
export class CountChanges {
  /** Tables and indexes have their ids from one counter. */
  readonly #byId = new Map<number, Change>();

  /** An item or entry was replaced. Each is undefined where there is none. */
  replace(
    tableId: number,
    indexId: number,
    before: CountedRecord | undefined,
    after: CountedRecord | undefined,
  ): void {
    let change = this.#byId.get(indexId || tableId);
    if (change === undefined) {
      change = { tableId, indexId, itemCount: 0, sizeBytes: 0, storedBytes: 0 };
      this.#byId.set(indexId || tableId, change);
    }
    change.itemCount += Number(after !== undefined) - Number(before !== undefined);
    change.sizeBytes += (after?.value.sizeBytes ?? 0) - (before?.value.sizeBytes ?? 0);
    change.storedBytes += storedBytesOf(after) - storedBytesOf(before);
  }

  flush(transaction: DataReader & DataWriter): void {
    for (const { tableId, indexId, itemCount, sizeBytes, storedBytes } of this.#byId.values()) {
      if (itemCount !== 0 || sizeBytes !== 0 || storedBytes !== 0) {
        const old = readCounts(transaction, tableId, indexId);
        const record = varints(
          old.itemCount + itemCount,
          old.sizeBytes + sizeBytes,
          old.storedBytes + storedBytes,
        );
        transaction.put(countsKeyOf(tableId, indexId), record);
      }
    }
    this.#byId.clear();
  }
}
