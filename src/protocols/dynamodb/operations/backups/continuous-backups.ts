// DescribeContinuousBackups and UpdateContinuousBackups.

import { readClock, toUnixMs } from "../../../../state/keyspace/index.ts";
import {
  recoveryDaysMax,
  type RecoveryWindow,
  recoveryWindowOf,
  sourceTable,
} from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { readBoolean, readInteger, readStructure, Violations } from "../../validation/index.ts";
import { secondsOf } from "../tables/description.ts";
import { readTargetTable } from "../tables/name-members.ts";
import { changeBackups } from "./change-backups.ts";

function replyOf(window: RecoveryWindow | undefined): object {
  return {
    ContinuousBackupsDescription: {
      ContinuousBackupsStatus: "ENABLED",
      PointInTimeRecoveryDescription: {
        PointInTimeRecoveryStatus: window === undefined ? "DISABLED" : "ENABLED",
        RecoveryPeriodInDays: window?.periodDays,
        EarliestRestorableDateTime: window && secondsOf(window.earliestUnixMs),
        LatestRestorableDateTime: window && secondsOf(window.latestUnixMs),
      },
    },
  };
}

export const describeContinuousBackups: Handler = (input, { executor, caller, region }) => {
  const name = readTargetTable(input, region);
  return executor.read(caller, [name], (data, nowMs) => {
    const clockMs = Math.floor(nowMs);
    const now = { clockMs, unixMs: toUnixMs(readClock(data), clockMs) };
    return replyOf(recoveryWindowOf(data, sourceTable(data, name).id, now));
  });
};

export const updateContinuousBackups: Handler = async (input, context) => {
  const tableName = readTargetTable(input, context.region);
  const violations = new Violations();
  const path = "pointInTimeRecoverySpecification";
  const given = violations.required(readStructure(input, "PointInTimeRecoverySpecification"), path);
  violations.throwIfAny();
  const isEnabled = violations.required(
    readBoolean(given, "PointInTimeRecoveryEnabled"),
    `${path}.pointInTimeRecoveryEnabled`,
  );
  const periodDays = readInteger(given, "RecoveryPeriodInDays");
  violations.range(periodDays, `${path}.recoveryPeriodInDays`, 1, recoveryDaysMax);
  violations.throwIfAny();
  const command = { kind: "updateRecovery", tableName, isEnabled, periodDays } as const;
  return replyOf(await changeBackups(context, command, isEnabled ? 0 : undefined));
};
