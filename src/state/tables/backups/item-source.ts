// What a copy reads its items from, a part at a time. An item is named by its suffix: its key
// without the prefix of its table, which is the same in the table, its backups and their restores.

import { concatBytes, partOf } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import { rangeOfPrefix } from "../items/records.ts";

export interface SuffixPage {
  /** In order. Some may have no item. It is empty only if it is the last. */
  readonly suffixes: readonly Uint8Array[];
  readonly isLast: boolean;
}

export interface ItemSource {
  list(after: Uint8Array | undefined, limit: number): SuffixPage;
  /** The record of an item of the page that was listed last. */
  read(suffix: Uint8Array): Uint8Array | undefined;
}

/** The first keys under `prefix`, without it, that are behind all those of the item `after`. */
export function keysAfter(
  reader: DataReader,
  prefix: Uint8Array,
  after: Uint8Array | undefined,
  limit: number,
): Uint8Array[] {
  const start = after === undefined ? prefix : rangeOfPrefix(concatBytes([prefix, after])).end;
  return reader
    .keys(start, rangeOfPrefix(prefix).end, limit, false)
    .map((key) => partOf(key, prefix.length));
}
