// Reads and writes one item. Each write is conditional on what the user has seen.
//
// The writes use `Expected` and `AttributeUpdates`, since an expression has at most 4 KB, which an
// item with many attributes would exceed.

import { type Gateway, TableError } from "../gateway.ts";
import { attributeOf, isSame, type Item, keyNamesOf, keyOf, type Table } from "./items.ts";

export class ItemRequests {
  readonly #gateway: Gateway;
  readonly #table: Table;

  constructor(gateway: Gateway, table: Table) {
    this.#gateway = gateway;
    this.#table = table;
  }

  async get(Key: Item): Promise<Item | undefined> {
    const input = { TableName: this.#table.TableName, Key, ConsistentRead: true };
    return (await this.#gateway.callTables<{ Item?: Item }>("GetItem", input)).Item;
  }

  /**
   * False if the item is no longer as `seen`, which is undefined for none. Attributes that others
   * have added meanwhile are kept.
   */
  save(seen: Item | undefined, item: Item): Promise<boolean> {
    const keyNames = keyNamesOf(this.#table);
    if (seen === undefined) {
      return this.#write("PutItem", { Item: item, Expected: expected({}, keyNames) });
    }
    const names = [...new Set([...Object.keys(seen), ...Object.keys(item)])];
    const updates = names
      .filter((name) => !keyNames.includes(name))
      .filter((name) => !isSame(attributeOf(seen, name), attributeOf(item, name)))
      .map((name) => {
        const Value = attributeOf(item, name);
        return [name, Value === undefined ? { Action: "DELETE" } : { Action: "PUT", Value }];
      });
    return this.#write("UpdateItem", {
      Key: keyOf(this.#table, seen),
      Expected: expected(seen, names),
      ...(updates.length === 0 ? {} : { AttributeUpdates: Object.fromEntries(updates) }),
    });
  }

  /** False if the item is no longer as `seen`. */
  async delete(seen: Item): Promise<boolean> {
    const Key = keyOf(this.#table, seen);
    // No condition can say that an item has no further attributes.
    const now = await this.get(Key);
    return (
      Object.keys(now ?? {}).length === Object.keys(seen).length &&
      this.#write("DeleteItem", { Key, Expected: expected(seen, Object.keys(seen)) })
    );
  }

  async #write(operation: string, input: object): Promise<boolean> {
    try {
      await this.#gateway.callTables(operation, { TableName: this.#table.TableName, ...input });
      return true;
    } catch (error) {
      if (error instanceof TableError && error.type === "ConditionalCheckFailedException") {
        return false;
      }
      throw error;
    }
  }
}

function expected(seen: Item, names: readonly string[]): object {
  return Object.fromEntries(
    names.map((name) => {
      const Value = attributeOf(seen, name);
      return [name, Value === undefined ? { Exists: false } : { Value }];
    }),
  );
}
