// Executes the maintenance of the data store that the leader proposes.

import type { Revision } from "../base/index.ts";
import {
  evict,
  isRemovalDue,
  KeySpace,
  moveClock,
  removeExpired,
  sweep,
  sweepFirst,
} from "../types/index.ts";
import type { DataMaintenance } from "../wire/index.ts";
import type {
  CommandResult,
  CommitSink,
  DataMaintenanceResult,
  DataStoreResult,
} from "./command.ts";
import { transactInParts } from "./data-operation.ts";
import type { Position, ReplicatedParts, TrialTransaction } from "./definition.ts";
import { pacedRemovalLevel } from "./feature-level.ts";
import { tryOut } from "./recording-transaction.ts";

export function isOfDataStore(result: CommandResult): result is DataStoreResult {
  const { kind } = result;
  return kind === "operation" || kind === "dataMaintenance" || kind === "dataSettings";
}

/**
 * An error that nobody expected leaves out the part that has thrown it, as in a client's operation:
 * every member would meet with it.
 */
export function maintainData(
  { data, features }: ReplicatedParts,
  request: DataMaintenance,
  sink: CommitSink,
  position: Position,
): DataMaintenanceResult {
  const { term, clockMs, expiredMax, sweptMax, compact } = request;
  const chosen = request.evicted.length;
  const nothing = {
    clockMs: 0,
    expired: [],
    evicted: [],
    swept: 0,
    isRemovalDue: false,
    isComplete: true,
  };
  if (term !== position.term) {
    return { kind: "dataMaintenance", revision: data.revision, chosen, ...nothing };
  }
  const { value } = transactInParts(
    data,
    (transaction, parts) => {
      moveClock(transaction, transaction, clockMs);
      const keySpace = new KeySpace(transaction, transaction);
      let isComplete = true;
      const part = <T>(run: () => T, otherwise: T): T => {
        if (parts.begin() === undefined) {
          return run();
        }
        isComplete = false;
        return otherwise;
      };
      const expired = part(() => removeExpired(transaction, transaction, keySpace, expiredMax), []);
      const chosenAt = request.evictedRevision as Revision;
      const evicted = part(
        () => evict(transaction, transaction, keySpace, request.evicted, chosenAt),
        [],
      );
      const sweepStep = features.value >= pacedRemovalLevel ? sweep : sweepFirst;
      const swept = part(() => sweepStep(transaction, transaction, sweptMax), 0);
      parts.end();
      return {
        clockMs: keySpace.clockMs,
        expired,
        evicted,
        swept,
        isRemovalDue: isComplete && isRemovalDue(transaction, keySpace),
        isComplete,
      };
    },
    () => ({ ...nothing, isComplete: false }),
    sink,
  );
  if (compact && data.revision > data.compactedRevision) {
    data.compact(data.revision as Revision);
  }
  return { kind: "dataMaintenance", revision: data.revision, chosen, ...value };
}

/** Keys that are evicted were not used for long: mostly they are not in memory. */
export function touchEvicted(trial: TrialTransaction, { evicted }: DataMaintenance): void {
  const always = Number.MAX_SAFE_INTEGER as Revision;
  tryOut(() => evict(trial, trial, new KeySpace(trial, trial), evicted, always));
}
