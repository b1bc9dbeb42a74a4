// The table of API operations. What is not in it is refused as unknown.

import type { Handlers } from "../context.ts";
import { backupOperations } from "./backups/index.ts";
import { endpointOperations } from "./describe-endpoints.ts";
import { exportOperations } from "./export.ts";
import { itemOperations } from "./items/index.ts";
import { queryOperations } from "./queries/index.ts";
import { statementOperations } from "./statements/index.ts";
import { streamOperations } from "./streams/index.ts";
import { catalogOperations } from "./tables/index.ts";

const tableOperations: Handlers = {
  ...backupOperations,
  ...catalogOperations,
  ...endpointOperations,
  ...itemOperations,
  ...queryOperations,
  ...statementOperations,
};

/** By what stands before the dot in the header X-Amz-Target. */
export const operationsByTarget: Readonly<Record<string, Handlers>> = {
  DynamoDB_20120810: tableOperations,
  DynamoDBStreams_20120810: streamOperations,
  // AWS does not have these.
  Quorate: exportOperations,
};
