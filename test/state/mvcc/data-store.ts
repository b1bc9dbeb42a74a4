import type { ValueStore } from "../../../src/state/mvcc/contract.ts";
import { dataRecords, Recovery, storeConfigDefault } from "../../../src/state/mvcc/index.ts";

/** A data store in memory, with nothing in it. */
export function emptyDataStore(): ValueStore {
  return new Recovery({ ...storeConfigDefault, records: dataRecords }, undefined).finish();
}
