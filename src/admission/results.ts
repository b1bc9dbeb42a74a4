// Unwraps the result of an applied command, and throws its error.

import { QuorateError } from "../base/index.ts";
import type { CommandResult, ErrorResult } from "../node/handle.ts";

/** The result when it is one; throws what applying the command failed with. */
export function succeeded<R extends { readonly kind: string }>(result: R): Exclude<R, ErrorResult> {
  if (isError(result)) {
    throw new QuorateError(result.code);
  }
  return result as Exclude<R, ErrorResult>;
}

function isError(result: { readonly kind: string }): result is ErrorResult {
  return result.kind === "error";
}

/** The same, for a result that must be of one kind: any other is a fault of the node. */
export function expectKind<K extends CommandResult["kind"]>(
  result: CommandResult,
  kind: K,
): Extract<CommandResult, { readonly kind: K }> {
  if (result.kind === "error") {
    throw new QuorateError(result.code);
  }
  if (result.kind !== kind) {
    throw new TypeError(`expected a result of kind ${kind}, got ${result.kind}`);
  }
  return result as Extract<CommandResult, { readonly kind: K }>;
}
