// Copies the elements of a collection to an empty one.

import { successor } from "../../../base/index.ts";
import type { Collection } from "./collection.ts";

/** Elements that are copied from one large collection to another in one go. */
const copiedRows = 1000;

export function copyElements(source: Collection, copy: Collection): void {
  const isAbandoned = source.isAbandoned();
  let rows = source.rows(copiedRows);
  while (rows.length > 0) {
    for (const { key, value } of rows) {
      if (!isAbandoned(key)) {
        copy.set(key, value);
      }
    }
    const last = rows.at(-1)?.key as Uint8Array;
    rows = rows.length < copiedRows ? [] : source.rows(copiedRows, successor(last));
  }
  copy.dueMs = source.dueMs;
  copy.counter = source.counter;
}
