// Reads the expressions of one request, which share its placeholders.

import {
  type Condition,
  type Projection,
  type Update,
  utf8Length,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import { isAbsent, readString, type Structure } from "../validation/index.ts";
import { bindCondition, bindProjection, bindUpdate } from "./binding.ts";
import {
  conditionSyntax,
  projectionSyntax,
  searchConditionSyntax,
  updateSyntax,
} from "./checked-syntax.ts";
import { ExpressionError, expressionTooLarge, refuse } from "./expression-error.ts";
import { Placeholders } from "./placeholders.ts";

/** @limit dynamodb: Length of an expression as it is sent. It is refused. */
export const expressionBytesMax = 4096;

/** The members of an operation, in the order in which AWS's errors list them. */
export interface Members {
  readonly expressions: readonly string[];
  readonly legacy: readonly string[];
}

export function mixedParameters(legacy: readonly string[], expressions: readonly string[]): Error {
  return validationError(
    "Can not use both expression and non-expression parameters in the same request: " +
      `Non-expression parameters: {${legacy.join(", ")}} ` +
      `Expression parameters: {${expressions.join(", ")}}`,
  );
}

export function has(input: Structure, member: string): boolean {
  return !isAbsent(input[member]);
}

function checkMixing(input: Structure, members: Members): void {
  const expressions = members.expressions.filter((member) => has(input, member));
  const legacy = members.legacy.filter((member) => has(input, member));
  if (expressions.length > 0 && legacy.length > 0) {
    throw mixedParameters(legacy, expressions);
  }
  const unfounded = (member: string): Error =>
    validationError(`${member} can only be specified when using expressions`);
  if (expressions.length === 0 && has(input, "ExpressionAttributeNames")) {
    throw unfounded("ExpressionAttributeNames");
  }
  const takesValues = expressions.some((member) => member !== "ProjectionExpression");
  if (!takesValues && has(input, "ExpressionAttributeValues")) {
    throw unfounded("ExpressionAttributeValues");
  }
}

/** Each method gives undefined if its member is absent. */
export class ExpressionReader {
  readonly #input: Structure;
  readonly placeholders: Placeholders;

  constructor(input: Structure, members: Members) {
    checkMixing(input, members);
    this.#input = input;
    this.placeholders = new Placeholders(input);
  }

  condition(
    member: "ConditionExpression" | "FilterExpression" | "KeyConditionExpression",
  ): Condition | undefined {
    return this.#read(member, conditionSyntax, bindCondition);
  }

  /** Only here does AWS tell the size of an expression that is too long. */
  transactCondition(): Condition | undefined {
    return this.#read("ConditionExpression", conditionSyntax, bindCondition, true);
  }

  searchCondition(): Condition | undefined {
    return this.#read("SearchConditionExpression", searchConditionSyntax, bindCondition);
  }

  update(): Update | undefined {
    return this.#read("UpdateExpression", updateSyntax, bindUpdate);
  }

  projection(): Projection | undefined {
    return this.#read("ProjectionExpression", projectionSyntax, bindProjection);
  }

  #read<Written, Tree>(
    member: string,
    parse: (text: string) => Written,
    bind: (syntax: Written, placeholders: Placeholders) => Tree,
    tellsSize = false,
  ): Tree | undefined {
    const text = readString(this.#input, member);
    if (text === undefined) {
      return undefined;
    }
    try {
      const sizeBytes = utf8Length(text);
      if (sizeBytes === 0) {
        refuse("The expression can not be empty;");
      }
      if (sizeBytes > expressionBytesMax) {
        refuse(expressionTooLarge + (tellsSize ? ` expression size: ${sizeBytes}` : ""));
      }
      return bind(parse(text), this.placeholders);
    } catch (error) {
      throw error instanceof ExpressionError
        ? validationError(`Invalid ${member}: ${error.message}`)
        : error;
    }
  }
}
