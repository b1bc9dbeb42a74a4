// Reads all records of a data store that nobody else uses, in key order and with bounded memory.

import { emptyBytes, successor } from "../../base/index.ts";
import type { MigratingStore } from "../../state/apply/index.ts";
import type { ValueRow } from "../../state/records/contract.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import { loading } from "../loading/loading.ts";

const rowsAtOnce = 1_024;
/** Fewer of the history store, where each may need a block of its own. */
const historyRowsAtOnce = 256;
const bytesAtOnce = 4 * 1024 * 1024;
const keysEnd = Uint8Array.of(0xff);

/** The store keeps what it has loaded for some rows until the next ones are asked for. */
export async function* allRows(
  reader: EngineReader,
  data: MigratingStore,
): AsyncGenerator<readonly ValueRow[]> {
  const store = data.history ?? data.records;
  const limit = store === data.records ? rowsAtOnce : historyRowsAtOnce;
  for (let start: Uint8Array = emptyBytes; ;) {
    const rows = await loading(reader, store, () => firstRows(data, start, limit));
    const last = rows.at(-1);
    if (last === undefined) {
      return;
    }
    yield rows;
    start = successor(last.key);
    store.trim();
  }
}

function firstRows(data: MigratingStore, start: Uint8Array, limit: number): readonly ValueRow[] {
  const readAhead = { bytesLeft: bytesAtOnce, noteError: () => undefined };
  const rows = data.rows(start, keysEnd, limit, false, readAhead);
  const readCount = rows.findIndex(({ isUnread }) => isUnread === true);
  if (readCount === 0) {
    return data.rows(start, keysEnd, 1, false);
  }
  return readCount < 0 ? rows : rows.slice(0, readCount);
}
