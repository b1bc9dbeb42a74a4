// Copies the items of a table or a backup, a bounded part in each step. The first step is taken by
// the command that asks for the copy, so that a small table needs no other.

import { findTableById, putTable } from "../catalog/catalog.ts";
import { allIndexesOf } from "../catalog/schema.ts";
import { beginTransition } from "../catalog/transitions.ts";
import { ItemWriter } from "../items/item-writer.ts";
import { prefixOf } from "../items/keys.ts";
import { scheduleJob } from "../maintenance/job-queue.ts";
import { type JobStep, type Now, stepBytesMax, type TableTransaction } from "../maintenance/job.ts";
import { TableError } from "../table-error.ts";
import { fromBase64, StoredItem, toBase64 } from "../values/index.ts";
import { backupItemKeyOf, type BackupName, backups, itemsOfBackup } from "./backups.ts";
import {
  type Copy,
  copiesMax,
  listCopies,
  NoRoomForCopy,
  putCopy,
  removeCopy,
  reservedBytesOf,
} from "./copies.ts";
import { tableAt } from "./history.ts";
import { reviewHistory } from "./recovery.ts";

/** AWS takes minutes. Describing a table that has all its items makes it active at once. */
const restoreTransitionMs = 1_000;

interface ItemTarget {
  /** How often it may store an item. */
  readonly fanOut: number;
  write(suffix: Uint8Array, record: Uint8Array): void;
  endStep(isLast: boolean): void;
}

interface Progress {
  readonly sourceId: number;
  /** The suffix of the last item that was copied, in base64. */
  readonly after: string;
}

function backupTarget(transaction: TableTransaction, id: number, name: BackupName): ItemTarget {
  return {
    fanOut: 1,
    write: (suffix, record) => transaction.put(backupItemKeyOf(id, suffix), record),
    endStep(isLast) {
      const backup = isLast ? backups.find(transaction, name) : undefined;
      if (backup !== undefined) {
        backups.put(transaction, { ...backup, status: "AVAILABLE" });
      }
    },
  };
}

/** Undefined only in a dry run: a table cannot be deleted while it is restored. */
function tableTarget(transaction: TableTransaction, id: number, now: Now): ItemTarget | undefined {
  const table = findTableById(transaction, id);
  const writer = new ItemWriter(transaction, now);
  return (
    table && {
      fanOut: 1 + allIndexesOf(table).length,
      write(suffix, record) {
        const key = prefixOf(table, undefined, [suffix]);
        const after = StoredItem.fromRecord(record);
        writer.write(table, { key, before: undefined, after, isExpiry: false });
      },
      endStep(isLast) {
        writer.flush();
        if (isLast) {
          const restore = table.restore && { ...table.restore, isInProgress: false };
          const creating = beginTransition(
            transaction,
            table,
            "CREATING",
            now,
            restoreTransitionMs,
          );
          putTable(transaction, { ...creating, restore });
        }
      },
    }
  );
}

/** With what is left of it. */
function afterItems(copy: Copy, copiedCount: number): Copy {
  const itemsLeft = Math.max(0, copy.itemsLeft - copiedCount);
  const reservedBytes = Math.ceil((copy.reservedBytes * itemsLeft) / Math.max(1, copy.itemsLeft));
  return { ...copy, itemsLeft, reservedBytes };
}

/** Returns how far it has come, and stores the copy. Undefined when it is complete. */
function takeStep(
  transaction: TableTransaction,
  copy: Copy,
  after: Uint8Array | undefined,
  now: Now,
): Progress | undefined {
  const { sourceId, targetId, position, backup, pageItems } = copy;
  const source = position
    ? tableAt(transaction, sourceId, position)
    : itemsOfBackup(transaction, sourceId);
  const target = backup
    ? backupTarget(transaction, targetId, backup)
    : tableTarget(transaction, targetId, now);
  const fanOut = target?.fanOut ?? 1;
  const { suffixes, isLast } = source.list(after, Math.ceil(pageItems / fanOut));
  let count = 0;
  let copiedCount = 0;
  for (let bytes = 0; count < suffixes.length && bytes < stepBytesMax; count++) {
    const suffix = suffixes[count] as Uint8Array;
    const record = source.read(suffix);
    if (record !== undefined) {
      target?.write(suffix, record);
      bytes += record.length * fanOut;
      copiedCount++;
    }
  }
  const isComplete = isLast && count === suffixes.length;
  target?.endStep(isComplete);
  if (isComplete) {
    return undefined;
  }
  putCopy(transaction, afterItems(copy, copiedCount));
  return { sourceId, after: toBase64(suffixes[count - 1] as Uint8Array) };
}

/** Its target is in the store already. Throws TableError. */
export function beginCopy(
  transaction: TableTransaction,
  copy: Copy,
  roomBytes: number | undefined,
  now: Now,
): void {
  if (roomBytes !== undefined && reservedBytesOf(transaction) + copy.reservedBytes >= roomBytes) {
    throw new NoRoomForCopy(copy.reservedBytes);
  }
  const runningCount = listCopies(transaction).length;
  const progress = takeStep(transaction, copy, undefined, now);
  if (progress === undefined) {
    return;
  }
  if (runningCount >= copiesMax) {
    const message = `Subscriber limit exceeded: Only ${copiesMax} backups and restores can run at once`;
    throw new TableError("LimitExceededException", message);
  }
  scheduleJob(transaction, "copyItems", copy.targetId, now.clockMs, progress);
  if (copy.position !== undefined) {
    reviewHistory(transaction, copy.sourceId, now);
  }
}

export const copyItems: JobStep = (transaction, { id, state }, now) => {
  const { sourceId, after } = state as Progress;
  const copy = listCopies(transaction, sourceId).find(({ targetId }) => targetId === id);
  if (copy === undefined) {
    return undefined;
  }
  const progress = takeStep(transaction, copy, fromBase64(after), now);
  if (progress !== undefined) {
    return { dueMs: now.clockMs, state: progress };
  }
  removeCopy(transaction, copy);
  if (copy.position !== undefined) {
    reviewHistory(transaction, sourceId, now);
  }
  return undefined;
};
