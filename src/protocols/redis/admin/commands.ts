// The list of all commands that clients may send.

import { commands } from "../commands/index.ts";
import type { CommandSpec } from "../commands/spec.ts";
import { aclCommand } from "./acl/acl-command.ts";
import { clientCommand } from "./clients/client-commands.ts";
import { connectionCommands } from "./clients/connection-commands.ts";
import { clusterCommands } from "./cluster/cluster-commands.ts";
import { sentinelCommand } from "./cluster/sentinel-commands.ts";
import { waitCommands } from "./cluster/wait-commands.ts";
import type { SessionCommand } from "./command.ts";
import { commandCommand } from "./command-command.ts";
import { CommandTable } from "./command-table.ts";
import { diagnosticCommands } from "./diagnostic-commands.ts";
import { exportCommand } from "./export-command.ts";
import { importCommands } from "./import-command.ts";
import { keyUseInterceptor } from "./key-use.ts";
import { latencyCommand } from "./latency-command.ts";
import { pubsubCommands } from "./pubsub-commands.ts";
import { scriptDebugInterceptor } from "./script-debugger.ts";
import { configCommand, serverCommands } from "./server-commands.ts";
import { slowlogCommand } from "./slowlog-command.ts";
import { transactionCommands } from "./transaction.ts";

export const sessionCommands: readonly SessionCommand[] = [
  ...connectionCommands,
  clientCommand,
  commandCommand,
  configCommand,
  ...serverCommands,
  aclCommand,
  slowlogCommand,
  latencyCommand,
  exportCommand,
  ...importCommands,
  ...diagnosticCommands,
  ...transactionCommands,
  ...pubsubCommands,
  ...clusterCommands,
  sentinelCommand,
  ...waitCommands,
];

const interceptors = [keyUseInterceptor, scriptDebugInterceptor];

export const allCommands: readonly CommandSpec[] = [...commands.values(), ...sessionCommands];

/**
 * The names of those whose replies wait for something to happen, so that their time says nothing.
 */
export const waitingCommands: ReadonlySet<string> = new Set(
  [
    ...commands.values().filter(({ waits }) => waits !== undefined),
    ...sessionCommands.filter(({ traits }) => traits.includes("sleeps")),
  ].map(({ name }) => name),
);

export function createCommandTable(): CommandTable {
  return new CommandTable([
    ...commands.values().map((spec) => ({
      spec,
      onSession: undefined,
      onData: spec,
      interceptor: interceptors.find(({ command }) => command === spec),
    })),
    ...sessionCommands.map((spec) => ({
      spec,
      onSession: spec,
      onData: undefined,
      interceptor: undefined,
    })),
  ]);
}
