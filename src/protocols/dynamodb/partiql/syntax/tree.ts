// The syntax tree of a statement as it was written, before anything is known about its meaning.

/** Where a token stands. Lines and columns count characters from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
  readonly length: number;
}

/** As AWS's errors give it: "1:8:3". */
export function formatPosition({ line, column, length }: Position): string {
  return `${line}:${column}:${length}`;
}

/** Any expression. Statements are expressions too, as in PartiQL's own grammar. */
export type Expression = { readonly at: Position } & (
  | { readonly kind: "string" | "number" | "name"; readonly text: string }
  | { readonly kind: "boolean"; readonly value: boolean }
  | { readonly kind: "null" | "missing" | "star" }
  | { readonly kind: "parameter"; readonly index: number }
  | { readonly kind: "path"; readonly root: Expression; readonly steps: readonly Expression[] }
  | { readonly kind: "list" | "bag"; readonly elements: readonly Expression[] }
  | { readonly kind: "tuple"; readonly entries: readonly (readonly [Expression, Expression])[] }
  | Call
  | Operation
  | { readonly kind: "is"; readonly operand: Expression; readonly type: string }
  | StatementSyntax
);

export interface Call {
  readonly kind: "call";
  readonly at: Position;
  /** In lower case. */
  readonly name: string;
  readonly operands: readonly Expression[];
}

/** An operator with its operands. A chain of AND or of OR is one operation. */
export interface Operation {
  readonly kind: "operation";
  readonly at: Position;
  /** A symbol, or a keyword in lower case. */
  readonly operator: string;
  readonly operands: readonly Expression[];
}

export type StatementSyntax = SelectSyntax | InsertSyntax | UpdateSyntax | DeleteSyntax;

interface OnTable {
  /** A name, or the path of a table and an index. */
  readonly source: Expression;
  /** Whether the table or a selected attribute is given another name. */
  readonly hasAlias: boolean;
}

export interface SelectSyntax extends OnTable {
  readonly kind: "select";
  /** Undefined for `*`. */
  readonly columns: readonly Expression[] | undefined;
  readonly where: Expression | undefined;
  readonly orderBy: readonly { readonly by: Expression; readonly isDescending: boolean }[];
}

export interface InsertSyntax extends OnTable {
  readonly kind: "insert";
  readonly value: Expression;
  /** Whether the keyword VALUE stands before it; without, it is a collection of items. */
  readonly isSingle: boolean;
  readonly returning: Returning | undefined;
}

export interface UpdateSyntax extends OnTable {
  readonly kind: "update";
  /** A change without a value is a REMOVE. */
  readonly changes: readonly { readonly target: Expression; readonly value?: Expression }[];
  readonly where: Expression | undefined;
  readonly returning: Returning | undefined;
}

export interface DeleteSyntax extends OnTable {
  readonly kind: "delete";
  readonly where: Expression | undefined;
  readonly returning: Returning | undefined;
}

export type Returning = `${"ALL" | "MODIFIED"} ${"OLD" | "NEW"}`;
