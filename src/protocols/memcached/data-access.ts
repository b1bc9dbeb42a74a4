// What connections need of the member behind them.

import type { Caller } from "../../base/index.ts";
import type { ClientCommand } from "./commands/outdated.ts";
import type { Answer, Item } from "./commands/result.ts";

export interface StoredItem {
  readonly key: Uint8Array;
  readonly item: Item;
}

export interface DataAccess {
  /**
   * Executes commands in order and gives an answer for each. They may be many (a pipeline): with a
   * write among them they become one entry of the log, or a few. At once when all are reads of what
   * is in memory.
   */
  run(
    caller: Caller,
    commands: readonly ClientCommand[],
  ): readonly Answer[] | Promise<readonly Answer[]>;
  /**
   * About `limit` keys from a cursor on, 0 for the first, with the cursor of those after them, 0
   * when there are none. Rejects with QuorateError.
   */
  items(
    caller: Caller,
    cursor: number,
    limit: number,
  ): Promise<{ readonly cursor: number; readonly items: readonly StoredItem[] }>;
  /** Keys that exist. */
  count(): number | Promise<number>;
  readonly sizeInUseBytes: number;
}
