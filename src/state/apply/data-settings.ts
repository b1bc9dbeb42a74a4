// Stores the settings of the data store that clients change while the cluster runs. They are a
// record of it, so all members agree on them, and backups include them.

import type { DataReader } from "../records/contract.ts";
import { evictionPolicies, settingsKey } from "../keyspace/index.ts";
import { DataSettings } from "../../wire/index.ts";
import type { DataSettingsResult, DataStoreSettings } from "./command.ts";
import type { ReplicatedParts } from "./definition.ts";

export function encodeSettings(settings: Partial<DataStoreSettings>): Uint8Array {
  const { evictionPolicy, maxBytes } = settings;
  return DataSettings.encode({
    evictionPolicy: evictionPolicy === undefined ? 0 : 1 + evictionPolicies.indexOf(evictionPolicy),
    hasMaxBytes: maxBytes !== undefined,
    maxBytes: maxBytes ?? 0,
  });
}

export function readSettings(data: DataReader): DataStoreSettings {
  const record = data.value(settingsKey);
  const stored = record === undefined ? DataSettings.create() : DataSettings.decode(record);
  return {
    evictionPolicy: evictionPolicies[stored.evictionPolicy - 1],
    maxBytes: stored.maxBytes,
  };
}

/** Changes those that the request names. */
export function changeSettings(
  { data }: ReplicatedParts,
  { evictionPolicy, hasMaxBytes, maxBytes }: DataSettings,
): DataSettingsResult {
  const settings = data.transact((transaction) => {
    const before = readSettings(transaction);
    const after = {
      evictionPolicy: evictionPolicies[evictionPolicy - 1] ?? before.evictionPolicy,
      maxBytes: hasMaxBytes ? maxBytes : before.maxBytes,
    };
    transaction.put(settingsKey, encodeSettings(after));
    return after;
  });
  return { kind: "dataSettings", revision: data.revision, settings };
}
