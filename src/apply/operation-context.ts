// What a feature level means for operations on the data store.

import {
  boundedKeysLevel,
  boundedWorkLevel,
  checkedLengthsLevel,
  completeLuaLevel,
  countedLagLevel,
  countedLuaLevel,
  countedUnpackingLevel,
  exactRightsLevel,
  exactScriptsLevel,
  extendedStreamsLevel,
  laterDumpsLevel,
  measuredUsageLevel,
  patchedLuaLevel,
  shortWalksLevel,
} from "./feature-level.ts";
import type { OperationContext } from "./operation.ts";

export function contextAt(
  level: number,
  clockAgeMs = 0,
  rights?: OperationContext["rights"],
): OperationContext {
  return {
    clockAgeMs,
    isWorkBounded: level >= boundedWorkLevel,
    areScriptsExact: level >= exactScriptsLevel,
    isUsageMeasured: level >= measuredUsageLevel,
    isUnpackingCounted: level >= countedUnpackingLevel,
    areLengthsChecked: level >= checkedLengthsLevel,
    areLaterDumpsRead: level >= laterDumpsLevel,
    isLagCounted: level >= countedLagLevel,
    isLuaPatched: level >= patchedLuaLevel,
    isLuaComplete: level >= completeLuaLevel,
    isLuaCounted: level >= countedLuaLevel,
    areStreamsExtended: level >= extendedStreamsLevel,
    areKeysBounded: level >= boundedKeysLevel,
    areWalksShort: level >= shortWalksLevel,
    rights: level >= exactRightsLevel ? rights : undefined,
  };
}
