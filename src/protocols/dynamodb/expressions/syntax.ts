// Expressions as they are written, with their placeholders. Requests with one text share them.

/** Its strings are names or `#` placeholders, and its numbers indexes. */
export interface PathSyntax {
  readonly kind: "path";
  readonly elements: readonly (string | number)[];
}

export interface ValueSyntax {
  readonly kind: "value";
  readonly placeholder: string;
}

/** The name of an operator is in capitals, that of a function as it was written. */
export interface Application {
  readonly kind: "operator" | "function";
  readonly name: string;
  readonly operands: readonly Syntax[];
}

export type Syntax = PathSyntax | ValueSyntax | Application;

export type ActionSyntax =
  | { readonly kind: "SET"; readonly path: PathSyntax; readonly term: Syntax }
  | { readonly kind: "REMOVE"; readonly path: PathSyntax }
  | { readonly kind: "ADD" | "DELETE"; readonly path: PathSyntax; readonly term: ValueSyntax };

/** The functions that make a condition, with the numbers of their operands. */
export const testFunctions: ReadonlyMap<string, number> = new Map([
  ["attribute_exists", 1],
  ["attribute_not_exists", 1],
  ["attribute_type", 2],
  ["begins_with", 2],
  ["contains", 2],
]);

export const conditionFunctions: ReadonlyMap<string, number> = new Map([
  ...testFunctions,
  ["size", 1],
]);

export const updateFunctions: ReadonlyMap<string, number> = new Map([
  ["if_not_exists", 2],
  ["list_append", 2],
]);

/** Whether it joins or negates conditions. */
export function isLogical(syntax: Syntax): boolean {
  return syntax.kind === "operator" && ["AND", "OR", "NOT"].includes(syntax.name);
}

/** It and all that it holds, in the order of the text. */
export function nodesOf(syntax: Syntax, nodes: Syntax[] = []): Syntax[] {
  nodes.push(syntax);
  if ("operands" in syntax) {
    for (const operand of syntax.operands) {
      nodesOf(operand, nodes);
    }
  }
  return nodes;
}
