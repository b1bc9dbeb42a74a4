// Syncs LevelDB's own log files in order.
//
// When a write buffer is full, LevelDB starts a new log and leaves the end of the old one in the
// page cache until the buffer has become a table. A synced write makes only the new log durable.
// After a power failure it could exist while earlier batches are gone. Therefore older logs are
// synced first, then the current one.
//
// These files are named *.log, so a clean-up of logs may remove them. LevelDB does not notice.

import { join } from "node:path";
import { StorageError } from "../../base/index.ts";
import { listDirectory, syncDirectory, syncUnlessGone } from "../durable-files.ts";
import type { Database } from "./level-reader.ts";
import { flushWriteBuffer } from "./level-reclaim.ts";

export class LevelLogs {
  readonly #database: Database;
  readonly #directory: string;
  /** Logs up to this one are written no more, and durable. */
  #settled = 0;
  /** The newest log whose name is durable. */
  #named = 0;

  constructor(database: Database) {
    this.#database = database;
    this.#directory = database.location;
  }

  /** Makes durable what is behind the newest log, and with `isSynced` that one too. */
  async settle(isSynced: boolean): Promise<void> {
    const numbers = await this.#list();
    const newest = Math.max(0, ...numbers);
    for (const number of numbers.sort((a, b) => a - b)) {
      if (number < newest && number > this.#settled) {
        await this.#sync(number);
        this.#settled = number;
      }
    }
    if (isSynced) {
      await this.#sync(newest);
      if (newest !== this.#named) {
        await syncDirectory(this.#directory);
        this.#named = newest;
      }
    }
  }

  async #list(): Promise<number[]> {
    // A listing may miss both logs while LevelDB replaces one by another.
    for (let attempt = 0; attempt < 2; attempt++) {
      const names = (await listDirectory(this.#directory)) ?? [];
      const numbers = names.map(({ name }) => logNumber(name)).filter((number) => number > 0);
      if (numbers.length > 0) {
        return numbers;
      }
    }
    // The write buffer is the only copy now, so the next start needs it as a table.
    await flushWriteBuffer(this.#database);
    throw new StorageError(`the *.log file in ${this.#directory}, which holds data, was removed`);
  }

  async #sync(number: number): Promise<void> {
    const path = join(this.#directory, `${String(number).padStart(6, "0")}.log`);
    await syncUnlessGone(path, "datasync");
  }
}

/** 0 for any other file. */
function logNumber(name: string): number {
  return Number(/^(\d+)\.log$/.exec(name)?.[1] ?? 0);
}
