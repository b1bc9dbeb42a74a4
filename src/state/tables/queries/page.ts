// What a query or a scan asks for, and the page that it gets.

import type { Condition, KeyCondition, Projection } from "../expressions/trees.ts";
import type { Item } from "../values/index.ts";

/** What queries and scans have in common. */
export interface PageRequest {
  /** Items that fail it count as read. It may name any attribute. */
  readonly filter?: Condition | undefined;
  readonly projection?: Projection | undefined;
  /** For an index: read each entry's item from the table, and filter and return that. */
  readonly fetchesItems?: boolean | undefined;
  /** Count the items, and return none. */
  readonly isCountOnly?: boolean | undefined;
  /** Of the items that are read, at least 1. */
  readonly limit?: number | undefined;
  /** The page ends with the item that takes it to this size; `pageBytesMax` if absent. */
  readonly bytesMax?: number | undefined;
  readonly exclusiveStartKey?: Item | undefined;
  /** Nobody reads the page's cost, so items are not parsed for the size of their vectors. */
  readonly ignoresCost?: boolean | undefined;
}

export interface QueryRequest extends PageRequest {
  /** In any order, at most one for an attribute. */
  readonly keyConditions: readonly KeyCondition[];
  readonly isReverse?: boolean | undefined;
}

export interface ScanRequest extends PageRequest {
  /** A part of a parallel scan: `number` is from 0 to `total` - 1. */
  readonly segment?: { readonly number: number; readonly total: number } | undefined;
}

/** Read capacity units at the price of a strongly consistent read. */
export interface PageCost {
  readonly tableUnits: number;
  readonly indexUnits: number;
}

export interface Page extends PageCost {
  /** Each as JSON. They may be views of stored bytes, which stay good but must not be changed. */
  readonly items: readonly Uint8Array[];
  readonly count: number;
  readonly scannedCount: number;
  /** Of all items that were read, as `bytesMax` counts them. */
  readonly sizeBytes: number;
  /** Present if `limit` or `bytesMax` has ended the page, even if nothing follows. */
  readonly lastEvaluatedKey: Item | undefined;
}
