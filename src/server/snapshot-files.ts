// Works with snapshot files without a server: describes them and creates data directories from
// them. quoratectl loads this file on demand, since it needs the code of the node and its storage.

import { randomBytes } from "node:crypto";
import { SeededRng } from "../base/index.ts";
import { countingReads, EtcdSnapshot } from "../storage/etcd-snapshot/index.ts";
import type { SnapshotStatus } from "../storage/etcd-snapshot/index.ts";
import {
  BackupReplay,
  checkData as checkDataWith,
  contentsOfRestored,
  hashOffline as hashOfflineWith,
  restoreSnapshot,
} from "../node/index.ts";
import type {
  CheckedData,
  CheckOptions,
  Contents,
  HashResult,
  OfflineHashOptions,
  Restored,
  RestoreOptions,
} from "../node/index.ts";
import { openFile, type ReadableFile } from "../storage/index.ts";
import { checkInitialCluster, parseInitialCluster } from "./initial-cluster.ts";
import { defaultMemoryBudgetBytes } from "./default-sizes.ts";
import { registeredOperations } from "./operations.ts";
import { parseUrls } from "./urls.ts";

/** Reads all of the file, and twice to check the hash behind it. */
export async function statusOfSnapshot(
  path: string,
  onProgress: (bytes: number, total: number) => void,
  options: { readonly skipHashCheck: boolean },
): Promise<SnapshotStatus> {
  const file = await openFile(path);
  try {
    const total = file.sizeBytes * (options.skipHashCheck ? 1 : 2);
    const source = countingReads(file, (bytes) => onProgress(bytes, total));
    const snapshot = await EtcdSnapshot.open(source, options);
    return await snapshot.status();
  } finally {
    await file.close();
  }
}

export { defragmentData } from "../node/index.ts";

/** HashKV of a data directory or a snapshot. */
export function hashOffline(
  path: string,
  options: Omit<OfflineHashOptions, "operations">,
): Promise<HashResult> {
  return hashOfflineWith(path, { ...options, operations: registeredOperations });
}

/** Checks a data directory, with the rest of its log. */
export function checkData(
  path: string,
  options: Omit<CheckOptions, "operations">,
): Promise<CheckedData> {
  return checkDataWith(path, { ...options, operations: registeredOperations });
}

export function contentsOfDirectory(path: string): Promise<Contents> {
  return contentsOfRestored(path, registeredOperations);
}

/** In `directory`, which must be empty. */
export function openReplay(
  chunks: AsyncIterable<Uint8Array>,
  directory: string,
): Promise<BackupReplay> {
  const memoryBudgetBytes = defaultMemoryBudgetBytes();
  return BackupReplay.open(chunks, {
    directory,
    memoryBudgetBytes,
    operations: registeredOperations,
  });
}

export type RestoreFlags = Omit<RestoreOptions, "members" | "rng"> & {
  readonly initialCluster: string;
  readonly advertisePeerUrls: string;
};

/** Throws ConfigError for flags that do not fit together. */
export function restoreFile(path: string | ReadableFile, flags: RestoreFlags): Promise<Restored> {
  const members = parseInitialCluster(flags.initialCluster);
  const advertised = parseUrls(flags.advertisePeerUrls).map((url) => url.text);
  checkInitialCluster(members, flags.name, advertised, true);
  const rng = new SeededRng(randomBytes(6).readUIntBE(0, 6));
  const { memoryBudgetBytes = defaultMemoryBudgetBytes() } = flags;
  return restoreSnapshot(path, { ...flags, memoryBudgetBytes, members, rng });
}
