// Turns names and their steps into document paths, and a select list into columns.

import { nestingLevelsMax, type Path, pathClash } from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import type { Expression } from "../syntax/tree.ts";
import { refusalAt, refuseIf } from "./refusals.ts";

const listIndexMax = 2 ** 31 - 1;

export function isPath({ kind }: Expression): boolean {
  return kind === "name" || kind === "path";
}

export function compilePath(expression: Expression): Path {
  const { root, steps } = expression.kind === "path" ? expression : { root: expression, steps: [] };
  if (root.kind !== "name") {
    throw refusalAt("Unexpected path component", root);
  }
  const path: Path = [root.text, ...steps.map(elementOf)];
  if (path.includes("")) {
    throw validationError("Path component cannot be an empty string");
  }
  if (path.length > nestingLevelsMax) {
    throw validationError(
      `The document path has too many nesting levels; nesting levels: ${path.length}`,
    );
  }
  return path;
}

function elementOf(step: Expression): string | number {
  if (step.kind === "string") {
    return step.text;
  }
  if (step.kind !== "number" || !/^-?\d+$/.test(step.text)) {
    throw refusalAt("Unexpected path component", step);
  }
  const index = Number(step.text);
  if (step.text.startsWith("-") || index > listIndexMax) {
    throw refusalAt(`List index is not within the allowable range; index: [${step.text}]`, step);
  }
  return index;
}

/** A selected path, which comes back as an attribute of its own. */
export interface Column {
  /** The last name of the path with the indexes behind it: `a.b[0]` is returned as `b[0]`. */
  readonly name: string;
  readonly path: Path;
}

export function compileColumns(list: readonly Expression[]): Column[] {
  const columns = list.map(compilePath).map((path) => ({ name: columnNameOf(path), path }));
  const names = new Set<string>();
  for (const { name } of columns) {
    if (names.has(name)) {
      throw validationError(`Duplicate identifiers in select clause: ${name}`);
    }
    names.add(name);
  }
  // Here AWS names the later path first.
  refuseIf(pathClash(columns.map(({ path }) => path).reverse()));
  return columns;
}

function columnNameOf(path: Path): string {
  return path.reduce<string>(
    (name, element) => (typeof element === "string" ? element : `${name}[${element}]`),
    "",
  );
}
