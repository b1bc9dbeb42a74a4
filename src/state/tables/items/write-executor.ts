// Executes logged writes. All actions of one are checked and worked out before the first is
// written, so one that is refused has changed nothing and needs no rollback.

import { usableTable } from "../catalog/catalog.ts";
import type { TableSchema } from "../catalog/schema.ts";
import type { ItemChange } from "../changes/item-change.ts";
import {
  applyUpdate,
  createsItem,
  evaluateCondition,
  passesOfCondition,
  updateTooLarge,
} from "../expressions/index.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { itemTooLarge, resourceNotFound, TableError, validationError } from "../table-error.ts";
import { type Item, itemBytesMax, StoredItem, sumOf } from "../values/index.ts";
import { checkVectorAttributes } from "../vectors/index.ts";
import { type Action, type ActionResult, type ItemWrite, keyedItemOf } from "./actions.ts";
import { type Cost, readCostOf } from "./cost.ts";
import { readCounts } from "./counts.ts";
import { ItemWriter } from "./item-writer.ts";
import {
  checkIndexKeys,
  checkItemKeys,
  checkUpdatedKeys,
  hasKey,
  keyMismatch,
} from "./key-rules.ts";
import { itemKeyOf, partitionPrefixOf } from "./keys.ts";
import { locateItem, readItemAt } from "./read-item.ts";
import { rangeOfPrefix } from "./records.ts";
import { isTokenUsed, useToken } from "./tokens.ts";
import { allOrCancel, attempt, hasDuplicates, requireDistinctItems } from "./transactions.ts";

/** What an action is going to do. */
interface Plan extends ItemChange {
  readonly action: Action;
  readonly table: TableSchema;
}

/** Throws TableError for one that is too large. */
export function storableItem(item: Item): StoredItem {
  const stored = StoredItem.of(item);
  if (stored.sizeBytes > itemBytesMax) {
    throw itemTooLarge();
  }
  return stored;
}

export function duplicateKeys(): TableError {
  return validationError("Provided list of item keys contains duplicates");
}

function checkVectors({ vectorIndexes }: TableSchema, item: Item): void {
  for (const index of vectorIndexes) {
    if (index.state === "active") {
      checkVectorAttributes(index, item);
    }
  }
}

/** Returns the key of the item's record. */
export function checkPut(table: TableSchema, { item, sizeBytes }: StoredItem): Uint8Array {
  if (sizeBytes > itemBytesMax) {
    throw itemTooLarge();
  }
  checkItemKeys(table, item);
  checkVectors(table, item);
  return itemKeyOf(table, item);
}

/** Checks what needs no stored item, and returns the key of the item's record. */
function locate(table: TableSchema, action: Action): Uint8Array {
  if (action.kind === "put") {
    return checkPut(table, action.item);
  }
  const key = locateItem(table, action.key);
  if (action.kind === "update") {
    checkUpdatedKeys(table, action.update);
  }
  return key;
}

function checkCondition(action: Action, before: StoredItem | undefined): void {
  const { condition, returnsItemOnFailure } = action;
  if (condition !== undefined && !evaluateCondition(condition, before?.item)) {
    throw new TableError(
      "ConditionalCheckFailedException",
      "The conditional request failed",
      returnsItemOnFailure === true && before !== undefined ? { Item: before.item } : undefined,
    );
  }
}

function itemAfter(
  table: TableSchema,
  action: Action,
  before: StoredItem | undefined,
): StoredItem | undefined {
  if (action.kind === "put") {
    return action.item;
  }
  if (action.kind !== "update") {
    return action.kind === "check" ? before : undefined;
  }
  if (before === undefined && !createsItem(action.update)) {
    return undefined;
  }
  const after = StoredItem.of(applyUpdate(action.update, before?.item ?? action.key));
  if (after.sizeBytes > itemBytesMax) {
    throw updateTooLarge();
  }
  checkIndexKeys(table, after.item, "result");
  checkVectors(table, after.item);
  return after;
}

/** For one transaction of the store. `flush` must be called in the end. */
export class WriteExecutor {
  readonly #transaction: TableTransaction;
  readonly #now: Now;
  readonly #writer: ItemWriter;
  /** No write of items changes a schema. */
  readonly #tables = new Map<string, TableSchema>();

  constructor(transaction: TableTransaction, now: Now) {
    this.#transaction = transaction;
    this.#now = now;
    this.#writer = new ItemWriter(transaction, now);
  }

