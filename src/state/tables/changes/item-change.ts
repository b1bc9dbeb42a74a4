// A change of one item, as the write path makes it and streams and history record it.

import type { StoredItem } from "../values/index.ts";

export interface ItemChange {
  /** Of the item's record. */
  readonly key: Uint8Array;
  /** What is stored under that key now. */
  readonly before: StoredItem | undefined;
  /** Undefined deletes it. */
  readonly after: StoredItem | undefined;
  /** Whether the table's time to live deletes it. */
  readonly isExpiry: boolean;
}
