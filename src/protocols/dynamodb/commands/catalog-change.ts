// The operation by which tables are created, changed and deleted: one command in an entry.

import { DecodeError, fromUtf8Exactly, utf8 } from "../../../base/index.ts";
import type { Operation } from "../../../node/handle.ts";
import { readClock, toUnixMs } from "../../../state/keyspace/index.ts";
import {
  applyCatalogCommand,
  type CatalogCommand,
  catalogCommandKinds,
  TableError,
  tableKeyRange,
  type TableReport,
} from "../../../state/tables/index.ts";

/** A command that is not known here must stop this member, as others execute it. */
function decode(bytes: Uint8Array): CatalogCommand {
  let command: CatalogCommand | null;
  try {
    command = JSON.parse(fromUtf8Exactly(bytes)) as CatalogCommand | null;
  } catch {
    throw new DecodeError("a command on tables that is no JSON");
  }
  if (command === null || !catalogCommandKinds.includes(command.kind)) {
    throw new DecodeError("a command on tables that is not known");
  }
  return command;
}

export const catalogChange: Operation<CatalogCommand, TableReport | TableError> = {
  number: 4,
  name: "DynamoDB catalog",
  request: { encode: (command) => utf8(JSON.stringify(command)), decode },
  stoppedBy: (alarm) => alarm === "corrupt",
  authorize(caller, { kind, name }) {
    const { key, rangeEnd } = tableKeyRange(name);
    return kind === "activateTable" ? caller.read(key, rangeEnd) : caller.write(key, rangeEnd);
  },
  execute(transaction, command, parts, { clockAgeMs }) {
    const clock = readClock(transaction);
    const clockMs = clock.clockMs + clockAgeMs;
    try {
      return applyCatalogCommand(transaction, command, {
        clockMs,
        unixMs: toUnixMs(clock, clockMs),
      });
    } catch (error) {
      if (!(error instanceof TableError)) {
        throw error;
      }
      parts.rollBack();
      return error;
    }
  },
  failed: () => new TableError("InternalServerError", "Internal server error"),
};
