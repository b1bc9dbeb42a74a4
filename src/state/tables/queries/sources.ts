// The table or index that a query or scan reads, and what may be asked of it.

import {
  allIndexesOf,
  type Index,
  keyAttributesOf,
  type SecondaryIndex,
  type TableSchema,
} from "../catalog/schema.ts";
import { type Condition, conditionPaths, type Projection } from "../expressions/index.ts";
import { hasKey } from "../items/index.ts";
import { invalidParameter, type TableError, validationError } from "../table-error.ts";
import type { Item } from "../values/index.ts";
import { inHashSetOrder } from "./hash-order.ts";

export interface Source {
  readonly table: TableSchema;
  /** Undefined for the table itself. */
  readonly index: SecondaryIndex | undefined;
}

export type ReadOperation = "Query" | "Scan";

export type Select =
  "SPECIFIC_ATTRIBUTES" | "COUNT" | "ALL_ATTRIBUTES" | "ALL_PROJECTED_ATTRIBUTES";

export interface Selection {
  readonly select?: Select | undefined;
  readonly projection?: Projection | undefined;
  readonly filter?: Condition | undefined;
  readonly isConsistent?: boolean | undefined;
}

/** Of any kind. Reads do not know one that is still being allocated. */
export function findIndex(table: TableSchema, name: string): Index {
  const index = allIndexesOf(table).find((each) => each.name === name);
  if (index === undefined || index.state === "allocating") {
    throw validationError(`The table does not have the specified index: ${name}`);
  }
  return index;
}

export function unsupportedOnIndex(operation: string): TableError {
  return validationError(`${operation} operation not supported on this index type`);
}

export function findSource(
  table: TableSchema,
  indexName: string | undefined,
  operation: ReadOperation,
): Source {
  const index = indexName === undefined ? undefined : findIndex(table, indexName);
  if (index?.kind === "vector") {
    throw unsupportedOnIndex(operation);
  }
  if (index?.state === "backfilling") {
    throw validationError(`Cannot read from backfilling global secondary index: ${index.name}`);
  }
  return { table, index };
}

/** Of the attributes that name a position in the source: the index's key and the table's. */
export function positionNamesOf({ table, index }: Source): Set<string> {
  const attributes = [...keyAttributesOf(index ?? table), ...keyAttributesOf(table)];
  return new Set(attributes.map(({ name }) => name));
}

/** Whether it has the attributes of a position, each of its type, and no others. */
export function isKeyOf(source: Source, key: Item): boolean {
  const { table, index } = source;
  return (
    hasKey(table, key) &&
    hasKey(index ?? table, key) &&
    Object.keys(key).length === positionNamesOf(source).size
  );
}

/** Those of the attributes that the source does not hold, as AWS's errors list them. */
export function unprojected(source: Source, names: readonly string[]): string[] {
  const projection = source.index?.projection;
  if (projection === undefined || projection.type === "ALL") {
    return [];
  }
  const held = positionNamesOf(source).union(new Set(projection.nonKeyAttributes));
  return inHashSetOrder(names.filter((name) => !held.has(name)));
}

function namesOf(paths: Projection | undefined): string[] {
  return paths?.map(([name]) => name) ?? [];
}

/** A query's filter may not name what its key conditions can. `member` is how AWS calls it. */
export function checkFilterKeys({ table, index }: Source, filter: Condition, member: string): void {
  const names = namesOf(conditionPaths(filter));
  const key = keyAttributesOf(index ?? table).find(({ name }) => names.includes(name));
  if (key !== undefined) {
    throw validationError(
      `${member} can only contain non-primary key attributes: Primary key attribute: ${key.name}`,
    );
  }
}

/** Only a local index fetches what it lacks from the table. Throws TableError. */
export function planRead(
  source: Source,
  { select, projection, filter, isConsistent }: Selection,
  operation: ReadOperation,
): { readonly fetchesItems: boolean; readonly isCountOnly: boolean } {
  const { index } = source;
  const isCountOnly = select === "COUNT";
  if (index === undefined) {
    return { fetchesItems: false, isCountOnly };
  }
  const isGlobal = index.kind === "global";
  if (isGlobal && isConsistent === true) {
    throw validationError("Consistent reads are not supported on global secondary indexes");
  }
  const lacksAll = select === "ALL_ATTRIBUTES" && index.projection.type !== "ALL";
  if (isGlobal && lacksAll) {
    throw invalidParameter(
      `Select type ALL_ATTRIBUTES is not supported for global secondary index ${index.name} ` +
        "because its projection type is not ALL",
    );
  }
  const lacking = unprojected(source, namesOf(projection));
  if (isGlobal && lacking.length > 0) {
    throw invalidParameter(
      `Global secondary index ${index.name} does not project [${lacking.join(", ")}]`,
    );
  }
  // A scan's filter finds such attributes absent.
  const unseen = unprojected(source, namesOf(filter && conditionPaths(filter)));
  if (operation === "Query" && unseen.length > 0) {
    throw invalidParameter(
      `Secondary index ${index.name} does not project one or more filter attributes: ` +
        `[${unseen.join(", ")}]`,
    );
  }
  return { fetchesItems: lacksAll || lacking.length > 0, isCountOnly };
}
