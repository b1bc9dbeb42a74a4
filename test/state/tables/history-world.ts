// Tables in a data store in memory, whose time and background work a test moves by hand.

import { fromUtf8 } from "../../../src/base/index.ts";
import {
  applyBackupCommand,
  applyCatalogCommand,
  type BackupCommand,
  type BackupCommandKind,
  type BackupResults,
  type CatalogCommand,
  discardTable,
  existingTable,
  type Item,
  itemKeyOf,
  ItemWriter,
  noteDateCorrection,
  type Now,
  prefixOf,
  rangeOfPrefix,
  readItemAt,
  recordKey,
  type RecordKind,
  removeTable,
  runJobs,
  StoredItem,
  type TableDefinition,
  type TableSchema,
  tableTrash,
} from "../../../src/state/tables/index.ts";
import { TypeWorld } from "../keyspace/type-world.ts";

export const hourMs: number = 60 * 60 * 1000;
export const dayMs: number = 24 * hourMs;

/** Its items are `{id, text}`, and its index is by the text. */
export function definitionOf(name: string, own: Partial<TableDefinition> = {}): TableDefinition {
  return {
    name,
    partitionKey: [{ name: "id", type: "S" }],
    sortKey: [],
    indexes: [
      {
        kind: "global",
        name: "byText",
        partitionKey: [{ name: "text", type: "S" }],
        sortKey: [],
        projection: { type: "KEYS_ONLY", nonKeyAttributes: [] },
        capacity: {},
      },
    ],
    settings: { capacity: {}, isProtected: false },
    tags: [],
    ...own,
  };
}

export class HistoryWorld {
  readonly store: TypeWorld["store"] = new TypeWorld().store;
  clockMs = 1_000;
  dateOffsetMs = 1_800_000_000_000;

  get now(): Now {
    return { clockMs: this.clockMs, unixMs: this.clockMs + this.dateOffsetMs };
  }

  correctDate(byMs: number): void {
    this.store.transact((transaction) => noteDateCorrection(transaction, this.now));
    this.dateOffsetMs += byMs;
  }

  table(name: string): TableSchema {
    return existingTable(this.store, name);
  }

  catalog(command: CatalogCommand): void {
    this.store.transact((transaction) => applyCatalogCommand(transaction, command, this.now));
  }

  create(name: string, own: Partial<TableDefinition> = {}): void {
    this.catalog({ kind: "createTable", ...definitionOf(name, own) });
    this.catalog({ kind: "activateTable", name });
  }

  /** Frees its name at once, while its records still wait to be dropped. */
  delete(name: string): void {
    this.catalog({ kind: "deleteTable", name });
    this.store.transact((transaction) => {
      removeTable(transaction, this.table(name));
      for (const entry of tableTrash.oldest(transaction, 1)) {
        discardTable(transaction, entry, this.now);
      }
    });
  }

  apply<Kind extends BackupCommandKind>(
    command: BackupCommand & { readonly kind: Kind },
  ): BackupResults[Kind] {
    const value = this.store.transact((transaction) =>
      applyBackupCommand<BackupCommandKind>(transaction, command, this.now),
    );
    return value as BackupResults[Kind];
  }

  /** Without a text it deletes the item. */
  write(name: string, id: string, text?: string, more: Item = {}): void {
    const table = this.table(name);
    const key = itemKeyOf(table, { id: { S: id } });
    const after =
      text === undefined ? undefined : StoredItem.of({ id: { S: id }, text: { S: text }, ...more });
    this.store.transact((transaction) => {
      const writer = new ItemWriter(transaction, this.now);
      writer.write(table, { key, before: readItemAt(transaction, key), after, isExpiry: false });
      writer.flush();
    });
  }

  /** Takes one step of background work. Returns whether any was due. */
  step(): boolean {
    const parts = { isLong: false, begin: () => undefined };
    const value = this.store.transact((transaction) => runJobs(transaction, this.now, 1, parts));
    return value.stepCount > 0;
  }

  /** Lets the time pass, and does all work that is due then. */
  settle(passedMs = 0): void {
    this.clockMs += passedMs;
    while (this.step()) {
      // Each step schedules the next.
    }
  }

  /** The texts by the ids. */
  texts(name: string): Map<string, string> {
    const { start, end } = rangeOfPrefix(prefixOf(this.table(name)));
    return new Map(
      this.store.rows(start, end, 100_000, false).map(({ value }) => {
        const { id, text } = JSON.parse(fromUtf8(StoredItem.fromRecord(value).json)) as Record<
          "id" | "text",
          { S: string }
        >;
        return [id.S, text.S];
      }),
    );
  }

  count(kind: RecordKind, ids: readonly number[] = []): number {
    const { start, end } = rangeOfPrefix(recordKey(kind, ids));
    return this.store.count(start, end);
  }
}
