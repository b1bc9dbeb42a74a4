// The refusals that the tables decide, in AWS's terms. They are results, the same on each member.

import { StacklessError } from "../../base/index.ts";

export class TableError extends StacklessError {
  override name = "TableError";
  /** AWS's name of the exception, without a namespace. */
  readonly type: string;
  /** Further members of the error's body. */
  readonly extra: Readonly<Record<string, unknown>> | undefined;

  constructor(type: string, message: string, extra?: Readonly<Record<string, unknown>>) {
    super(message);
    this.type = type;
    this.extra = extra;
  }
}

export function validationError(message: string): TableError {
  return new TableError("ValidationException", message);
}

export function invalidParameter(detail: string): TableError {
  return validationError(`One or more parameter values were invalid: ${detail}`);
}

/** As operations on items word it. Those on tables name the table. */
export function resourceNotFound(): TableError {
  return new TableError("ResourceNotFoundException", "Requested resource not found");
}

export function itemTooLarge(): TableError {
  return validationError("Item size has exceeded the maximum allowed size");
}
