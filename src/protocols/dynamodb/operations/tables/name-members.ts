// Reads the names of tables and indexes as operations on tables do. They word their refusals
// otherwise than those on items, and refuse another account before anything else.

import { validationError } from "../../errors.ts";
import {
  arnFormatRule,
  arnViolationOf,
  isArn,
  namePattern,
  resolveTableName,
} from "../../table-names.ts";
import {
  checkTableName,
  errorsDetected,
  readString,
  type Structure,
  Violations,
} from "../../validation/index.ts";

const wholeName = new RegExp(`^${namePattern}$`);

/** The name of the table that a member stands for. */
export function readTargetTable(input: Structure, region: string, member = "TableName"): string {
  const given = readString(input, member);
  if (given === undefined) {
    throw validationError(
      `The parameter '${member}' is required but was not present in the request`,
    );
  }
  const fault = isArn(given) ? arnViolationOf(given, region) : undefined;
  if (fault !== undefined && fault !== arnFormatRule) {
    throw errorsDetected([`${fault} in '${given}'`]);
  }
  const violations = new Violations();
  checkTableName(violations, given, member.charAt(0).toLowerCase() + member.slice(1), region);
  violations.throwIfAny();
  return resolveTableName(given);
}

/** Of an index, or the table at which a list goes on. These are counted in characters. */
export function checkName(violations: Violations, name: string | undefined, path: string): void {
  violations.pattern(name, path, wholeName);
  // So many code units are too long in any case.
  const length = name === undefined ? 3 : Array.from(name.slice(0, 1024)).length;
  if (length < 3) {
    violations.add(name, path, "Member must have length greater than or equal to 3");
  } else if (length > 255) {
    violations.add(name, path, "Member must have length less than or equal to 255");
  }
}

export function readIndexName(input: Structure, path: string, violations: Violations): string {
  const name = violations.required(readString(input, "IndexName"), `${path}.indexName`);
  checkName(violations, name, `${path}.indexName`);
  return name;
}

export function readAttributeName(input: Structure, path: string, violations: Violations): string {
  const name = violations.required(readString(input, "AttributeName"), `${path}.attributeName`);
  violations.length(name, `${path}.attributeName`, 1, 255);
  return name;
}

/** The path of an element of a list in AWS's messages. */
export function memberPath(listPath: string, at: number): string {
  return `${listPath}.${at + 1}.member`;
}
