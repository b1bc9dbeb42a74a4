// dynamodb: the front end for clients of DynamoDB and DynamoDB Streams.
//
// A request is an HTTP POST with a JSON object, whose header X-Amz-Target names the operation. The
// tables themselves are pure code in src/state/tables.

export { catalogChange } from "./commands/catalog-change.ts";
export { itemWrites } from "./commands/item-writes.ts";
export { DynamoDbExecutor } from "./executor.ts";
