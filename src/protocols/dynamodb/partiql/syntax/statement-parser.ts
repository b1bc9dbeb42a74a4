// Parses SELECT, INSERT, UPDATE and DELETE with their clauses.

import { validationError } from "../../errors.ts";
import { ExpressionParser } from "./expression-parser.ts";
import { malformed } from "./lexer.ts";
import {
  type DeleteSyntax,
  type Expression,
  formatPosition,
  type InsertSyntax,
  type Returning,
  type SelectSyntax,
  type StatementSyntax,
  type UpdateSyntax,
} from "./tree.ts";

export interface Parsed {
  /** Not always a statement: `1 + 1` is well formed too. */
  readonly expression: Expression;
  /** How many question marks it has. */
  readonly parameterCount: number;
}

/** Throws a ValidationException for what is not well formed. */
export function parse(statement: string): Parsed {
  return new StatementParser(statement).whole();
}

const joinWords = new Set([",", "join", "inner", "left", "right", "full", "cross", "outer"]);

class StatementParser extends ExpressionParser {
  whole(): Parsed {
    const expression = this.expression();
    this.tokens.accept(";");
    if (this.tokens.peek().kind !== "end") {
      throw malformed("Unexpected token after expression");
    }
    return { expression, parameterCount: this.parameterCount };
  }

  protected override statement(): StatementSyntax | undefined {
    if (this.tokens.accept("select")) {
      return this.#select();
    }
    if (this.tokens.accept("insert", "into")) {
      return this.#insert();
    }
    if (this.tokens.accept("update")) {
      return this.#update();
    }
    if (this.tokens.accept("from")) {
      return this.#updateFromFirst();
    }
    return this.tokens.accept("delete") ? this.#delete() : undefined;
  }

  #select(): SelectSyntax {
    if (this.tokens.accept("distinct")) {
      throw validationError("Unsupported token in expression: DISTINCT");
    }
    this.tokens.accept("all");
    const list = this.separated(() => this.#column());
    const columns = list.map(({ column }) => column);
    const hasStar = columns.some(({ kind }) => kind === "star");
    if (hasStar && columns.length > 1) {
      throw malformed(
        "Other expressions may not be present in the select list when '*' is used without dot " +
          "notation.",
      );
    }
    this.tokens.expect("from", "Expected FROM after SELECT list");
    const source = this.expression();
    const hasAlias = this.#alias() || list.some((each) => each.hasAlias);
    if (joinWords.has(this.tokens.word())) {
      throw validationError("Only select from a single table or index is supported.");
    }
    const where = this.#where();
    this.#refuseClause("group", "GROUP BY");
    this.#refuseClause("having", "HAVING");
    const orderBy = this.tokens.accept("order", "by") ? this.separated(() => this.#order()) : [];
    this.#refuseClause("limit", "LIMIT");
    return {
      kind: "select",
      source,
      hasAlias,
      columns: hasStar ? undefined : columns,
      where,
      orderBy,
    };
  }

  #column(): { readonly column: Expression; readonly hasAlias: boolean } {
    const { at } = this.tokens.peek();
    return this.tokens.accept("*")
      ? { column: { kind: "star", at }, hasAlias: false }
      : { column: this.expression(), hasAlias: this.#alias() };
  }

  #order(): SelectSyntax["orderBy"][number] {
    const by = this.expression();
    return { by, isDescending: !this.tokens.accept("asc") && this.tokens.accept("desc") };
  }

  #refuseClause(keyword: string, name: string): void {
    if (this.tokens.word() === keyword) {
      const { at } = this.tokens.peek(name.split(" ").length);
      throw validationError(`Unsupported clause: ${name} at ${formatPosition(at)}`);
    }
  }

  #insert(): InsertSyntax {
    const source = this.simplePath();
    const isSingle = this.tokens.accept("value");
    const value = this.expression();
    this.#refuseClause("on", "ON CONFLICT");
    const returning = this.#returning();
    return { kind: "insert", source, hasAlias: false, value, isSingle, returning };
  }

  #update(): UpdateSyntax {
    const source = this.simplePath();
    const hasAlias = this.#alias();
    const changes = this.#changes();
    const where = this.#where();
    return { kind: "update", source, hasAlias, changes, where, returning: this.#returning() };
  }

  #updateFromFirst(): UpdateSyntax {
    const source = this.expression();
    const hasAlias = this.#alias();
    const where = this.#where();
    const changes = this.#changes();
    return { kind: "update", source, hasAlias, changes, where, returning: this.#returning() };
  }

  #changes(): UpdateSyntax["changes"] {
    const changes: UpdateSyntax["changes"][number][] = [];
    for (;;) {
      if (this.tokens.accept("set")) {
        changes.push(...this.separated(() => this.#assignment()));
      } else if (this.tokens.accept("remove")) {
        changes.push(...this.separated(() => ({ target: this.simplePath() })));
      } else if (changes.length === 0) {
        throw malformed("Expected data manipulation");
      } else {
        return changes;
      }
    }
  }

  #assignment(): UpdateSyntax["changes"][number] {
    const target = this.simplePath();
    this.tokens.expect("=", "Expected '='");
    return { target, value: this.expression() };
  }

  #delete(): DeleteSyntax {
    this.tokens.expect("from", "Expected FROM after DELETE");
    const source = this.simplePath();
    const hasAlias = this.#alias();
    const where = this.#where();
    return { kind: "delete", source, hasAlias, where, returning: this.#returning() };
  }

  #alias(): boolean {
    const hasAs = this.tokens.accept("as");
    if (this.tokens.peek().kind === "name") {
      this.tokens.take();
      return true;
    }
    if (hasAs) {
      throw malformed("Expected identifier for AS-alias");
    }
    return false;
  }

  #where(): Expression | undefined {
    return this.tokens.accept("where") ? this.expression() : undefined;
  }

  #returning(): Returning | undefined {
    if (!this.tokens.accept("returning")) {
      return undefined;
    }
    const forms: readonly Returning[] = ["ALL OLD", "ALL NEW", "MODIFIED OLD", "MODIFIED NEW"];
    const form = forms.find((each) => this.tokens.accept(...each.toLowerCase().split(" "), "*"));
    if (form === undefined) {
      throw malformed("Expected ( MODIFIED | ALL ) ( NEW | OLD ) in each RETURNING element.");
    }
    return form;
  }
}
