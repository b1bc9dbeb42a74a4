// The jobs of a table's time to live: deleting the items that have expired, and finding the expiry
// of those that were there before it was enabled.

import { findTableById } from "../catalog/catalog.ts";
import { readCounts } from "../items/counts.ts";
import { ItemWriter } from "../items/item-writer.ts";
import { expiryPrefixOf, parseExpiryKey } from "../items/keys.ts";
import { readItemAt } from "../items/read-item.ts";
import { rangeOfPrefix } from "../items/records.ts";
import { type Cursor, itemsInStep, visitNextItems } from "./item-batches.ts";
import { type JobStep, stepBytesMax } from "./job.ts";

/** AWS leaves an item alone whose time is further back: it is probably no time at all. */
const overdueMsMax = 5 * 365 * 24 * 60 * 60 * 1_000;
/** Items that expire one after the other are deleted together, and do not cost an entry each. */
const intervalMs = 100;

/** Its id is the table's, and it is due by Unix time. */
export const expireItems: JobStep = (transaction, { id }, now) => {
  const table = findTableById(transaction, id);
  if (table?.timeToLive === undefined) {
    return undefined;
  }
  const { start, end } = rangeOfPrefix(expiryPrefixOf(id, table.timeToLive.id));
  const limit = itemsInStep(readCounts(transaction, table.id));
  const writer = new ItemWriter(transaction, now);
  let dueMs: number | undefined;
  let bytes = 0;
  for (const [at, record] of transaction.keys(start, end, limit + 1, false).entries()) {
    const { unixMs, itemKey: key } = parseExpiryKey(table, record);
    if (unixMs > now.unixMs || at === limit || bytes >= stepBytesMax) {
      dueMs = unixMs > now.unixMs ? Math.max(unixMs, now.unixMs + intervalMs) : now.unixMs;
      break;
    }
    const before = now.unixMs - unixMs > overdueMsMax ? undefined : readItemAt(transaction, key);
    if (before === undefined) {
      transaction.delete(record);
    } else {
      writer.write(table, { key, before, after: undefined, isExpiry: true });
      bytes += before.record.length;
    }
  }
  writer.flush();
  return dueMs === undefined ? undefined : { dueMs };
};

/** Its id is the table's, and its state a Cursor. */
export const indexExpiry: JobStep = (transaction, { id, state }, now) => {
  const table = findTableById(transaction, id);
  if (table?.timeToLive === undefined) {
    return undefined;
  }
  const writer = new ItemWriter(transaction, now);
  const cursor = visitNextItems(transaction, table, state as Cursor | undefined, (key, stored) =>
    writer.addToExpiry(table, key, stored),
  );
  return cursor && { dueMs: now.clockMs, state: cursor };
};
