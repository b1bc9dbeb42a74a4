// The operands that can never work, whatever the item holds. Each rule gives AWS's sentence.

import {
  type AttributeType,
  attributeTypes,
  type AttributeValue,
  compareValues,
  type Condition,
  formatPath,
  isScalar,
  isSet,
  type Operand,
  operandsOf,
  type Path,
  type Term,
  textOf,
  typeOf,
} from "../../../state/tables/index.ts";

const orderedTypes: readonly AttributeType[] = ["S", "N", "B"];
const sizedTypes: readonly AttributeType[] = ["S", "B", "SS", "NS", "BS", "L", "M"];

export function operatorCountText(count: number): string {
  return `The expression contains too many operators; operator count: ${count}`;
}

export function operandCountText(name: string, count: number): string {
  return (
    "Incorrect number of operands for operator or function; " +
    `operator or function: ${name}, number of operands: ${count}`
  );
}

export function inCountText(count: number): string {
  return `The IN operator is provided with too many operands; number of operands: ${count}`;
}

export function pathRequiredText(name: string): string {
  return `Operator or function requires a document path; operator or function: ${name}`;
}

function wrongType(name: string, type: string): string {
  return (
    "Incorrect operand type for operator or function; " +
    `operator or function: ${name}, operand type: ${type}`
  );
}

/** Undefined if it depends on the item. */
function knownTypeOf(operand: Operand | Term): AttributeType | undefined {
  switch (operand.kind) {
    case "value":
      return typeOf(operand.value);
    case "size":
      return "N";
    case "list_append":
      return "L";
    default:
      return undefined;
  }
}

function typeProblem(
  name: string,
  operands: readonly (Operand | Term)[],
  allowed: readonly AttributeType[],
): string | undefined {
  const type = operands.map(knownTypeOf).find((known) => known && !allowed.includes(known));
  return type && wrongType(name, type);
}

function sizeProblem(operand: Operand): string | undefined {
  return operand.kind === "size" ? typeProblem("size", [operand.operand], sizedTypes) : undefined;
}

function isPath(operand: Operand, path: Path): boolean {
  return (
    operand.kind === "path" &&
    operand.path.length === path.length &&
    operand.path.every((element, at) => element === path[at])
  );
}

function repetitionProblem(name: string, [first, ...rest]: readonly Operand[]): string | undefined {
  return first?.kind === "path" && rest.some((operand) => isPath(operand, first.path))
    ? "The first operand must be distinct from the remaining operands for this operator or " +
        `function; operator: ${name}, first operand: ${formatPath(first.path)}`
    : undefined;
}

function boundsProblem(lower: Operand, upper: Operand): string | undefined {
  if (lower.kind !== "value" || upper.kind !== "value") {
    return undefined;
  }
  const order = compareValues(lower.value, upper.value);
  if (order !== undefined && order <= 0) {
    return undefined;
  }
  const demand =
    order === undefined
      ? "same data type for lower and upper bounds"
      : "upper bound to be greater than or equal to lower bound";
  return (
    `The BETWEEN operator requires ${demand}; ` +
    `lower bound operand: ${formatBound(lower.value)}, ` +
    `upper bound operand: ${formatBound(upper.value)}`
  );
}

function formatBound(value: AttributeValue): string {
  return `AttributeValue: {${typeOf(value)}:${isScalar(value) ? textOf(value) : ""}}`;
}

/** Of one comparison or function, not of `and`, `or` or `not`. */
export function operandProblem(test: Condition): string | undefined {
  const operands = operandsOf(test);
  const name = test.kind === "in" || test.kind === "between" ? test.kind.toUpperCase() : test.kind;
  const problem = repetitionProblem(name, operands) ?? operands.map(sizeProblem).find(Boolean);
  if (problem !== undefined) {
    return problem;
  }
  switch (test.kind) {
    case "<":
    case "<=":
    case ">":
    case ">=":
      return typeProblem(name, operands, orderedTypes);
    case "between":
      return typeProblem(name, operands, orderedTypes) ?? boundsProblem(test.lower, test.upper);
    case "begins_with":
      return typeProblem(name, operands, ["S", "B"]);
    default:
      return undefined;
  }
}

/** Of the second operand of `attribute_type`, which must be the name of a type. */
export function attributeTypeProblem(operand: Operand): string | undefined {
  if (operand.kind !== "value" || !("S" in operand.value)) {
    return wrongType("attribute_type", knownTypeOf(operand) ?? "{NS,SS,L,BS,N,M,B,BOOL,NULL,S}");
  }
  const name = operand.value.S;
  return attributeTypes.some((type) => type === name)
    ? undefined
    : `Invalid attribute type name found; type: ${name}, ` +
        "valid types: {B,NULL,SS,BOOL,L,BS,N,NS,S,M}";
}

/** Of one `+`, `-` or `list_append`, not of the terms within it. */
export function termProblem(term: Term): string | undefined {
  return "left" in term
    ? typeProblem(term.kind, [term.left, term.right], [term.kind === "list_append" ? "L" : "N"])
    : undefined;
}

/** Where these errors do not use the wire's name of a type. */
const typeWords: Partial<Record<AttributeType, string>> = {
  S: "STRING",
  N: "NUMBER",
  B: "Binary",
  L: "LIST",
  M: "MAP",
};

export function actionValueProblem(
  action: "ADD" | "DELETE",
  value: AttributeValue,
): string | undefined {
  if (isSet(value) || (action === "ADD" && "N" in value)) {
    return undefined;
  }
  const type = typeOf(value);
  return (
    `Incorrect operand type for operator or function; operator: ${action}, ` +
    `operand type: ${typeWords[type] ?? type}, typeSet: ALLOWED_FOR_${action}_OPERAND`
  );
}
