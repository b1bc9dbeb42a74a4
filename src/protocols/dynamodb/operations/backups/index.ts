// The operations on backups of tables and on point-in-time recovery.

import type { Handlers } from "../../context.ts";
import { createBackup, deleteBackup, describeBackup, listBackups } from "./backups.ts";
import { describeContinuousBackups, updateContinuousBackups } from "./continuous-backups.ts";
import { restoreTableFromBackup, restoreTableToPointInTime } from "./restores.ts";

export const backupOperations: Handlers = {
  CreateBackup: createBackup,
  DescribeBackup: describeBackup,
  ListBackups: listBackups,
  DeleteBackup: deleteBackup,
  DescribeContinuousBackups: describeContinuousBackups,
  UpdateContinuousBackups: updateContinuousBackups,
  RestoreTableFromBackup: restoreTableFromBackup,
  RestoreTableToPointInTime: restoreTableToPointInTime,
};
