// Backups in a directory. A file gets its final name only when it is complete and synced.

import { copyFile, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { type BackupStore, byName, isSnapshotName, type StoredBackup } from "./backup-store.ts";
import { isPieceName } from "./pieces.ts";

const partialSuffix = ".part";
/** A file that has not grown for so long was left behind by a process that was killed. */
const abandonedMs = 3_600_000;

export class DirectoryStore implements BackupStore {
  readonly #directory: string;
  #tidiedMs = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  [Symbol.dispose](): void {}

  async list(isWanted = isSnapshotName): Promise<readonly StoredBackup[]> {
    const names = await readdir(this.#directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") {
        return [];
      }
      throw error;
    });
    const found = names
      .filter(isWanted)
      .map(async (name) => ({ name, sizeBytes: (await stat(join(this.#directory, name))).size }));
    return (await Promise.all(found)).sort(byName);
  }

  async prepare(name: string): Promise<string> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    if (Date.now() - this.#tidiedMs > abandonedMs) {
      await this.#removeAbandoned();
      this.#tidiedMs = Date.now();
    }
    return join(this.#directory, `${name}${partialSuffix}`);
  }

  async #removeAbandoned(): Promise<void> {
    for (const name of await readdir(this.#directory)) {
      const whole = name.slice(0, -partialSuffix.length);
      if (name !== whole + partialSuffix || !(isSnapshotName(whole) || isPieceName(whole))) {
        continue;
      }
      const path = join(this.#directory, name);
      // It may have been completed and renamed meanwhile.
      const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: Date.now() }));
      if (Date.now() - mtimeMs > abandonedMs) {
        await rm(path, { force: true });
      }
    }
  }

  async keep(name: string, path: string): Promise<void> {
    await rename(path, join(this.#directory, name));
    const directory = await open(this.#directory, "r");
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  }

  discard(path: string): Promise<void> {
    return rm(path, { force: true });
  }

  fetch(name: string, path: string): Promise<void> {
    return copyFile(join(this.#directory, name), path);
  }

  remove(name: string): Promise<void> {
    return rm(join(this.#directory, name));
  }
}
