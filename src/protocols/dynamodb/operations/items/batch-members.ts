// `RequestItems`, by which both batch operations name their tables.

import { validationError } from "../../errors.ts";
import {
  checkBatchTableNames,
  readStructure,
  type Structure,
  type Violations,
} from "../../validation/index.ts";

/** Each table as it was named, with what is asked of it. */
export function readRequestItems(
  input: Structure,
  violations: Violations,
  region: string,
): [tableName: string, request: unknown][] {
  const items = readStructure(input, "RequestItems");
  violations.required(items, "RequestItems");
  violations.length(items, "RequestItems", 1, 100);
  violations.throwIfAny();
  checkBatchTableNames(violations, items ?? {}, region);
  return Object.entries(items ?? {});
}

export function tooManyItems(operation: string): Error {
  return validationError(`Too many items requested for the ${operation} call`);
}
