// The operation by which tables are backed up and restored: one command in an entry.

import type { Operation } from "../../../node/handle.ts";
import {
  applyBackupCommand,
  type BackupCommand,
  type BackupCommandKind,
  backupCommandKinds,
  type BackupResults,
  type TableError,
  tableKeyRange,
} from "../../../state/tables/index.ts";
import { commandOperation } from "./command-operation.ts";

export const backupChange: Operation<BackupCommand, BackupResults[BackupCommandKind] | TableError> =
  commandOperation<BackupCommand, BackupResults[BackupCommandKind]>({
    number: 5,
    name: "DynamoDB backups",
    kinds: backupCommandKinds,
    apply: applyBackupCommand,
    authorize(caller, command) {
      const source = tableKeyRange(command.tableName);
      const changed = "target" in command ? tableKeyRange(command.target.name) : source;
      const readsItems = command.kind === "createBackup" || "target" in command;
      const denial = readsItems ? caller.read(source.key, source.rangeEnd) : undefined;
      return denial ?? caller.write(changed.key, changed.rangeEnd);
    },
  });
