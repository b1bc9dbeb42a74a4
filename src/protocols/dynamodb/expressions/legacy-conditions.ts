// Translates Expected, QueryFilter, ScanFilter and KeyConditions, which are older than expressions.
// Their keys name attributes of the item itself: a dot is part of the name.

import {
  type AttributeType,
  type AttributeValue,
  compareValues,
  type Condition,
  invalidParameter,
  type KeyCondition,
  type Operand,
  typeOf,
} from "../../../state/tables/index.ts";
import { validationError } from "../errors.ts";
import {
  asStructure,
  isAbsent,
  readBoolean,
  readList,
  readString,
  readStructure,
  type Structure,
  type DataReader,
  Violations,
  violationText,
} from "../validation/index.ts";
import { keyConditionsOf } from "./key-conditions.ts";
import { operandReader } from "./placeholders.ts";

interface ComparisonOperator {
  /** Of AttributeValueList. Undefined for one or more. */
  readonly valueCount: number | undefined;
  /** Undefined for all. */
  readonly types?: readonly AttributeType[];
  readonly translate: (attribute: Operand & { kind: "path" }, values: Values) => Condition;
}

/** There are as many as `valueCount` says. */
type Values = readonly [Operand, Operand, ...Operand[]];

const scalars: readonly AttributeType[] = ["S", "N", "B"];
const elements: readonly AttributeType[] = [...scalars, "BOOL", "NULL"];

function comparing(
  kind: Extract<Condition, { left: Operand }>["kind"],
  types?: readonly AttributeType[],
): ComparisonOperator {
  return {
    valueCount: 1,
    ...(types && { types }),
    translate: (left, [right]) => ({ kind, left, right }),
  };
}

/** In the order in which AWS lists them. */
const operators = {
  IN: {
    valueCount: undefined,
    types: scalars,
    translate: (operand, list) => ({ kind: "in", operand, list }),
  },
  NULL: { valueCount: 0, translate: ({ path }) => ({ kind: "attribute_not_exists", path }) },
  BETWEEN: {
    valueCount: 2,
    types: scalars,
    translate: (operand, [lower, upper]) => ({ kind: "between", operand, lower, upper }),
  },
  LT: comparing("<", scalars),
  NOT_CONTAINS: {
    valueCount: 1,
    types: elements,
    // Unlike `NOT contains()` it is false of a missing attribute.
    translate: (left, [right]) => ({
      kind: "and",
      conditions: [
        { kind: "attribute_exists", path: left.path },
        { kind: "not", condition: { kind: "contains", left, right } },
      ],
    }),
  },
  EQ: comparing("="),
  GT: comparing(">", scalars),
  NOT_NULL: { valueCount: 0, translate: ({ path }) => ({ kind: "attribute_exists", path }) },
  NE: comparing("<>"),
  LE: comparing("<=", scalars),
  BEGINS_WITH: comparing("begins_with", ["S", "B"]),
  GE: comparing(">=", scalars),
  CONTAINS: comparing("contains", elements),
} satisfies Record<string, ComparisonOperator>;

type OperatorName = keyof typeof operators;
const operatorNames = Object.keys(operators) as OperatorName[];

function checkValues(name: OperatorName, values: readonly AttributeValue[]): void {
  const { valueCount, types }: ComparisonOperator = operators[name];
  if (values.length !== (valueCount ?? Math.max(values.length, 1))) {
    throw invalidParameter(`Invalid number of argument(s) for the ${name} ComparisonOperator`);
  }
  const [type, otherType] = new Set(values.map(typeOf));
  if (otherType !== undefined) {
    throw invalidParameter("AttributeValues inside AttributeValueList must be of same type");
  }
  if (type !== undefined && types?.includes(type) === false) {
    throw invalidParameter(
      `ComparisonOperator ${name} is not valid for ${type} AttributeValue type`,
    );
  }
  const [lower, upper] = values;
  if (name === "BETWEEN" && lower && upper && (compareValues(lower, upper) ?? 0) > 0) {
    throw validationError(
      "The BETWEEN condition was provided a range where the lower bound is greater than the " +
        "upper bound",
    );
  }
}

function comparison(
  attribute: string,
  name: OperatorName,
  values: readonly AttributeValue[],
): Condition {
  checkValues(name, values);
  const operands = values.map((value): Operand => ({ kind: "value", value }));
  return operators[name].translate(
    { kind: "path", path: [attribute] },
    operands as unknown as Values,
  );
}

