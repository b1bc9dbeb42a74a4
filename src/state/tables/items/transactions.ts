// What transactions that read and those that write have in common: each item is named once, and an
// action that fails cancels all of them, with a reason for each.

import { TableError, validationError } from "../table-error.ts";
import type { Item } from "../values/index.ts";
import { InvalidKeyValue } from "./key-rules.ts";

/** @limit dynamodb: Size of the items and values of a transaction. It is refused. */
export const transactionBytesMax = 4 * 1024 * 1024;

export interface CancellationReason {
  readonly Code: "None" | "ConditionalCheckFailed" | "ValidationError";
  readonly Message?: string;
  readonly Item?: Item;
}

export function checkTransactionSize(sizeBytes: number): void {
  if (sizeBytes > transactionBytesMax) {
    throw validationError(`Transaction payload size cannot exceed 4MB. Payload Size: ${sizeBytes}`);
  }
}

export function hasDuplicates(itemKeys: readonly Uint8Array[]): boolean {
  return new Set(itemKeys.map((key) => key.toBase64())).size < itemKeys.length;
}

/** An error that would cancel a transaction is returned, and not thrown. */
export function attempt<T>(action: () => T): T | TableError {
  try {
    return action();
  } catch (error) {
    if (error instanceof TableError && !(error instanceof InvalidKeyValue)) {
      return error;
    }
    throw error;
  }
}

export function requireDistinctItems(itemKeys: readonly (Uint8Array | TableError)[]): void {
  if (hasDuplicates(itemKeys.filter((key) => key instanceof Uint8Array))) {
    throw validationError("Transaction request cannot include multiple operations on one item");
  }
}

function reasonOf(outcome: unknown): CancellationReason {
  if (!(outcome instanceof TableError)) {
    return { Code: "None" };
  }
  const { type, message, extra } = outcome;
  const isInvalid = type === "ValidationException";
  return {
    Code: isInvalid ? "ValidationError" : "ConditionalCheckFailed",
    Message: message,
    ...extra,
  };
}

export function transactionCanceled(reasons: readonly { readonly Code: string }[]): TableError {
  const codes = reasons.map(({ Code }) => Code).join(", ");
  return new TableError(
    "TransactionCanceledException",
    `Transaction cancelled, please refer cancellation reasons for specific reasons [${codes}]`,
    { CancellationReasons: reasons },
  );
}

/** The outcomes of all actions, if none is an error. */
export function allOrCancel<T>(outcomes: readonly (T | TableError)[]): readonly T[] {
  if (outcomes.some((outcome) => outcome instanceof TableError)) {
    throw transactionCanceled(outcomes.map(reasonOf));
  }
  return outcomes as readonly T[];
}
