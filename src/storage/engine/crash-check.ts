// Checks whether a damaged table of LevelDB has crashed the last process.
//
// LevelDB maps its tables into memory. If the disk cannot deliver a page, the kernel ends the
// process with SIGBUS. A damaged table can also end it by an assertion. Neither names the file. So
// a start after a process that did not end in order looks for damage:
//
// - After the first such end, the tables are checked in the background. Most processes die for
//   other reasons, such as a power failure or `kill -9`, and the start should not wait for a pass
//   over the whole store.
// - If the process dies again before that check is complete, the next start checks all tables
//   before it opens LevelDB.
//
// Two files in the data directory record this: `holder` exists while a process has the directory
// open, and `unchecked` until the check is complete.

import { access, rm } from "node:fs/promises";
import { join } from "node:path";
import { emptyBytes, withAdvice } from "../../base/index.ts";
import { holderName, holderOf } from "../directory-lock.ts";
import { errorCode, writeFileAtomically } from "../durable-files.ts";
import { restSince } from "./level-reclaim.ts";
import { tablesIn, verifyTable } from "./level-tables.ts";
import { readPointer, stateName } from "../state-pointer.ts";

/** In a data directory: it is not known yet whether a damaged table ended the last process. */
export const uncheckedName = "unchecked";

export class CrashCheck {
  readonly #directory: string;
  /** Tables to be checked in the background. */
  readonly #tables: readonly string[];
  #isStopped = false;
  #hasFailed = false;
  #running: Promise<void> = Promise.resolve();

  private constructor(directory: string, tables: readonly string[]) {
    this.#directory = directory;
    this.#tables = tables;
  }

  /**
   * To be called before LevelDB opens the state. Throws CorruptionError when the tables are checked
   * now and one is damaged.
   */
  static async prepare(directory: string): Promise<CrashCheck> {
    const pointer = await readPointer(directory);
    const statePath = join(directory, stateName(pointer?.state ?? 0));
    // Whoever has the store open is alive; opening it will say so.
    const isHeld = (await holderOf(statePath)) !== undefined;
    const unchecked = join(directory, uncheckedName);
    if (isHeld || !(await isThere(join(directory, holderName)))) {
      return new CrashCheck(directory, []);
    }
    const tables = await tablesIn(statePath);
    if (!(await isThere(unchecked))) {
      await writeFileAtomically(unchecked, emptyBytes);
      return new CrashCheck(directory, tables);
    }
    for (const path of tables) {
      await verify(path);
    }
    await rm(unchecked);
    return new CrashCheck(directory, []);
  }

  /**
   * The directory could not be opened. The next start finds it as this one did: with a holder if a
   * process has died whose tables are still to be checked.
   */
  async abandon(): Promise<void> {
    const name = this.#tables.length > 0 ? uncheckedName : holderName;
    await rm(join(this.#directory, name), { force: true });
  }

  /** Checks in the background what is left to check; rejects with CorruptionError. */
  run(): Promise<void> {
    this.#running = this.#run();
    // Not everybody who opens a directory waits for it.
    this.#running.catch(() => undefined);
    return this.#running;
  }

  /** The directory is closed in order: whatever is in it, this process did not die of it. */
  async end(): Promise<void> {
    this.#isStopped = true;
    await this.#running.catch(() => undefined);
    if (!this.#hasFailed) {
      await rm(join(this.#directory, uncheckedName), { force: true });
      await rm(join(this.#directory, holderName), { force: true });
    }
  }

  async #run(): Promise<void> {
    for (const path of this.#tables) {
      if (this.#isStopped) {
        return;
      }
      const startedMs = performance.now();
      try {
        await verify(path);
      } catch (error) {
        this.#hasFailed = true;
        throw error;
      }
      await restSince(startedMs);
    }
    await rm(join(this.#directory, uncheckedName), { force: true });
  }
}

async function verify(path: string): Promise<void> {
  try {
    await verifyTable(path);
  } catch (error) {
    throw withAdvice(error);
  }
}

async function isThere(path: string): Promise<boolean> {
  try {
    await access(path);
    return true;
  } catch (error) {
    if (errorCode(error) === "ENOENT") {
      return false;
    }
    throw error;
  }
}
