// Opens the data store from its engine.

import { type FeatureLevel, MigratingStore, migrationKey } from "../../state/apply/index.ts";
import { dataRecords, type StoreConfig, storeConfigDefault } from "../../state/mvcc/index.ts";
import { metaKeys, RecordStore, retiredRange } from "../../state/records/index.ts";
import type { Engine, EngineReader } from "../../storage/engine/engine.ts";
import { openStore } from "./open-store.ts";

/**
 * What a start applies again in the history store of release 0.2. Its values are often small, and
 * it may have changed more pages than fit into memory. What is put there is there to be read.
 */
const historyConfig = {
  records: dataRecords,
  redoEventsMax: 500_000,
  redoKeysMany: 3_000_000,
  unreadBytesMin: Number.POSITIVE_INFINITY,
};

/** The arguments are those of `openStore`. */
export async function openData(
  engine: EngineReader & Pick<Engine, "write">,
  features: Pick<FeatureLevel, "value">,
  options: Partial<StoreConfig>,
  budgetBytes?: number,
): Promise<MigratingStore> {
  const [migration, ...meta] = await engine.getMany([migrationKey, ...metaKeys], { isExact: true });
  const retired: Uint8Array[] = [];
  for await (const rows of engine.scan(retiredRange)) {
    retired.push(...rows.map(([key]) => key));
  }
  // The stores are made small together, for tests.
  const { memoryBudgetBytes, pageSizeBytesMax, stepKeysMax } = {
    ...storeConfigDefault,
    ...options,
  };
  const config = {
    memoryBudgetBytes,
    pageBytesMax: pageSizeBytesMax / 2,
    stepRows: 16 * stepKeysMax,
  };
  const isCopied = meta[0] !== undefined && migration === undefined;
  const history = isCopied
    ? undefined
    : await openStore(engine, { ...options, ...historyConfig }, budgetBytes);
  return new MigratingStore(
    new RecordStore(config, { meta, retired }),
    history,
    features,
    migration,
  );
}
