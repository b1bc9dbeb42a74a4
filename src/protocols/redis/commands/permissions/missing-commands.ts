// Commands that only Redis has. ACL rules may name them, so that its users can be taken over.

import type { Category } from "../spec.ts";

const administration: readonly Category[] = ["admin", "dangerous", "slow"];

const clusterAdministration =
  "addslots addslotsrange bumpepoch count-failure-reports delslots delslotsrange failover " +
  "flushslots forget meet replicate reset saveconfig set-config-epoch setslot";

/** Their ACL categories, by their full names. */
export const missingCommands: ReadonlyMap<string, readonly Category[]> = new Map([
  ...clusterAdministration.split(" ").map((name) => [`cluster|${name}`, administration] as const),
  ["cluster|countkeysinslot", ["slow"]],
  ["cluster|getkeysinslot", ["slow"]],
  ["pfdebug", [...administration, "hyperloglog", "write"]],
  ["pfselftest", [...administration, "hyperloglog"]],
  ["restore-asking", ["dangerous", "keyspace", "slow", "write"]],
  ["script|debug", ["scripting", "slow"]],
]);
