// Turns literals and parameters into attribute values.

import { type AttributeValue, type Item, parseNumber } from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import {
  isValidationException,
  readAttributes,
  readAttributeValue,
} from "../../validation/index.ts";
import type { Expression } from "../syntax/tree.ts";
import { kindNameOf, refusalAt } from "./refusals.ts";

/** Checked already, and one for each question mark. */
export type Parameters = readonly AttributeValue[];

type Entries = readonly (readonly [Expression, Expression])[];

const valueKinds: ReadonlySet<Expression["kind"]> = new Set([
  "string",
  "number",
  "boolean",
  "null",
  "parameter",
  "list",
  "bag",
  "tuple",
] as const);

export function isValue(expression: Expression): boolean {
  return valueKinds.has(expression.kind);
}

/** A parameter is a whole value: within a list, a map or a set AWS takes none. */
export function compileValue(expression: Expression, parameters: Parameters): AttributeValue {
  if (expression.kind === "parameter") {
    return parameters[expression.index] as AttributeValue;
  }
  if (expression.kind === "name" || expression.kind === "call") {
    const name = expression.kind === "call" ? expression.name : expression.text;
    throw unsupportedType(name, "root", expression);
  }
  // Nesting, names and the members of sets have the rules of any other value.
  return readAttributeValue(literalOf(expression, "root"), "older");
}

/** What INSERT stores. */
export function compileItem(expression: Expression, parameters: Parameters): Item {
  if (expression.kind !== "tuple") {
    throw unsupportedType(kindNameOf(expression), "root", expression);
  }
  const item = mapOf(expression.entries, "root", (value) => compileValue(value, parameters));
  return readAttributes(item, "older");
}

function unsupportedType(type: string, place: string, expression: Expression): Error {
  return refusalAt(`Unsupported data type: ${type} under key ${place}`, expression);
}

/** `place` is the way to it from the attribute's value, as errors show it: `root.a[0]`. */
function literalOf(expression: Expression, place: string): AttributeValue {
  switch (expression.kind) {
    case "string":
      return { S: expression.text };
    case "number":
      return { N: numberOf(expression.text, place) };
    case "boolean":
      return { BOOL: expression.value };
    case "null":
      return { NULL: true };
    case "list":
      return { L: expression.elements.map((each, at) => literalOf(each, `${place}[${at}]`)) };
    case "bag":
      return setOf(expression.elements, place);
    case "tuple":
      return {
        M: mapOf(expression.entries, place, (value, key) => literalOf(value, `${place}.${key}`)),
      };
    default:
      throw unsupportedType(kindNameOf(expression), place, expression);
  }
}

function numberOf(text: string, place: string): string {
  try {
    return parseNumber(text);
  } catch (error) {
    throw isValidationException(error) ? validationError(`${error.message} under ${place}`) : error;
  }
}

function mapOf(
  entries: Entries,
  place: string,
  valueOf: (value: Expression, key: string) => AttributeValue,
): Item {
  return Object.fromEntries(
    entries.map(([key, value]) => {
      if (key.kind !== "string") {
        const actual = `Actual type: ${kindNameOf(key)} under ${place}`;
        throw refusalAt(`Tuple keys must be of type String. ${actual}`, key);
      }
      return [key.text, valueOf(value, key.text)];
    }),
  );
}

function setOf(elements: readonly Expression[], place: string): AttributeValue {
  const [first] = elements;
  if (first === undefined) {
    throw validationError("Empty bags are not supported");
  }
  if (first.kind !== "string" && first.kind !== "number") {
    throw refusalAt(
      "Unsupported data type in Bag. DynamoDB only supports either numbers or strings in bags",
      first,
    );
  }
  const members = elements.map((element) => {
    if (element.kind !== first.kind) {
      throw unsupportedType(kindNameOf(element), place, element);
    }
    return element.kind === "number" ? numberOf(element.text, place) : element.text;
  });
  return first.kind === "number" ? { NS: members } : { SS: members };
}
