// Replaces the keys of the destination by those of the masters' snapshots.

import { rm } from "node:fs/promises";
import type { SavedExtras } from "../../../protocols/redis/rdb/saved-file.ts";
import type { Context } from "../../command-line/context.ts";
import { failIfInterrupted } from "../../command-line/failure.ts";
import { faultOf, nameOf } from "../redis/redis-import.ts";
import { keysOfFile, type RedisKey } from "../redis/redis-source.ts";
import { type ReplicaWriter, Unsupported } from "../redis/replica-writer.ts";

export interface Snapshots {
  readonly paths: readonly string[];
  /** About as many as they have. */
  readonly keyCount: number;
  /** The only database that is taken; undefined for all, with the libraries of functions. */
  readonly databaseIndex: number | undefined;
}

/** Names each key that cannot be imported, and then throws Unsupported. */
export async function checkSnapshots(context: Context, snapshots: Snapshots): Promise<void> {
  using progress = context.progress("checking");
  let [count, failures] = [0, 0];
  await forEachKey(context, snapshots, undefined, async (found) => {
    const { databaseIndex } = found;
    const dumped = found.dumped();
    const fault = dumped ? await faultOf({ databaseIndex, dumped }) : "its value is too large";
    if (fault !== undefined) {
      failures++;
      context.io.errorLine(`${nameOf(found)}: ${fault}`);
    }
    progress.count(++count, "keys");
  });
  if (failures > 0) {
    throw new Unsupported(`${failures} keys, which are named above`);
  }
}

/** Resolves with the number of keys, and deletes the files. */
export async function loadSnapshots(
  context: Context,
  writer: ReplicaWriter,
  snapshots: Snapshots,
): Promise<number> {
  using progress = context.progress("importing");
  const { databaseIndex, paths, keyCount } = snapshots;
  const extras: SavedExtras = { libraries: [] };
  let count = 0;
  try {
    await writer.add(databaseIndex ?? 0, [databaseIndex === undefined ? "FLUSHALL" : "FLUSHDB"]);
    await forEachKey(context, snapshots, extras, (found) => {
      progress.count(++count, "keys", keyCount);
      return writer.restore(found);
    });
    if (databaseIndex === undefined) {
      await writer.replaceLibraries(extras.libraries);
    }
    await writer.flush();
  } catch (error) {
    progress.end();
    if (error instanceof Unsupported) {
      await checkSnapshots(context, snapshots);
    }
    throw error;
  }
  await Promise.all(paths.map((path) => rm(path)));
  return count;
}

async function forEachKey(
  { io }: Context,
  { paths, databaseIndex }: Snapshots,
  extras: SavedExtras | undefined,
  take: (key: RedisKey) => Promise<void>,
): Promise<void> {
  const interruption = io.interruption();
  for (const path of paths) {
    for await (const found of keysOfFile(path, extras)) {
      failIfInterrupted(interruption);
      if (databaseIndex === undefined || found.databaseIndex === databaseIndex) {
        await take(found);
      }
    }
  }
}
