// What the indexes of one table must satisfy together, when it is created and when it is changed.

import { invalidParameter } from "../table-error.ts";
import type { IndexDefinition } from "./schema.ts";

/** @limit dynamodb: Local secondary indexes of a table. More are refused. */
const localIndexesMax = 5;
/** @limit dynamodb: Global secondary indexes of a table. More are refused. */
const globalIndexesMax = 20;
/** @limit dynamodb: Vector indexes of a table. More are refused. */
const vectorIndexesMax = 5;
const countsMax = { local: localIndexesMax, global: globalIndexesMax, vector: vectorIndexesMax };
const projectedAttributesMax = 100;

const tooManyTexts = {
  local: `Number of LocalSecondaryIndexes exceeds per-table limit of ${countsMax.local}`,
  global: `GlobalSecondaryIndex count exceeds the per-table limit of ${countsMax.global}`,
  vector: `VectorIndex count exceeds the per-table limit of ${countsMax.vector}`,
};

/** Throws TableError. */
export function checkIndexes(indexes: readonly IndexDefinition[], isProvisioned: boolean): void {
  const counts = { local: 0, global: 0, vector: 0 };
  const names = new Set<string>();
  let projected = 0;
  for (const { kind, name, projection } of indexes) {
    if (names.has(name)) {
      throw invalidParameter(`Duplicate index name: ${name}`);
    }
    if (++counts[kind] > countsMax[kind]) {
      throw invalidParameter(tooManyTexts[kind]);
    }
    names.add(name);
    projected += projection.nonKeyAttributes.length;
  }
  if (projected > projectedAttributesMax) {
    throw invalidParameter(
      `Number of projected attributes in all indexes exceeds limit of ${projectedAttributesMax}, ` +
        `number of projected attributes:${projected}`,
    );
  }
  checkVectorIndexes(indexes, isProvisioned);
}

function checkVectorIndexes(indexes: readonly IndexDefinition[], isProvisioned: boolean): void {
  const dimensionsOf = new Map<string, number>();
  for (const index of indexes.filter((it) => it.kind === "vector")) {
    const { vectorAttribute, dimensions } = index;
    if (isProvisioned) {
      throw invalidParameter("Vector indexes are only supported for PAY_PER_REQUEST tables");
    }
    if ((dimensionsOf.get(vectorAttribute) ?? dimensions) !== dimensions) {
      throw invalidParameter(
        `Conflicting attribute definition for '${vectorAttribute}'. All VectorIndexes on the ` +
          "same vector attribute must use the same dimensions.",
      );
    }
    dimensionsOf.set(vectorAttribute, dimensions);
  }
}
