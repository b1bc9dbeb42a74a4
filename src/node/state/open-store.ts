// Opens the store from its engine. mvcc's Recovery does the work but cannot await; this file reads
// the records for it.

import { Recovery, storeConfigDefault } from "../../mvcc/index.ts";
import type { StoreConfig } from "../../mvcc/index.ts";
import type { ValueStore } from "../../mvcc/contract.ts";
import type { EngineReader } from "../../storage/engine.ts";
import { loading } from "./loading.ts";

/**
 * The store as the engine's last batch left it; an empty engine gives an empty store.
 * `budgetBytes`: the memory that it may use meanwhile, if another store has some of its budget.
 */
export async function openStore(
  engine: EngineReader,
  options: Partial<StoreConfig> = {},
  budgetBytes?: number,
): Promise<ValueStore> {
  const config = { ...storeConfigDefault, ...options };
  const [meta] = await engine.getMany([config.records.metaKey], { isExact: true });
  const recovery = new Recovery(config, meta, budgetBytes);
  for await (const rows of engine.scan(config.records.groupRange)) {
    recovery.addGroups(rows);
  }
  for await (const rows of engine.scan(recovery.redoRange())) {
    recovery.addBlocks(rows);
    await loading(engine, recovery, () => recovery.step());
  }
  return loading(engine, recovery, () => recovery.finish());
}
