// The copies that are under way: of a table into a backup, and of either into a restored table.
// While one lasts, its source keeps what it needs: items and history are neither dropped nor
// trimmed, and a backup cannot be deleted.

import type { DataReader } from "../../records/contract.ts";
import type { Position } from "../changes/change-log.ts";
import { putJson, readJson } from "../changes/table-resources.ts";
import { rangeOfPrefix, recordKey } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";
import { TableError } from "../table-error.ts";
import { sumOf } from "../values/index.ts";
import type { BackupName } from "./backups.ts";

export interface Copy {
  /** Of a table or a backup: they have their ids from one counter. */
  readonly sourceId: number;
  readonly targetId: number;
  /** In the history of the source, if that is a table. */
  readonly position?: Position | undefined;
  /** The target, if that is a backup. */
  readonly backup?: BackupName | undefined;
  /** Items that a step lists. */
  readonly pageItems: number;
  readonly itemsLeft: number;
  /** What these will take. Nothing else gets that part of the quota: no copy stops half way. */
  readonly reservedBytes: number;
}

/** Refuses a copy that does not fit into the quota beside those that are under way. */
export class NoRoomForCopy extends TableError {
  readonly neededBytes: number;

  constructor(neededBytes: number) {
    super("LimitExceededException", `The quota has no room for a copy of ${neededBytes} bytes`);
    this.neededBytes = neededBytes;
  }
}

/** @limit dynamodb: Backups and restores that are under way. Another is refused. */
export const copiesMax = 50;

/** Of one source, or of all. */
export function listCopies(reader: DataReader, sourceId?: number): Copy[] {
  const { start, end } = rangeOfPrefix(recordKey("copy", sourceId === undefined ? [] : [sourceId]));
  return reader.rows(start, end, copiesMax, false).map(({ value }) => readJson<Copy>(value));
}

/** What the copies that are under way have yet to store. */
export function reservedBytesOf(reader: DataReader): number {
  return sumOf(listCopies(reader), ({ reservedBytes }) => reservedBytes);
}

export function isBeingCopied(reader: DataReader, sourceId: number): boolean {
  return listCopies(reader, sourceId).length > 0;
}

export function putCopy(transaction: TableTransaction, copy: Copy): void {
  putJson(transaction, recordKey("copy", [copy.sourceId, copy.targetId]), copy);
}

export function removeCopy(transaction: TableTransaction, { sourceId, targetId }: Copy): void {
  transaction.delete(recordKey("copy", [sourceId, targetId]));
}
