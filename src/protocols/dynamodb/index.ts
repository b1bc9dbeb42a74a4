// dynamodb: the front end for clients of DynamoDB and DynamoDB Streams.
//
// A request is an HTTP POST with a JSON object, whose header X-Amz-Target names the operation. The
// tables themselves are pure code in src/state/tables.
//
//   front-end/    from an HTTP request to a handler and back: JSON, errors, replies, metrics
//   auth/         who asks: signatures (SigV4), access keys, tokens, protected mode
//   operations/   a handler for each operation, and the table of them
//   validation/   checks the members of a request, in AWS's words and order
//   expressions/  parses expressions and the legacy parameters
//   partiql/      compiles statements to the same actions and queries
//   executor.ts   admits requests, and reads or proposes them
//   commands/     the operations in the log
//
// Rules:
// - A request that is refused has changed nothing. After status 500 or 503 it may have.
// - A request never finds different data because of its region or its access key.
// - No log line contains a secret, a key or a value.

export { backupChange } from "./commands/backup-change.ts";
export { catalogChange } from "./commands/catalog-change.ts";
export { itemWrites } from "./commands/item-writes.ts";
export { bodyRule, DynamoDbService, isForDynamoDb } from "./front-end/service.ts";
export { DynamoDbExecutor } from "./executor.ts";
export { operationsByTarget } from "./operations/index.ts";
export { registerTableMetrics } from "./front-end/table-metrics.ts";
