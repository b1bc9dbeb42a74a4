// What is wrong with an expression, before it is known which member of the request held it.

import { StacklessError } from "../../../base/index.ts";

/** Its message is what follows "Invalid ConditionExpression: " or the like. */
export class ExpressionError extends StacklessError {
  override name = "ExpressionError";
}

/** Throws unless there is no problem. */
export function refuse(problem: string | undefined): void {
  if (problem !== undefined) {
    throw new ExpressionError(problem);
  }
}

export const expressionTooLarge = "Expression size has exceeded the maximum allowed size;";
