// Executes the commands that restore and discard what is in the trash.

import type { ErrorCode } from "../../base/index.ts";
import { type TrashChange, TrashChangeAction } from "../../wire/index.ts";
import {
  continueRestoration,
  discardKeys,
  hasDatabase,
  KeySpace,
  keyTrash,
  readClock,
  readReplica,
  readRestoration,
  writeRestoration,
} from "../keyspace/index.ts";
import { discardTable, restoreTable, tableTrash } from "../tables/index.ts";
import type { CommandResult, CommitSink, TrashResult } from "./command.ts";
import { nowOf } from "./data-maintenance.ts";
import { transactInParts } from "./data-operation.ts";
import type { ReplicatedParts } from "./definition.ts";
import { usualRecordsMax } from "./guarded-transaction.ts";
import type { DataTransaction } from "./operation.ts";

/** A refusal has changed nothing. */
type Outcome = Partial<TrashResult> | ErrorCode;

export function changeTrash(
  { data }: ReplicatedParts,
  request: TrashChange,
  sink: CommitSink,
): CommandResult {
  const execute = (transaction: DataTransaction): Outcome => {
    const outcome = outcomeOf(transaction, request);
    const isRestoring = readRestoration(transaction) !== undefined;
    return typeof outcome === "string" ? outcome : { isRestoring, ...outcome };
  };
  const { value } = transactInParts<Outcome>(
    data,
    usualRecordsMax,
    execute,
    () => "trashFault",
    sink,
  );
  const nothing = { hasRestoredKeys: false, isRestoring: false, tableName: "" };
  return typeof value === "string"
    ? { kind: "error", code: value }
    : { kind: "trash", revision: data.revision, ...nothing, ...value };
}

function outcomeOf(transaction: DataTransaction, { action, ids }: TrashChange): Outcome {
  switch (action) {
    case TrashChangeAction.RESTORE:
      return restore(transaction, ids[0] ?? 0);
    case TrashChangeAction.CONTINUE:
      continueRestoration(transaction);
      return { hasRestoredKeys: true };
    default:
      return discard(transaction, ids);
  }
}

function restore(transaction: DataTransaction, id: number): Outcome {
  const table = tableTrash.find(transaction, id);
  if (table !== undefined) {
    const tableName = restoreTable(transaction, table, nowOf(readClock(transaction)));
    return { tableName, isRestoring: false };
  }
  const keys = keyTrash.find(transaction, id);
  if (keys === undefined) {
    return "notInTrash";
  }
  if ((readRestoration(transaction)?.id ?? id) !== id) {
    return "restoreInProgress";
  }
  const replica = readReplica(transaction);
  const isOfReplica = replica && keys.spaces.some((it) => hasDatabase(replica, it.databaseIndex));
  if (isOfReplica && !new KeySpace(transaction, transaction).takeOver(replica)) {
    return "restoreIntoReplica";
  }
  writeRestoration(transaction, readRestoration(transaction) ?? { id });
  continueRestoration(transaction);
  return { hasRestoredKeys: true };
}

function discard(transaction: DataTransaction, ids: readonly number[]): Outcome {
  const restoredId = readRestoration(transaction)?.id;
  if (ids.some((id) => id === restoredId)) {
    return "restoreInProgress";
  }
  let isFound = false;
  for (const id of ids) {
    const [keys, table] = [keyTrash.find(transaction, id), tableTrash.find(transaction, id)];
    if (keys !== undefined) {
      discardKeys(transaction, keys);
    } else if (table !== undefined) {
      discardTable(transaction, table, nowOf(readClock(transaction)));
    }
    isFound ||= (keys ?? table) !== undefined;
  }
  return isFound ? {} : "notInTrash";
}
