// backups: a table's backups, and its restore from one of them or to a point in time.
//
// All three are a copy of items (copy-items.ts). Where the source is a table, it is read as of one
// position in its history (history.ts), which a table keeps only while recovery or a copy needs it.

export { type Backup, type BackupName, backups, type TableImage } from "./backups.ts";
export {
  applyBackupCommand,
  type BackupCommand,
  type BackupCommandKind,
  backupCommandKinds,
  type BackupResults,
} from "./commands.ts";
export { NoRoomForCopy, reservedBytesOf } from "./copies.ts";
export { clockSkewMsMax, noteDateCorrection, recoveryDaysMax } from "./dates.ts";
export { type RecoveryWindow, recoveryWindowOf } from "./recovery.ts";
export { type BackupArn, existingBackup, sourceTable } from "./sources.ts";
