// The capacity units that AWS would charge. Nothing is throttled here; clients read the figures.

import type { Index, TableSchema } from "../catalog/schema.ts";
import type { StoredItem } from "../values/index.ts";
import { billedSizeBytes } from "../vectors/index.ts";

const readUnitBytes = 4096;
const writeUnitBytes = 1024;

export interface IndexCost {
  readonly index: Pick<Index, "kind" | "name">;
  /** For a vector index these are bytes, and not a part of the total. */
  readonly units: number;
}

export interface Cost {
  readonly tableUnits: number;
  /** Only those that cost something. */
  readonly indexes: readonly IndexCost[];
}

/** Its size, but for vectors that an index reads. 0 without an item. */
export function billedBytesOf({ vectorIndexes }: TableSchema, stored?: StoredItem): number {
  if (stored === undefined || vectorIndexes.length === 0) {
    return stored?.sizeBytes ?? 0;
  }
  return billedSizeBytes(vectorIndexes, stored.item, stored.sizeBytes);
}

/** Of a strongly consistent read. Reading nothing costs a unit too. */
export function readUnitsOf(sizeBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / readUnitBytes));
}

export function writeUnitsOf(sizeBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / writeUnitBytes));
}

const unitFactors = { eventual: 0.5, strong: 1, transactional: 2 } as const;

export function readCostOf(
  table: TableSchema,
  stored: StoredItem | undefined,
  consistency: keyof typeof unitFactors,
): Cost {
  const tableUnits = readUnitsOf(billedBytesOf(table, stored)) * unitFactors[consistency];
  return { tableUnits, indexes: [] };
}
