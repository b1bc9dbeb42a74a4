// Proposes a command on backups for a request.

import type { DataReader } from "../../../../state/keyspace/index.ts";
import {
  type BackupCommand,
  type BackupCommandKind,
  type BackupResults,
  copiedBytesOf,
  type IndexDefinition,
  listCopies,
  TableError,
  type TableImage,
} from "../../../../state/tables/index.ts";
import { backupChange } from "../../commands/backup-change.ts";
import type { RequestContext } from "../../context.ts";

/**
 * What the quota must have room for before a copy begins, since none stops half way. Those that are
 * under way count in full.
 */
export function neededBytesOf(
  data: DataReader,
  image: TableImage,
  indexes: readonly IndexDefinition[],
): number {
  const ownBytes = copiedBytesOf(image, indexes);
  return listCopies(data).reduce((sum, { storedBytes }) => sum + storedBytes, ownBytes);
}

/** Without `addedBytes` it is taken at a full quota too. */
export async function changeBackups<Kind extends BackupCommandKind>(
  { executor, caller }: RequestContext,
  command: BackupCommand & { readonly kind: Kind },
  addedBytes?: number,
): Promise<BackupResults[Kind]> {
  const outcome = await executor.propose(caller, backupChange, command, addedBytes);
  if (outcome instanceof TableError) {
    throw outcome;
  }
  return outcome as BackupResults[Kind];
}
