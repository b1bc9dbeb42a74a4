// The operations that execute PartiQL.

import type { Handlers } from "../../context.ts";
import { batchExecuteStatement } from "./batch-execute-statement.ts";
import { executeStatement } from "./execute-statement.ts";
import { executeTransaction } from "./execute-transaction.ts";

export const statementOperations: Handlers = {
  ExecuteStatement: executeStatement,
  BatchExecuteStatement: batchExecuteStatement,
  ExecuteTransaction: executeTransaction,
};
