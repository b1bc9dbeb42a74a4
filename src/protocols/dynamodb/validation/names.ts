// Checks the names by which operations on items mean a table. Each may be an ARN.

import { arnViolationOf, batchKeyRule, isArn, isValidName, namePattern } from "../table-names.ts";
import { Violations } from "./constraints.ts";
import { readString, type Structure } from "./members.ts";

const wholeName = new RegExp(`^${namePattern}$`);
const lengthMinRule = "Member must have length greater than or equal to 3";
const lengthMaxRule = "Member must have length less than or equal to 255";
const patternRule = `Member must satisfy regular expression pattern: ${namePattern}`;

/** The older layer counts `length` in UTF-16, the current one in characters. */
function brokenRulesOf(name: string, region: string, length: number): string[] {
  const rules = isArn(name)
    ? [arnViolationOf(name, region)]
    : [
        length < 3 && lengthMinRule,
        length > 255 && lengthMaxRule,
        !wholeName.test(name) && patternRule,
      ];
  return rules.filter((rule) => typeof rule === "string");
}

/** Lists every rule that it breaks, as the older layer and transactions do. */
export function checkTableName(
  violations: Violations,
  name: string | undefined,
  path: string,
  region: string,
): void {
  if (name !== undefined && !isValidName(name)) {
    brokenRulesOf(name, region, name.length).forEach((rule) => violations.add(name, path, rule));
  }
}

/**
 * `TableName` as it was given, which the current layer checks before all other members. It reports
 * the first broken rule, but on UpdateItem all of them, the pattern first.
 */
export function readTableName(input: Structure, region: string, listsAll = false): string {
  const name = readString(input, "TableName");
  if (name !== undefined && isValidName(name)) {
    return name;
  }
  const violations = new Violations();
  const given = violations.required(name, "tableName");
  violations.length(name, "TableName", 1);
  violations.throwIfAny();
  // So many code units are too long in any case.
  const rules = brokenRulesOf(given, region, Array.from(given.slice(0, 1024)).length);
  for (const rule of listsAll ? rules.toReversed() : rules.slice(0, 1)) {
    violations.add(given, "tableName", rule);
  }
  violations.throwIfAny();
  return given;
}

/** The keys of `RequestItems`, which share one violation. */
export function checkBatchTableNames(
  violations: Violations,
  items: Structure,
  region: string,
): void {
  const invalid = Object.keys(items).find((name) => brokenRulesOf(name, region, name.length)[0]);
  if (invalid !== undefined) {
    const nameRule = `Map keys must satisfy constraint: [${lengthMaxRule}, ${lengthMinRule}, ${patternRule}]`;
    violations.add(items, "requestItems", isArn(invalid) ? batchKeyRule : nameRule);
  }
}
