// Reads figures about the keys, for MEMORY USAGE and INFO.

import { newestFeatureLevel } from "../../../base/index.ts";
import { expiringKeys } from "../../../state/keyspace/index.ts";
import { usageOf } from "../commands/keys/memory-usage.ts";
import { rangeOfKey } from "../commands/permissions/roles.ts";
import type { KeyspaceInfo } from "./contract.ts";
import type { StateReads } from "./state-reads.ts";

export function keyspaceInfoOf(state: StateReads): KeyspaceInfo {
  return {
    usage: async (caller, databaseIndex, key, samples) =>
      state.run(caller, [rangeOfKey(databaseIndex, key)], ({ keySpace }) =>
        usageOf(keySpace.database(databaseIndex), key, samples, newestFeatureLevel),
      ),
    expiringKeys: async (caller) =>
      state.run(caller, [], ({ nowMs, keySpace }) => expiringKeys(keySpace, nowMs)),
  };
}
