// Opens a second store on a view of the engine, for backups and hashes, which need one that does
// not change. It has little memory, however many unwritten pages the member's own store has.

import type { ValueStore } from "../../state/mvcc/contract.ts";
import type { StoreConfig } from "../../state/mvcc/index.ts";
import type { Overlay } from "../../storage/index.ts";
import { openStore } from "../apply/open-store.ts";
import type { MigratingStore } from "../../state/apply/index.ts";
import { openData } from "../apply/open-data.ts";

/** For the pages and blocks that are looked at. */
const copyMemoryBytes = 16 * 1024 * 1024;
/** While it is opened, it can also use what its readers take later for positions and sorting. */
const redoMemoryBytes = 3 * copyMemoryBytes;

/** Its records must be loaded from `view`. */
export function openCopy(view: Overlay, records: StoreConfig["records"]): Promise<ValueStore> {
  return openStore(view, { memoryBudgetBytes: copyMemoryBytes, records }, redoMemoryBytes);
}

/** The same for the data store, which begins no migration here. */
export function openDataCopy(view: Overlay): Promise<MigratingStore> {
  return openData(view, { value: 0 }, { memoryBudgetBytes: copyMemoryBytes }, redoMemoryBytes);
}
