// Executes the maintenance of the data store that the leader proposes.

import { maintenanceRulesAt } from "./release-0-2/maintenance.ts";
import { release03Level, type Revision } from "../../base/index.ts";
import {
  evict,
  isRemovalDue,
  KeySpace,
  moveClock,
  readClock,
  removalClockMs,
  removeExpired,
  resumedClockMs,
  type StateClock,
  toUnixMs,
} from "../keyspace/index.ts";
import { type JobsResult, type Now, noteDateCorrection, runJobs } from "../tables/index.ts";
import type { DataMaintenance } from "../../wire/index.ts";
import type {
  CommandResult,
  CommitSink,
  DataMaintenanceResult,
  DataStoreResult,
} from "./command.ts";
import { transactInParts } from "./data-operation.ts";
import type { Position, ReplicatedParts, DryRun } from "./definition.ts";
import type { DataTransaction, OperationParts } from "./operation.ts";
import { tryOut } from "./dry-run/recording-transaction.ts";
import { usualRecordsMax } from "./guarded-transaction.ts";

/** The date may be off by this much. Each correction changes what EXPIRETIME answers. */
const dateToleranceMs = 100;

const nothing = {
  clockMs: 0,
  clockOffsetMs: 0,
  expired: [],
  evicted: [],
  swept: 0,
  tableSteps: 0,
  isRemovalDue: false,
  isComplete: true,
};

export type DateBounds = Pick<DataMaintenance, "earliestMs" | "latestMs">;

/** The same Unix time, unless a majority of the wall clocks contradicts it. */
export function correctedDateMs(unixMs: number, { earliestMs, latestMs }: DateBounds): number {
  const isBehind = unixMs < earliestMs - dateToleranceMs;
  const isAhead = latestMs > 0 && unixMs > latestMs + dateToleranceMs;
  if (!isBehind && !isAhead) {
    return unixMs;
  }
  // Wide bounds may come from one wrong clock, so their middle means nothing.
  if (latestMs - earliestMs > dateToleranceMs) {
    return isBehind ? earliestMs : latestMs;
  }
  return Math.ceil((earliestMs + latestMs) / 2);
}

function nextClock(old: StateClock, request: DataMaintenance, correctsDate: boolean): StateClock {
  const { isWallTime, clockMs: toldMs } = request;
  const clockMs = isWallTime ? resumedClockMs(old, toldMs) : Math.max(old.clockMs, toldMs);
  const unixMs = Math.max(clockMs + old.clockOffsetMs, isWallTime ? toldMs : 0);
  const dateMs = correctsDate ? correctedDateMs(unixMs, request) : unixMs;
  return { clockMs, clockOffsetMs: dateMs - clockMs };
}

export function nowOf(clock: StateClock): Now {
  return { clockMs: clock.clockMs, unixMs: toUnixMs(clock, clock.clockMs) };
}

function advanceClock(
  transaction: DataTransaction,
  request: DataMaintenance,
  featureLevel: number,
): StateClock {
  const old = readClock(transaction);
  const clock = nextClock(old, request, maintenanceRulesAt(featureLevel).correctsDate);
  moveClock(transaction, transaction, clock.clockMs, clock.clockOffsetMs);
  if (clock.clockOffsetMs !== old.clockOffsetMs && featureLevel >= release03Level) {
    noteDateCorrection(transaction, nowOf({ ...old, clockMs: clock.clockMs }));
  }
  return clock;
}

/** Release 0.2 knows no tables, so its entries read nothing of them. */
function runTableJobs(
  transaction: DataTransaction,
  { tableJobsMax }: DataMaintenance,
  clock: StateClock,
  parts: Pick<OperationParts, "begin" | "isLong">,
): JobsResult | undefined {
  return tableJobsMax === 0 ? undefined : runJobs(transaction, nowOf(clock), tableJobsMax, parts);
}

export function isOfDataStore(result: CommandResult): result is DataStoreResult {
  const { kind } = result;
  return (
    kind === "operation" ||
    kind === "dataMaintenance" ||
    kind === "dataSettings" ||
    kind === "trash"
  );
}

/**
 * An unexpected error leaves out the part that has thrown it, as in a client's operation: every
 * member would hit it.
 */
export function maintainData(
  { data, features }: ReplicatedParts,
  request: DataMaintenance,
  sink: CommitSink,
  position: Position,
): DataMaintenanceResult {
  const { term, expiredMax, sweptMax, compact } = request;
  const entry = {
    index: position.index,
    term: position.term,
    toldMs: request.clockMs,
    chosen: request.evicted.length,
  };
  if (term !== position.term) {
    return { kind: "dataMaintenance", revision: data.revision, ...entry, ...nothing };
  }
  const { sweep, bytesLeft } = maintenanceRulesAt(features.value);
  const { value } = transactInParts(
    data,
    usualRecordsMax,
    (transaction, parts) => {
      const clock = advanceClock(transaction, request, features.value);
      const keySpace = new KeySpace(transaction, transaction);
      if (features.value >= release03Level) {
        keySpace.rewind(removalClockMs(transaction, clock.clockMs));
      }
      let isComplete = true;
      const part = <T>(run: () => T, otherwise: T): T => {
        if (parts.begin() === undefined) {
          return run();
        }
        isComplete = false;
        return otherwise;
      };
      const expired = part(
        () => removeExpired(transaction, transaction, keySpace, expiredMax, { bytesLeft }),
        [],
      );
      const chosenAt = request.evictedRevision as Revision;
      const evicted = part(
        () => evict(transaction, transaction, keySpace, request.evicted, chosenAt),
        [],
      );
      const swept = part(() => sweep(transaction, transaction, sweptMax, { bytesLeft }), 0);
      const jobs = runTableJobs(transaction, request, clock, parts);
      parts.end();
      return {
        ...clock,
        expired,
        evicted,
        swept,
        tableSteps: jobs?.stepCount ?? 0,
        isRemovalDue:
          isComplete && (isRemovalDue(transaction, keySpace) || jobs?.isRemovalDue === true),
        isComplete,
      };
    },
    () => ({ ...nothing, isComplete: false }),
    sink,
  );
  if (compact) {
    data.compactHistory();
  }
  return { kind: "dataMaintenance", revision: data.revision, ...entry, ...value };
}

const oneLongPart = { begin: () => undefined, isLong: false };

/** Keys that are evicted, and the items that jobs walk through, mostly are not in memory. */
export function touchMaintained({ data: dryRun }: DryRun, request: DataMaintenance): void {
  const always = Number.MAX_SAFE_INTEGER as Revision;
  tryOut(() => evict(dryRun, dryRun, new KeySpace(dryRun, dryRun), request.evicted, always));
  if (request.tableJobsMax > 0) {
    const clock = (): StateClock => nextClock(readClock(dryRun), request, true);
    tryOut(() => runTableJobs(dryRun, request, clock(), oneLongPart));
  }
}
