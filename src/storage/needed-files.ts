// Detects files that were deleted under a running member. It would go on with those that it has
// open, and acknowledge writes, but never start again.

import { access } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CorruptionError } from "../base/index.ts";
import { errorCode, listDirectory } from "./durable-files.ts";
import { readManifestName } from "./engine/level-manifest.ts";
import type { Database } from "./engine/level-reader.ts";

/** What of classic-level's API the `level` package does not declare. */
interface Described {
  getProperty(name: string): string;
}

/** Throws CorruptionError. `needed` gives the paths, which change while files are looked for. */
export async function checkNeededFiles(needed: () => Promise<readonly string[]>): Promise<void> {
  const unseen = new Set(await needed());
  for (const directory of new Set([...unseen].map((path) => dirname(path)))) {
    for (const { name } of (await listDirectory(directory)) ?? []) {
      unseen.delete(join(directory, name));
    }
  }
  for (const path of unseen) {
    // A listing may miss a file that is being replaced.
    const isGone = (await access(path).catch(errorCode)) === "ENOENT";
    if (isGone && (await needed()).includes(path)) {
      throw new CorruptionError(`${path} was removed while in use`);
    }
  }
}

/** Those without which LevelDB does not open; none once it is closed. */
export async function levelFiles(database: Database): Promise<string[]> {
  const manifest = await readManifestName(database.location);
  if (database.status !== "open") {
    return [];
  }
  // A line for each table: " 17:2113544['first key' .. 'last key']".
  const described = (database as Database & Described).getProperty("leveldb.sstables");
  const numbers = described.match(/(?<=^ )\d+(?=:)/gm) ?? [];
  const tables = numbers.map((number) => `${number.padStart(6, "0")}.ldb`);
  const names = ["CURRENT", ...(manifest === undefined ? [] : [manifest]), ...tables];
  return names.map((name) => join(database.location, name));
}
