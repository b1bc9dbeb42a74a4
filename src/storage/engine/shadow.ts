// Opens a LevelDB store without changing it. LevelDB always writes to a store that it opens. So it
// gets a directory of its own, with links to the tables and value files, which never change, and
// copies of the few small files.

import { copyFile, mkdtemp, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CorruptionError, StorageError } from "../../base/index.ts";
import { directorySizeBytes, listDirectory, removeTree } from "../durable-files.ts";
import { tablesIn, verifyTable } from "./level-tables.ts";
import { type CheckedEngine, openLevelForCheck } from "./level-check.ts";

const linkedName = /\.(?:ldb|sst|values)$/;
const copiedName = /^(?:CURRENT|MANIFEST-\d+|\d+\.log)$/;

/** Checks every table in `directory`; hears of each that does not hold. True when all do. */
export async function verifyTables(
  directory: string,
  onDamage: (error: CorruptionError) => void,
): Promise<boolean> {
  let areWhole = true;
  for (const path of await tablesIn(directory)) {
    try {
      await verifyTable(path);
    } catch (error) {
      if (!(error instanceof CorruptionError)) {
        throw error;
      }
      areWhole = false;
      onDamage(error);
    }
  }
  return areWhole;
}

export interface Shadow extends CheckedEngine {
  /** Of the real directory. */
  readonly sizeBytes: number;
  /** Also removes the copy. */
  close(): Promise<void>;
}

/**
 * Opens what `directory` holds, whose tables have been verified. Errors name the real directory;
 * then no copy is left.
 */
export async function openShadow(directory: string): Promise<Shadow> {
  const real = resolve(directory);
  const copy = await mkdtemp(join(tmpdir(), "quorate-check-"));
  const renamed = (error: unknown): unknown => withPath(error, copy, real);
  try {
    for (const { name } of (await listDirectory(real)) ?? []) {
      if (linkedName.test(name)) {
        await symlink(join(real, name), join(copy, name));
      } else if (copiedName.test(name)) {
        await copyFile(join(real, name), join(copy, name));
      }
    }
    const opened = await openLevelForCheck(copy);
    return {
      engine: opened.engine,
      sizeBytes: await directorySizeBytes(real),
      verifyRows: (report) =>
        opened.verifyRows(report).catch((error) => Promise.reject(renamed(error))),
      async close() {
        await opened.engine.close();
        await removeTree(copy);
      },
    };
  } catch (error) {
    await removeTree(copy);
    throw renamed(error);
  }
}

function withPath(error: unknown, from: string, to: string): unknown {
  if (!(error instanceof StorageError)) {
    return error;
  }
  const Kind = error instanceof CorruptionError ? CorruptionError : StorageError;
  return new Kind(error.message.replaceAll(from, to), { cause: error });
}
