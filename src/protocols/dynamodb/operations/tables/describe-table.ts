// DescribeTable. Its counts are exact, and of the same moment as the schema.

import { existingTable, reportTable } from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { changeCatalog } from "./change-catalog.ts";
import { describe } from "./description.ts";
import { readTargetTable } from "./name-members.ts";

export const describeTable: Handler = async (input, context) => {
  const { executor, caller, region } = context;
  const name = readTargetTable(input, region);
  let report = await executor.read(caller, [name], (data) =>
    reportTable(data, existingTable(data, name)),
  );
  const { id, transition } = report.table;
  // A waiter is answered "active" at its first attempt. Whoever was refused is told why.
  if (transition === "UPDATING" || (transition === "CREATING" && !executor.hasRefused(id))) {
    report = await changeCatalog(context, { kind: "activateTable", name });
  }
  return { Table: describe(report, region) };
};
