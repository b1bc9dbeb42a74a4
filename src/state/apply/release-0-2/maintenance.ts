// The rules by which release 0.2 maintained the data store below its own feature level. A restored
// cluster logs such maintenance even if no client writes (unmigrated-log.ts tells of the levels).

import { removedBytesMax, sweep, sweepFirst } from "../../keyspace/index.ts";
import { release02Level } from "../../../base/index.ts";

export interface MaintenanceRules {
  /** Whether the date follows the wall clocks of the members. */
  readonly correctsDate: boolean;
  readonly sweep: typeof sweep;
  /** What one entry may remove. */
  readonly bytesLeft: number;
}

const restoredWithAclUsersLevel = 17;

export function maintenanceRulesAt(level: number): MaintenanceRules {
  return {
    correctsDate: level >= restoredWithAclUsersLevel,
    sweep: level >= restoredWithAclUsersLevel ? sweep : sweepFirst,
    bytesLeft: level >= release02Level ? removedBytesMax : Number.POSITIVE_INFINITY,
  };
}
