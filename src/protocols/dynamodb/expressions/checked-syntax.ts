// Parses an expression and finds, in AWS's order, the faults that its text alone shows. An
// application sends the same few texts again and again, so the results are kept.

import { nestingLevelsMax } from "../../../state/tables/index.ts";
import { refuse } from "./expression-error.ts";
import { parseCondition, parseProjection, parseUpdate } from "./parser.ts";
import { isReservedWord } from "./reserved-words.ts";
import {
  type ActionSyntax,
  type Application,
  conditionFunctions,
  isLogical,
  nodesOf,
  type PathSyntax,
  type Syntax,
  testFunctions,
  updateFunctions,
} from "./syntax.ts";

/** Of the texts that are kept for one grammar. A tree takes some 50 bytes for each character. */
const keptCharactersMax = 64 * 1024;

/** @limit dynamodb: Conditions in a SearchConditionExpression. It is refused. */
export const searchConditionsMax = 50;

function kept<T extends object>(parse: (text: string) => T): (text: string) => T {
  const byText = new Map<string, T>();
  let characters = 0;
  return (text) => {
    let parsed = byText.get(text);
    if (parsed === undefined) {
      parsed = parse(text);
      if (characters + text.length > keptCharactersMax) {
        byText.clear();
        characters = 0;
      }
      characters += text.length;
      byText.set(text, parsed);
    }
    return parsed;
  };
}

function checkPaths(nodes: readonly Syntax[]): void {
  const paths = nodes.filter((node) => node.kind === "path").map((path) => path.elements);
  const word = paths.flat().find((name) => typeof name === "string" && isReservedWord(name));
  if (word !== undefined) {
    refuse(`Attribute name is a reserved keyword; reserved keyword: ${word}`);
  }
  const deep = paths.find((path) => path.length > nestingLevelsMax);
  refuse(deep && `The document path has too many nesting levels; nesting levels: ${deep.length}`);
}

/** `place` is what the expression is called in the error for a function of another grammar. */
function checkFunctionNames(
  nodes: readonly Syntax[],
  allowed: { has(name: string): boolean },
  place: string,
): void {
  for (const node of nodes) {
    if (node.kind === "function" && !allowed.has(node.name)) {
      refuse(
        conditionFunctions.has(node.name) || updateFunctions.has(node.name)
          ? `The function is not allowed in ${place}; function: ${node.name}`
          : `Invalid function name; function: ${node.name}`,
      );
    }
  }
}

/** `size` is an operand and never a condition; with the other functions it is the reverse. */
function checkFunctionPlaces(syntax: Syntax, isCondition: boolean): void {
  if (syntax.kind === "function" && testFunctions.has(syntax.name) !== isCondition) {
    refuse(
      `The function is not allowed to be used this way in an expression; function: ${syntax.name}`,
    );
  }
  for (const operand of "operands" in syntax ? syntax.operands : []) {
    checkFunctionPlaces(operand, isLogical(syntax));
  }
}

export const conditionSyntax: (text: string) => Application = kept((text) => {
  const condition = parseCondition(text);
  const nodes = nodesOf(condition);
  checkFunctionNames(nodes, conditionFunctions, "a condition expression");
  checkFunctionPlaces(condition, true);
  checkPaths(nodes);
  return condition;
});

const searchFunctions = new Set(["attribute_exists", "attribute_not_exists"]);

export const searchConditionSyntax: (text: string) => Application = kept((text) => {
  const condition = conditionSyntax(text);
  const nodes = nodesOf(condition);
  checkFunctionNames(nodes, searchFunctions, "a search condition");
  const count = nodes.filter((node) => "operands" in node && !isLogical(node)).length;
  if (count > searchConditionsMax) {
    refuse(
      "The expression contains too many conditions; " +
        `number of conditions: ${count}, maximum: ${searchConditionsMax}`,
    );
  }
  return condition;
});

export interface UpdateSyntax {
  readonly actions: readonly ActionSyntax[];
  /** In the order of the text, names before values, which is how AWS looks for undefined ones. */
  readonly placeholders: readonly string[];
}

export const updateSyntax: (text: string) => UpdateSyntax = kept((text) => {
  const clauses = parseUpdate(text);
  const actions = clauses.flat();
  const nodes = actions.flatMap((action) =>
    "term" in action ? nodesOf(action.term, [action.path]) : [action.path],
  );
  checkPaths(nodes);
  checkFunctionNames(nodes, updateFunctions, "an update expression");
  const kinds = clauses.map((clause) => clause[0]?.kind);
  const repeated = kinds.find((kind, at) => kinds.indexOf(kind) < at);
  refuse(repeated && `The "${repeated}" section can only be used once in an update expression;`);
  const names = nodes
    .flatMap((node) => (node.kind === "path" ? node.elements.map(String) : []))
    .filter((name) => name.startsWith("#"));
  const values = nodes.filter((node) => node.kind === "value").map((node) => node.placeholder);
  return { actions, placeholders: [...names, ...values] };
});

export const projectionSyntax: (text: string) => readonly PathSyntax[] = kept((text) => {
  const paths = parseProjection(text);
  checkPaths(paths);
  return paths;
});
