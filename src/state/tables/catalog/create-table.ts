// Adds a table to the catalog.

import { md5 } from "@noble/hashes/legacy.js";
import { bytesToHex, utf8 } from "../../../base/index.ts";
import type { Now, TableTransaction } from "../maintenance/job.ts";
import { openStream } from "../streams/streams.ts";
import { TableError } from "../table-error.ts";
import { countTables, findTable, nextId, putTable } from "./catalog.ts";
import type {
  IndexDefinition,
  KeySchema,
  RestoreSummary,
  StreamViewType,
  TableSchema,
  TableSettings,
} from "./schema.ts";
import { changeTags, type Tag } from "./tags.ts";
import { beginTransition } from "./transitions.ts";

/** @limit dynamodb: Tables. CreateTable fails with LimitExceededException. */
const tablesMax = 10_000;

export interface TableDefinition extends KeySchema {
  readonly name: string;
  readonly indexes: readonly IndexDefinition[];
  readonly settings: TableSettings;
  readonly streamViewType?: StreamViewType | undefined;
  readonly tags: readonly Tag[];
  readonly restore?: RestoreSummary | undefined;
}

/** A name-based one, of version 3: every member must come to the same. */
function uuidOf(text: string): string {
  const digits = bytesToHex(md5(utf8(text)));
  return digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-3$3-8$4-");
}

/** The definition has passed `checkIndexes`. Throws TableError. */
export function createTable(
  transaction: TableTransaction,
  definition: TableDefinition,
  now: Now,
): TableSchema {
  const { name, settings, streamViewType, restore } = definition;
  if (findTable(transaction, name) !== undefined) {
    throw new TableError("ResourceInUseException", `Table already exists: ${name}`);
  }
  if (countTables(transaction) >= tablesMax) {
    const message = `Subscriber limit exceeded: There is a limit of ${tablesMax} tables per subscriber`;
    throw new TableError("LimitExceededException", message);
  }
  const id = nextId(transaction);
  const indexes = definition.indexes.map((index) => ({
    ...index,
    id: nextId(transaction),
    state: "active" as const,
  }));
  const isPayPerRequest = settings.capacity.provisioned === undefined;
  let table: TableSchema = {
    id,
    name,
    uuid: uuidOf(`${id} ${now.unixMs} ${name}`),
    createdUnixMs: now.unixMs,
    partitionKey: definition.partitionKey,
    sortKey: definition.sortKey,
    indexes: indexes.filter((index) => index.kind !== "vector"),
    vectorIndexes: indexes.filter((index) => index.kind === "vector"),
    restore,
    settings: { ...settings, payPerRequestSinceMs: isPayPerRequest ? now.unixMs : undefined },
  };
  if (restore === undefined) {
    table = beginTransition(transaction, table, "CREATING", now);
  }
  if (streamViewType !== undefined) {
    table = { ...table, stream: openStream(transaction, table, streamViewType, now) };
  }
  putTable(transaction, table);
  changeTags(transaction, id, definition.tags);
  return table;
}
