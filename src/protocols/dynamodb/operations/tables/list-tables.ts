// ListTables. With authentication it lists the tables that the caller may read or write.

import { permissionsOf } from "../../../../admission/index.ts";
import { listTableNames, tableKeyRange } from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { readInteger, readString, Violations } from "../../validation/index.ts";
import { checkName } from "./name-members.ts";

const pageNamesMax = 100;

export const listTables: Handler = (input, { executor, handle, caller }) => {
  const violations = new Violations();
  const start = readString(input, "ExclusiveStartTableName");
  const limit = readInteger(input, "Limit") ?? pageNamesMax;
  checkName(violations, start, "exclusiveStartTableName");
  violations.range(limit, "limit", 1, pageNamesMax);
  violations.throwIfAny();
  const isVisible = (name: string): boolean => {
    const { read, write } = permissionsOf(handle.auth, caller);
    const { key, rangeEnd } = tableKeyRange(name);
    return read(key, rangeEnd) === undefined || write(key, rangeEnd) === undefined;
  };
  return executor.read(caller, [], (data) => {
    // One name beyond the page tells whether there is another page.
    const names: string[] = [];
    for (let after = start ?? ""; names.length <= limit;) {
      const found = listTableNames(data, after, pageNamesMax + 1);
      names.push(...found.filter(isVisible));
      if (found.length <= pageNamesMax) {
        break;
      }
      after = found.at(-1) as string;
    }
    return {
      TableNames: names.slice(0, limit),
      LastEvaluatedTableName: names.length > limit ? names[limit - 1] : undefined,
    };
  });
};
