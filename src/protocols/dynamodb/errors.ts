// The errors that DynamoDB clients are told.

import { StacklessError } from "../../base/index.ts";

export class DynamoDbError extends StacklessError {
  /** AWS's name without its namespace, such as "ValidationException". */
  readonly type: string;
  /** Further members of the reply, such as `Item` or `CancellationReasons`. */
  readonly extra: object | undefined;

  constructor(type: string, message: string, extra?: object) {
    super(message);
    this.type = type;
    this.extra = extra;
  }
}

export function validationError(message: string): DynamoDbError {
  return new DynamoDbError("ValidationException", message);
}

export function serializationError(message: string): DynamoDbError {
  return new DynamoDbError("SerializationException", message);
}
