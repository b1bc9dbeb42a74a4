// Tells without a member whether a table could be created, and would take an item. quoratectl
// checks an import by this, so that it has no rules of its own.

import {
  allIndexesOf,
  checkPut,
  StoredItem,
  TableError,
  type TableSchema,
} from "../../state/tables/index.ts";
import type { Input } from "./context.ts";
import { DynamoDbError } from "./errors.ts";
import { readDefinition } from "./operations/tables/create-table.ts";
import { readTargetTable } from "./operations/tables/name-members.ts";
import { readAttributes } from "./validation/index.ts";

export interface CheckedItem {
  /** Equal for items with the same key. */
  readonly key: string;
  /** Global and vector indexes, which can be added to a table that has the item. */
  readonly refusingIndexes: readonly string[];
}

/** In what JSON.stringify writes, only half of a surrogate pair is escaped so. */
const loneSurrogate = /(?<!\\)(?:\\\\)*\\ud[89a-f]/;

/** The result, or the text of a refusal. */
function unlessRefused<T extends object>(work: () => T): T | string {
  try {
    return work();
  } catch (error) {
    if (error instanceof TableError || error instanceof DynamoDbError) {
      return error.message;
    }
    throw error;
  }
}

export class ItemCheck {
  /** With the local indexes, which cannot be added later. */
  readonly #table: TableSchema;
  /** By the name of each other index, a table that has only this one. */
  readonly #withIndex: readonly (readonly [string, TableSchema])[];

  private constructor(creation: Input) {
    const definition = readDefinition(creation, readTargetTable(creation, ""));
    const all = definition.indexes.map((index) => ({ ...index, id: 0, state: "active" as const }));
    const tableWith = (indexes: typeof all): TableSchema => ({
      ...definition,
      id: 0,
      uuid: "",
      createdUnixMs: 0,
      indexes: indexes.filter((index) => index.kind !== "vector"),
      vectorIndexes: indexes.filter((index) => index.kind === "vector"),
    });
    this.#table = tableWith(all.filter(({ kind }) => kind === "local"));
    this.#withIndex = allIndexesOf(tableWith(all))
      .filter(({ kind }) => kind !== "local")
      .map(({ name }) => [name, tableWith(all.filter((index) => index.name === name))]);
  }

  /** Of the input of CreateTable; or why that is refused. */
  static of(creation: Input): ItemCheck | string {
    return unlessRefused(() => new ItemCheck(creation));
  }

  /** Or why it is refused. */
  check(json: unknown): CheckedItem | string {
    return unlessRefused(() => {
      const stored = StoredItem.of(readAttributes(json));
      if (loneSurrogate.test(JSON.stringify(json))) {
        throw new DynamoDbError("SerializationException", "it has text that is not Unicode");
      }
      return {
        key: Buffer.from(checkPut(this.#table, stored)).toString("latin1"),
        refusingIndexes: this.#withIndex
          .filter(([, table]) => typeof unlessRefused(() => checkPut(table, stored)) === "string")
          .map(([name]) => name),
      };
    });
  }
}
