// `TransactItems`, and the members that the actions of both kinds of transaction share.

import {
  asStructure,
  checkTableName,
  readList,
  readString,
  type Structure,
  Violations,
} from "../../validation/index.ts";

/** @limit dynamodb: Actions in a transaction. It is refused. */
export const actionsMax = 100;

export function readTransactItems(input: Structure): Structure[] {
  const violations = new Violations();
  const list = violations.required(readList(input, "TransactItems"), "TransactItems");
  violations.length(list, "TransactItems", 1, actionsMax);
  violations.throwIfAny();
  return list.map((element) => asStructure(element ?? {}));
}

/** Of the action at that index, such as `transactItems.1.member.conditionCheck`. */
export function actionPathOf(at: number, member: string): string {
  return `transactItems.${at + 1}.member.${member.charAt(0).toLowerCase()}${member.slice(1)}`;
}

/** As it was given. */
export function readActionTableName(
  action: Structure,
  path: string,
  violations: Violations,
  region: string,
): string {
  const name = violations.required(readString(action, "TableName"), `${path}.tableName`);
  checkTableName(violations, name, `${path}.tableName`, region);
  return name;
}
