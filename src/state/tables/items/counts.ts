// How many items a table or an index has, and their size. Every write keeps both exact.

import { noLease, readVarints, varints } from "../../../base/index.ts";
import type { DataReader, DataWriter } from "../../keyspace/index.ts";
import { recordKey } from "./records.ts";

export interface Counts {
  readonly itemCount: number;
  readonly sizeBytes: number;
}

/** Without `indexId` it is that of the table itself. */
export function countsKeyOf(tableId: number, indexId = 0): Uint8Array {
  return recordKey("counts", [tableId, indexId]);
}

export function readCounts(reader: DataReader, tableId: number, indexId = 0): Counts {
  const record = reader.value(countsKeyOf(tableId, indexId));
  const [itemCount = 0, sizeBytes = 0] = record === undefined ? [] : readVarints(record);
  return { itemCount, sizeBytes };
}

interface Change {
  readonly tableId: number;
  readonly indexId: number;
  itemCount: number;
  sizeBytes: number;
}

/** Sums up the changes of a transaction, so that each record is written once. */
export class CountChanges {
  /** Tables and indexes have their ids from one counter. */
  readonly #byId = new Map<number, Change>();

  /** An item or entry was replaced. Each size is undefined where there is none. */
  replace(
    tableId: number,
    indexId: number,
    beforeBytes: number | undefined,
    afterBytes: number | undefined,
  ): void {
    let change = this.#byId.get(indexId || tableId);
    if (change === undefined) {
      change = { tableId, indexId, itemCount: 0, sizeBytes: 0 };
      this.#byId.set(indexId || tableId, change);
    }
    change.itemCount += Number(afterBytes !== undefined) - Number(beforeBytes !== undefined);
    change.sizeBytes += (afterBytes ?? 0) - (beforeBytes ?? 0);
  }

  flush(transaction: DataReader & DataWriter): void {
    for (const { tableId, indexId, itemCount, sizeBytes } of this.#byId.values()) {
      if (itemCount !== 0 || sizeBytes !== 0) {
        const old = readCounts(transaction, tableId, indexId);
        const record = varints(old.itemCount + itemCount, old.sizeBytes + sizeBytes);
        transaction.put(countsKeyOf(tableId, indexId), record, noLease);
      }
    }
    this.#byId.clear();
  }
}
