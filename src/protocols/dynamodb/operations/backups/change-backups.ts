// Proposes a command on backups for a request.

import { QuorateError } from "../../../../base/index.ts";
import {
  type BackupCommand,
  type BackupCommandKind,
  type BackupResults,
  NoRoomForCopy,
  TableError,
} from "../../../../state/tables/index.ts";
import type { TableQuota } from "../../../../node/handle.ts";
import { backupChange } from "../../commands/backup-change.ts";
import type { RequestContext } from "../../context.ts";

function roomBytesOf({ bytesMax, sizeInUseBytes }: TableQuota): number {
  return bytesMax - sizeInUseBytes;
}

/**
 * Without `addedBytes` it is proposed at a full quota too. Whether a copy fits is decided where it
 * is applied: only there are all other copies known, which other members may have proposed.
 */
export async function changeBackups<Kind extends BackupCommandKind>(
  context: RequestContext,
  command: BackupCommand & { readonly kind: Kind },
  addedBytes?: number,
): Promise<BackupResults[Kind]> {
  const { executor, caller, handle } = context;
  const quota = handle.tableQuota;
  const roomBytes = roomBytesOf(quota);
  const proposed = quota.bytesMax === 0 ? command : { ...command, roomBytes };
  const outcome = await executor.propose(caller, backupChange, proposed, addedBytes);
  if (outcome instanceof NoRoomForCopy) {
    await quota.waitForSpace([outcome.neededBytes]);
    if (roomBytesOf(quota) > roomBytes && quota.hasSpaceFor(outcome.neededBytes)) {
      return changeBackups(context, command, addedBytes);
    }
    throw new QuorateError("noSpace");
  }
  if (outcome instanceof TableError) {
    throw outcome;
  }
  return outcome as BackupResults[Kind];
}
