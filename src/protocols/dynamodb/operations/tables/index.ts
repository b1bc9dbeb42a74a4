// The operations on tables themselves, which AWS calls the control plane.

import type { Handler, Handlers } from "../../context.ts";
import { changeCatalog } from "./change-catalog.ts";
import { createTable } from "./create-table.ts";
import { describeTable } from "./describe-table.ts";
import { describeBriefly } from "./description.ts";
import { listTables } from "./list-tables.ts";
import { readTargetTable } from "./name-members.ts";
import { listTagsOfResource, tagResource, untagResource } from "./tags.ts";
import { describeTimeToLive, updateTimeToLive } from "./time-to-live.ts";
import { updateTable } from "./update-table.ts";

const deleteTable: Handler = async (input, context) => {
  const name = readTargetTable(input, context.region);
  const report = await changeCatalog(context, { kind: "deleteTable", name });
  return { TableDescription: describeBriefly(report, context.region) };
};

/** Those of a new account at AWS. Nothing is throttled here. */
const describeLimits: Handler = () => ({
  AccountMaxReadCapacityUnits: 80_000,
  AccountMaxWriteCapacityUnits: 80_000,
  TableMaxReadCapacityUnits: 40_000,
  TableMaxWriteCapacityUnits: 40_000,
});

export const catalogOperations: Handlers = {
  CreateTable: createTable,
  DeleteTable: deleteTable,
  DescribeLimits: describeLimits,
  DescribeTable: describeTable,
  DescribeTimeToLive: describeTimeToLive,
  ListTables: listTables,
  ListTagsOfResource: listTagsOfResource,
  TagResource: tagResource,
  UntagResource: untagResource,
  UpdateTable: updateTable,
  UpdateTimeToLive: updateTimeToLive,
};
