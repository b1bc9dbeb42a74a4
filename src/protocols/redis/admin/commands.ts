// All commands that are not on data.

import { aclCommand } from "./acl/acl-command.ts";
import { clientCommand } from "./clients/client-commands.ts";
import { clusterCommands } from "./cluster/cluster-commands.ts";
import type { SessionCommand } from "./command.ts";
import { commandCommand } from "./command-command.ts";
import { connectionCommands } from "./clients/connection-commands.ts";
import { diagnosticCommands } from "./diagnostic-commands.ts";
import { exportCommand } from "./export-command.ts";
import { latencyCommand } from "./latency-command.ts";
import { pubsubCommands } from "./pubsub-commands.ts";
import { sentinelCommand } from "./cluster/sentinel-commands.ts";
import { serverCommands } from "./server-commands.ts";
import { slowlogCommand } from "./slowlog-command.ts";
import { transactionCommands } from "./transaction.ts";

export const sessionCommands: readonly SessionCommand[] = [
  ...connectionCommands,
  clientCommand,
  commandCommand,
  ...serverCommands,
  aclCommand,
  slowlogCommand,
  latencyCommand,
  exportCommand,
  ...diagnosticCommands,
  ...transactionCommands,
  ...pubsubCommands,
  ...clusterCommands,
  sentinelCommand,
];
