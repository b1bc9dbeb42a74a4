// Makes an operation whose entries each hold one command on tables, as JSON. A command that is
// refused changes nothing.

import { DecodeError, fromUtf8Exactly, utf8 } from "../../../base/index.ts";
import type { Operation } from "../../../node/handle.ts";
import { readClock, toUnixMs } from "../../../state/keyspace/index.ts";
import { type Now, TableError, type TableTransaction } from "../../../state/tables/index.ts";

interface Commands<Command, Value>
  extends Pick<Operation<Command>, "number" | "name" | "authorize"> {
  readonly kinds: readonly string[];
  /** Throws TableError. */
  readonly apply: (
    transaction: TableTransaction,
    command: Command,
    now: Now,
    user: string,
  ) => Value;
}

/** A command that is not known here must stop this member, as others execute it. */
function decode(bytes: Uint8Array, kinds: readonly string[]): unknown {
  let command: { readonly kind: string } | null;
  try {
    command = JSON.parse(fromUtf8Exactly(bytes)) as typeof command;
  } catch {
    throw new DecodeError("a command on tables that is no JSON");
  }
  if (command === null || !kinds.includes(command.kind)) {
    throw new DecodeError("a command on tables that is not known");
  }
  return command;
}

export function commandOperation<Command, Value>({
  kinds,
  apply,
  ...own
}: Commands<Command, Value>): Operation<Command, Value | TableError> {
  return {
    ...own,
    request: {
      encode: (command) => utf8(JSON.stringify(command)),
      decode: (bytes) => decode(bytes, kinds) as Command,
    },
    stoppedBy: (alarm) => alarm === "corrupt",
    execute(transaction, command, parts, { clockAgeMs, user = "" }) {
      const clock = readClock(transaction);
      const clockMs = clock.clockMs + clockAgeMs;
      try {
        return apply(transaction, command, { clockMs, unixMs: toUnixMs(clock, clockMs) }, user);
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
}
