// The operation by which tables are created, changed and deleted: one command in an entry.

import type { Operation } from "../../../node/handle.ts";
import {
  applyCatalogCommand,
  type CatalogCommand,
  catalogCommandKinds,
  type TableError,
  tableKeyRange,
  type TableReport,
} from "../../../state/tables/index.ts";
import { commandOperation } from "./command-operation.ts";
import { areMirrored, type MirrorMark, refusalOf } from "./mirrored.ts";

export const catalogChange: Operation<CatalogCommand & MirrorMark, TableReport | TableError> =
  commandOperation({
    number: 4,
    name: "DynamoDB catalog",
    kinds: catalogCommandKinds,
    apply(transaction, command, now, user) {
      const refusal = refusalOf(command, areMirrored(transaction));
      if (refusal !== undefined && command.kind !== "activateTable") {
        throw refusal;
      }
      return applyCatalogCommand(transaction, command, now, user);
    },
    authorize(caller, { kind, name }) {
      const { key, rangeEnd } = tableKeyRange(name);
      return kind === "activateTable" ? caller.read(key, rangeEnd) : caller.write(key, rangeEnd);
    },
  });
