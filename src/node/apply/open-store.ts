// Opens the store from its engine. mvcc's RedoPlan and Recovery do the work but cannot await; this
// file reads and writes the records for them.

import { Recovery, RedoPlan, storeConfigDefault } from "../../state/mvcc/index.ts";
import type { RedoPart, StoreConfig } from "../../state/mvcc/index.ts";
import type { ValueStore } from "../../state/mvcc/contract.ts";
import type { Engine, EngineReader } from "../../storage/engine/engine.ts";
import { loading } from "../loading/loading.ts";

/**
 * The store as the engine's last batch left it; an empty engine gives an empty store.
 * `budgetBytes`: the memory that it may use meanwhile, if that differs from its own budget. Changed
 * pages that do not fit are written.
 */
export async function openStore(
  engine: EngineReader & Pick<Engine, "write">,
  options: Partial<StoreConfig> = {},
  budgetBytes?: number,
): Promise<ValueStore> {
  const config = { ...storeConfigDefault, ...options };
  for (const part of await planRedo(engine, config, budgetBytes ?? config.memoryBudgetBytes)) {
    await redoPart(engine, config, part);
  }
  const recovery = await redo(engine, config);
  return loading(engine, recovery, () => recovery.finish());
}

async function planRedo(
  engine: EngineReader,
  config: StoreConfig,
  budgetBytes: number,
): Promise<readonly RedoPart[]> {
  const plan = new RedoPlan(config, await readMeta(engine, config), budgetBytes);
  if (!plan.hasEvents) {
    return [];
  }
  for await (const rows of engine.scan(config.records.groupRange)) {
    plan.addGroups(rows);
  }
  const range = plan.redoRange();
  if (range !== undefined) {
    for await (const rows of engine.scan(range)) {
      plan.addBlocks(rows);
    }
  }
  return plan.parts();
}

async function redoPart(
  engine: EngineReader & Pick<Engine, "write">,
  config: StoreConfig,
  part: RedoPart,
): Promise<void> {
  const recovery = await redo(engine, config, part);
  for (const batch of recovery.finishPart()) {
    await engine.write(batch, { sync: false });
  }
}

async function redo(engine: EngineReader, config: StoreConfig, part?: RedoPart): Promise<Recovery> {
  const recovery = new Recovery(config, await readMeta(engine, config), part);
  for await (const rows of engine.scan(config.records.groupRange)) {
    recovery.addGroups(rows);
  }
  for await (const rows of engine.scan(recovery.redoRange())) {
    recovery.addBlocks(rows);
    await loading(engine, recovery, () => recovery.step());
  }
  return recovery;
}

async function readMeta(
  engine: EngineReader,
  { records }: StoreConfig,
): Promise<Uint8Array | undefined> {
  const [meta] = await engine.getMany([records.metaKey], { isExact: true });
  return meta;
}