  /** A result for each action, or why none was executed. */
  execute(write: ItemWrite): readonly ActionResult[] | TableError {
    const { token, actions } = write;
    let plans: readonly Plan[];
    try {
      if (token !== undefined && isTokenUsed(this.#transaction, token, this.#now.clockMs)) {
        return actions.map((action) => this.#replay(write, action));
      }
      plans = this.#planAll(write);
    } catch (error) {
      if (error instanceof TableError) {
        return error;
      }
      throw error;
    }
    if (token !== undefined) {
      useToken(this.#transaction, token, this.#now.clockMs);
    }
    return plans.map((plan) => {
      const cost = this.#writer.write(plan.table, plan);
      const isDoubled = write.kind === "transaction";
      const charged = isDoubled ? { ...cost, tableUnits: 2 * cost.tableUnits } : cost;
      return this.#resultOf(write, plan, charged, false);
    });
  }

  flush(): void {
    this.#writer.flush();
  }

  #tableOf({ table: name, tableId }: Action): TableSchema {
    let table = this.#tables.get(name);
    if (table === undefined) {
      table = usableTable(this.#transaction, name);
      this.#tables.set(name, table);
    }
    if (tableId !== undefined && tableId !== table.id) {
      throw resourceNotFound();
    }
    return table;
  }

  #planAll({ kind, actions }: ItemWrite): readonly Plan[] {
    if (kind === "single") {
      return actions.map((action) => this.#plan(action, locate(this.#tableOf(action), action)));
    }
    // A missing table comes before all else.
    actions.forEach((action) => this.#tableOf(action));
    return kind === "batch" ? this.#planBatch(actions) : this.#planTransaction(actions);
  }

  #planBatch(actions: readonly Action[]): readonly Plan[] {
    const keys = actions.map((action) => {
      const table = this.#tableOf(action);
      if (!hasKey(table, keyedItemOf(action))) {
        throw keyMismatch();
      }
      return locate(table, action);
    });
    if (hasDuplicates(keys)) {
      throw duplicateKeys();
    }
    return actions.map((action, at) => this.#plan(action, keys[at] as Uint8Array));
  }

  #planTransaction(actions: readonly Action[]): readonly Plan[] {
    const keys = actions.map((action) => attempt(() => locate(this.#tableOf(action), action)));
    requireDistinctItems(keys);
    return allOrCancel(
      keys.map((key, at) =>
        key instanceof TableError ? key : attempt(() => this.#plan(actions[at] as Action, key)),
      ),
    );
  }

  #plan(action: Action, key: Uint8Array): Plan {
    const table = this.#tableOf(action);
    const before = readItemAt(this.#transaction, key);
    if (before !== undefined) {
      const passes = action.condition === undefined ? 0 : passesOfCondition(action.condition);
      this.#writer.expend(before.record.length + passes * before.sizeBytes);
    }
    checkCondition(action, before);
    return { action, table, key, before, after: itemAfter(table, action, before), isExpiry: false };
  }

  /** AWS answers from the items as they are now. */
  #replay(write: ItemWrite, action: Action): ActionResult {
    const table = this.#tableOf(action);
    const item = keyedItemOf(action);
    // The table may have been made anew since.
    if (!hasKey(table, item)) {
      throw resourceNotFound();
    }
    const key = itemKeyOf(table, item);
    const stored = readItemAt(this.#transaction, key);
    const plan = { action, table, key, before: stored, after: stored, isExpiry: false };
    return this.#resultOf(write, plan, readCostOf(table, stored, "transactional"), true);
  }

  #resultOf(write: ItemWrite, plan: Plan, cost: Cost, isReplay: boolean): ActionResult {
    const { action, table, before, after } = plan;
    const collectionBytes =
      write.measuresCollections === true && action.kind !== "check"
        ? this.#collectionBytesOf(table, keyedItemOf(action))
        : undefined;
    return { table, isReplay, before, after, cost, collectionBytes };
  }

  /** The items of the partition are counted, and taken to be of the table's average size. */
  #collectionBytesOf(table: TableSchema, item: Item): number | undefined {
    const localIds = table.indexes.filter(({ kind }) => kind === "local").map(({ id }) => id);
    if (localIds.length === 0) {
      return undefined;
    }
    const transaction = this.#transaction;
    const { itemCount, sizeBytes } = readCounts(transaction, table.id);
    const indexBytes = sumOf(localIds, (id) => readCounts(transaction, table.id, id).sizeBytes);
    const { start, end } = rangeOfPrefix(partitionPrefixOf(table, item));
    return (transaction.count(start, end) * (sizeBytes + indexBytes)) / Math.max(1, itemCount);
  }
}
