// Opens a store on a FakeEngine, in the steps of src/node/apply/open-store.ts.

import type { Store, ValueStore } from "../../../../src/state/mvcc/contract.ts";
import {
  Recovery,
  type RedoPart,
  RedoPlan,
  type StoreConfig,
} from "../../../../src/state/mvcc/index.ts";
import type { BatchOperation } from "../../../../src/storage/engine/engine.ts";
import type { FakeEngine } from "./fake-engine.ts";

export interface Opening {
  readonly engine: FakeEngine;
  readonly config: StoreConfig;
  /** Blocks given to the redo together. */
  readonly blocksAtOnce: number;
  attempt<T>(work: () => T, into: Pick<Store, "load">): T;
}

function planParts({ engine, config }: Opening): readonly RedoPart[] {
  const { metaKey, groupRange } = config.records;
  const plan = new RedoPlan(config, engine.get(metaKey), config.memoryBudgetBytes);
  plan.addGroups(engine.scanRange(groupRange));
  const range = plan.redoRange();
  plan.addBlocks(range === undefined ? [] : engine.scanRange(range));
  return plan.parts();
}

/** The batches of all parts. Each must be written before the next is asked for. */
export function* redoParts(opening: Opening): Generator<readonly BatchOperation[]> {
  for (const part of planParts(opening)) {
    yield* redo(opening, part).finishPart();
  }
}

/** Writes nothing, however much has changed. */
export function openAtOnce(opening: Opening): ValueStore {
  const recovery = redo(opening);
  return opening.attempt(() => recovery.finish(), recovery);
}

function redo(opening: Opening, part?: RedoPart): Recovery {
  const { engine, config, blocksAtOnce } = opening;
  const recovery = new Recovery(config, engine.get(config.records.metaKey), part);
  for (const row of engine.scanRange(config.records.groupRange)) {
    recovery.addGroups([row]);
  }
  const rows = engine.scanRange(recovery.redoRange());
  for (let i = 0; i < rows.length; i += blocksAtOnce) {
    recovery.addBlocks(rows.slice(i, i + blocksAtOnce));
    opening.attempt(() => recovery.step(), recovery);
  }
  return recovery;
}