/** The entries of a legacy map. AWS passes over those that are null. */
export function readEntries(input: Structure, member: string): [string, Structure][] {
  const map = readStructure(input, member) ?? {};
  if (Object.hasOwn(map, "")) {
    throw validationError("Empty attribute name");
  }
  return Object.entries(map)
    .filter(([, entry]) => !isAbsent(entry))
    .map(([attribute, entry]) => [attribute, asStructure(entry)]);
}

function readOperator(
  entry: Structure,
  member: string,
  attribute: string,
): OperatorName | undefined {
  const violations = new Violations();
  const mapPath = member.charAt(0).toLowerCase() + member.slice(1);
  const path = `${mapPath}.${attribute}.member.comparisonOperator`;
  const name = violations.oneOf(readString(entry, "ComparisonOperator"), path, operatorNames);
  if (member !== "Expected") {
    violations.required(name, path);
  }
  violations.throwIfAny();
  return name;
}

function expectation(attribute: string, entry: Structure, read: DataReader): Condition {
  const refusal = (text: string): Error => invalidParameter(`${text} for Attribute: ${attribute}`);
  const operator = readOperator(entry, "Expected", attribute);
  const exists = readBoolean(entry, "Exists");
  const value = readStructure(entry, "Value");
  const list = readList(entry, "AttributeValueList");
  if (value !== undefined && list !== undefined) {
    throw refusal("Value and AttributeValueList cannot be used together");
  }
  if (operator !== undefined) {
    if (exists !== undefined) {
      throw refusal("Exists and ComparisonOperator cannot be used together");
    }
    const values = value === undefined ? list : [value];
    if (values === undefined && operators[operator].valueCount !== 0) {
      throw refusal(
        `Value or AttributeValueList must be used with ComparisonOperator: ${operator}`,
      );
    }
    return comparison(attribute, operator, (values ?? []).map(read));
  }
  if (list !== undefined) {
    throw refusal("AttributeValueList can only be used with a ComparisonOperator");
  }
  if (exists === false) {
    if (value !== undefined) {
      throw refusal("Value cannot be used when Exists is false");
    }
    return comparison(attribute, "NULL", []);
  }
  if (value === undefined) {
    throw refusal(`Value must be provided when Exists is ${exists ?? null}`);
  }
  return comparison(attribute, "EQ", [read(value)]);
}

function readComparisons(input: Structure, member: string): Condition[] {
  const read = operandReader();
  return readEntries(input, member).map(([attribute, entry]) => {
    if (member === "Expected") {
      return expectation(attribute, entry, read);
    }
    const operator = readOperator(entry, member, attribute) as OperatorName;
    return comparison(attribute, operator, (readList(entry, "AttributeValueList") ?? []).map(read));
  });
}

/** Throws unless ConditionalOperator is AND, OR or absent. */
export function checkConditionalOperator(input: Structure): void {
  const operator = readString(input, "ConditionalOperator");
  if (operator !== undefined && operator !== "AND" && operator !== "OR") {
    const constraint = "Member must satisfy enum value set: [AND, OR]";
    throw validationError(violationText(operator, "conditionalOperator", constraint));
  }
}

/** The entries of `member`, joined by the request's ConditionalOperator. */
export function readLegacyCondition(
  input: Structure,
  member: "Expected" | "QueryFilter" | "ScanFilter",
): Condition | undefined {
  checkConditionalOperator(input);
  const conditions = readComparisons(input, member);
  const operator = readString(input, "ConditionalOperator");
  if (conditions.length >= 2) {
    return { kind: operator === "OR" ? "or" : "and", conditions };
  }
  if (operator !== undefined) {
    throw validationError(
      "ConditionalOperator can only be used when Filter or Expected has two or more elements",
    );
  }
  return conditions[0];
}

const indexableKinds = new Set(["=", "<", "<=", ">", ">=", "between", "begins_with"]);

export function readLegacyKeyConditions(input: Structure): KeyCondition[] {
  const conditions = readComparisons(input, "KeyConditions");
  if (conditions.length === 0) {
    throw validationError("Conditions can be of length 1 or 2 only");
  }
  if (!conditions.every(({ kind }) => indexableKinds.has(kind))) {
    throw validationError("Attempted conditional constraint is not an indexable operation");
  }
  return keyConditionsOf({ kind: "and", conditions });
}
