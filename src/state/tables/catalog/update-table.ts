// Applies the changes of an UpdateTable request, all or none.

import type { Now, TableTransaction } from "../maintenance/job.ts";
import { closeStream, openStream } from "../streams/streams.ts";
import { validationError } from "../table-error.ts";
import { putTable } from "./catalog.ts";
import { checkIndexes } from "./index-rules.ts";
import {
  allIndexesOf,
  type Index,
  type IndexDefinition,
  type StreamViewType,
  type TableClass,
  type TableSchema,
  type TableSettings,
} from "./schema.ts";
import { beginTransition } from "./transitions.ts";
import { type CapacityChange, changeCapacity } from "./update-capacity.ts";
import { addIndex, dropIndex, existingIndex } from "./update-indexes.ts";

/** What is absent stays as it is. */
export interface TableChange {
  readonly capacity?: CapacityChange | undefined;
  readonly addedIndex?: IndexDefinition | undefined;
  readonly droppedIndex?: Pick<Index, "kind" | "name"> | undefined;
  /** Without a view type it is disabled. */
  readonly stream?: { readonly viewType?: StreamViewType | undefined } | undefined;
  /** Without a key it is disabled. */
  readonly encryption?: { readonly key?: string | undefined } | undefined;
  readonly isProtected?: boolean | undefined;
  readonly tableClass?: TableClass | undefined;
}

function changeSettings(old: TableSettings, change: TableChange): TableSettings {
  return {
    ...old,
    isProtected: change.isProtected ?? old.isProtected,
    tableClass: change.tableClass ?? old.tableClass,
    encryptionKey: change.encryption ? change.encryption.key : old.encryptionKey,
  };
}

function changeStream(
  transaction: TableTransaction,
  table: TableSchema,
  viewType: StreamViewType | undefined,
  now: Now,
): TableSchema {
  const { stream, name } = table;
  if (viewType !== undefined) {
    if (stream?.isEnabled === true) {
      throw validationError(`Table already has an enabled stream: TableName: ${name}`);
    }
    return { ...table, stream: openStream(transaction, table, viewType, now) };
  }
  if (stream?.isEnabled !== true) {
    throw validationError(`Table has no stream to disable: TableName: ${name}`);
  }
  closeStream(transaction, table, now);
  return { ...table, stream: { ...stream, isEnabled: false } };
}

/** Throws TableError, after which the transaction must be rolled back. */
export function updateTable(
  transaction: TableTransaction,
  old: TableSchema,
  change: TableChange,
  now: Now,
): TableSchema {
  const { capacity, addedIndex, droppedIndex, stream } = change;
  let table: TableSchema = { ...old, settings: changeSettings(old.settings, change) };
  if (droppedIndex !== undefined) {
    const index = existingIndex(table, droppedIndex.kind, droppedIndex.name);
    table = dropIndex(transaction, table, index, now);
  }
  if (capacity !== undefined) {
    table = changeCapacity(table, capacity, now.unixMs);
    table = beginTransition(transaction, table, "UPDATING", now);
  }
  if (addedIndex !== undefined) {
    table = addIndex(transaction, table, addedIndex, now);
  }
  checkIndexes(allIndexesOf(table), table.settings.capacity.provisioned !== undefined);
  if (stream !== undefined) {
    table = changeStream(transaction, table, stream.viewType, now);
  }
  putTable(transaction, table);
  return table;
}
