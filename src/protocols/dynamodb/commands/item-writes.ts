// The operation by which items change: the writes of one tick, in one entry of the log. Each of
// them stands or falls by itself.

import type { Failure, Operation, PermissionChecker } from "../../../node/handle.ts";
import { readClock, toUnixMs } from "../../../state/keyspace/index.ts";
import {
  type Action,
  type ActionResult,
  decodeWrites,
  encodeWrites,
  type ItemWrite,
  TableError,
  tableKeyRange,
  testsValues,
  usesStoredValues,
  WriteExecutor,
} from "../../../state/tables/index.ts";
import { areMirrored, type MirrorMark, refusalOf } from "./mirrored.ts";

type Denial = ReturnType<PermissionChecker["read"]>;

/** What is `postponed` has not been executed, and is to be proposed again. */
export type WriteOutcome = readonly ActionResult[] | TableError | "postponed";

/** A request of 16 MiB grows where its numbers are written out. */
export const entryBytesMax: number = 48 * 1024 * 1024;

/** A failed condition or an overflowing sum tells of a value too, one bit at a time. */
function revealsValues(action: Action): boolean {
  return (
    action.returnsItem === true ||
    action.returnsItemOnFailure === true ||
    (action.condition !== undefined && testsValues(action.condition)) ||
    (action.kind === "update" && usesStoredValues(action.update))
  );
}

function denialOfAction(caller: PermissionChecker, action: Action): Denial {
  const { key, rangeEnd } = tableKeyRange(action.table);
  if (action.kind === "check") {
    return caller.read(key, rangeEnd);
  }
  const reads = revealsValues(action);
  return caller.write(key, rangeEnd) ?? (reads ? caller.read(key, rangeEnd) : undefined);
}

function denialOfWrites(caller: PermissionChecker, writes: readonly ItemWrite[]): Denial {
  for (const { actions } of writes) {
    for (const action of actions) {
      const denial = denialOfAction(caller, action);
      if (denial !== undefined) {
        return denial;
      }
    }
  }
  return undefined;
}

function outcomeOf(failure: Failure): WriteOutcome {
  if (failure === "postponed") {
    return failure;
  }
  return failure === "tooLarge"
    ? new TableError("ValidationException", "The request would read or write too much at once")
    : new TableError("InternalServerError", "Internal server error");
}

export const itemWrites: Operation<readonly (ItemWrite & MirrorMark)[], readonly WriteOutcome[]> = {
  number: 3,
  name: "DynamoDB items",
  sizeBytesMax: entryBytesMax,
  request: { encode: encodeWrites, decode: decodeWrites },
  stoppedBy: (alarm) => alarm === "corrupt",
  authorize: denialOfWrites,
  execute(transaction, writes, parts, { clockAgeMs }) {
    const clock = readClock(transaction);
    const clockMs = clock.clockMs + clockAgeMs;
    const executor = new WriteExecutor(transaction, { clockMs, unixMs: toUnixMs(clock, clockMs) });
    const isMirrored = areMirrored(transaction);
    const outcomes = writes.map((write) => {
      const refusal = refusalOf(write, isMirrored);
      if (refusal !== undefined) {
        return refusal;
      }
      const failure = parts.isVeryLong ? "postponed" : parts.begin();
      return failure === undefined ? executor.execute(write) : outcomeOf(failure);
    });
    parts.end();
    executor.flush();
    return outcomes;
  },
  failed: (writes, failure) => writes.map(() => outcomeOf(failure)),
};
