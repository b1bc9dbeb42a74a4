// Tells the audit trail of the operations that belong there, and what each concerns.

import type { Audit } from "../../../node/handle.ts";
import { success } from "./operation-metrics.ts";
import type { Attempt } from "./refusals.ts";

const audited = new Set([
  ...["DeleteTable", "UpdateTable", "UpdateTimeToLive", "UpdateContinuousBackups"],
  ...["CreateBackup", "DeleteBackup", "RestoreTableFromBackup", "RestoreTableToPointInTime"],
  "BeginExport",
]);
const namingMembers = [
  "TableName",
  "SourceTableName",
  "BackupName",
  "BackupArn",
  "TargetTableName",
];

/** `outcome` is as in the metrics. */
export function auditOperation(
  audit: Audit,
  attempt: Attempt,
  address: string,
  outcome: string,
): void {
  const { operation: action, user, input } = attempt;
  if (audited.has(action)) {
    const names = namingMembers.map((member) => input?.[member]);
    const subject = names.filter((name) => typeof name === "string").join(" ");
    const ended = outcome === success ? "ok" : outcome;
    audit.record({ protocol: "dynamodb", action, subject, user, address, outcome: ended });
  }
}
