// Runs a synchronous store operation to its end: loads the records that it misses and runs it
// again.

import { MissingRecords } from "../../state/paging/index.ts";
import type { PagedStore } from "../../state/paging/contract.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";

/** For stores (and recoveries) that nobody else uses meanwhile. */
export async function loading<T>(
  reader: EngineReader,
  store: Pick<PagedStore, "load">,
  work: () => T,
): Promise<T> {
  for (;;) {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof MissingRecords)) {
        throw error;
      }
      const isExact = error.isRepeated;
      const values = await reader.getMany(error.keys, { isExact });
      store.load(error.keys.map((key, i) => ({ key, value: values[i], isExact })));
    }
  }
}
