// Writes of items as the log holds them, and their results. The API's requests and PartiQL's
// statements are both compiled to these.

import type { TableSchema } from "../catalog/schema.ts";
import type { Condition, Update } from "../expressions/index.ts";
import type { Item, StoredItem } from "../values/index.ts";
import type { Cost } from "./cost.ts";

interface ActionOnItem {
  /** Its name. */
  readonly table: string;
  /** For an action that was compiled against a schema: no later table of that name will do. */
  readonly tableId?: number | undefined;
  readonly condition?: Condition | undefined;
  /** Whether the client gets attributes of the item, for which it must be permitted to read. */
  readonly returnsItem?: boolean | undefined;
  /** Whether the error of a failed condition has the item. */
  readonly returnsItemOnFailure?: boolean | undefined;
}

export type Action = ActionOnItem &
  (
    | { readonly kind: "put"; readonly item: StoredItem }
    | { readonly kind: "update"; readonly key: Item; readonly update: Update }
    | { readonly kind: "delete" | "check"; readonly key: Item }
  );

export interface IdempotencyToken {
  readonly text: string;
  /** Equal for requests of one meaning. */
  readonly digest: string;
}

/**
 * What a client has sent as one unit. It takes effect whole or not at all. The kinds differ in
 * their errors and their cost; a `single` has one action.
 */
export interface ItemWrite {
  readonly kind: "single" | "batch" | "transaction";
  readonly actions: readonly Action[];
  readonly token?: IdempotencyToken | undefined;
  /** Whether its results have `collectionBytes`. */
  readonly measuresCollections?: boolean | undefined;
}

export interface ActionResult {
  /** As it was when the action was applied. */
  readonly table: TableSchema;
  /** Its token was known: nothing was written, and `cost` is that of reading the item. */
  readonly isReplay: boolean;
  /** Each is undefined where there is no item. */
  readonly before: StoredItem | undefined;
  readonly after: StoredItem | undefined;
  readonly cost: Cost;
  /** An estimate for the item's partition, in a table with local indexes. */
  readonly collectionBytes: number | undefined;
}

/** The item of a put, else the key. */
export function keyedItemOf(action: Action): Item {
  return action.kind === "put" ? action.item.item : action.key;
}
