// Parses PartiQL's expressions by precedence climbing, to a bounded depth.

import { functionKeywords, operatorKeywords, typeNames } from "./keywords.ts";
import { malformed, type Token, Tokens } from "./lexer.ts";
import type { Expression, Position, StatementSyntax } from "./tree.ts";

/** Of the syntax tree. Everything that walks one, or what is compiled from it, may recurse. */
const depthMax = 200;

const notPrecedence = 3;
const signPrecedence = 8;
const precedences: ReadonlyMap<string, number> = new Map(
  ["or", "and", "", "= <> is in", "< <= > >= between like", "+ - ||", "* / %"].flatMap(
    (operators, at) => (operators === "" ? [] : operators.split(" ").map((each) => [each, at + 1])),
  ),
);

/** Keywords that begin a term which DynamoDB cannot execute, with the complaint about its rest. */
const unfinishedTerms: ReadonlyMap<string, string> = new Map([
  ["values", "Expected LEFT_PAREN for row value constructor"],
  ["cast", "Missing left parenthesis after cast"],
  ["date", "Expected date string followed by the keyword DATE, found SYMBOL"],
  [
    "time",
    "Expected time string followed by the keyword TIME OR TIME WITH TIME ZONE, found SYMBOL",
  ],
]);

export abstract class ExpressionParser {
  protected readonly tokens: Tokens;
  protected parameterCount = 0;
  #depth = 0;

  constructor(statement: string) {
    this.tokens = new Tokens(statement);
  }

  /** The statement that begins at the next token, if one does. */
  protected abstract statement(): StatementSyntax | undefined;

  /** An expression whose operators all bind more tightly than `above`. */
  protected expression(above = 0): Expression {
    const depth = this.#depth;
    this.#descend();
    let left = this.#unary();
    for (;;) {
      const isNegated =
        this.tokens.word() === "not" && ["in", "between", "like"].includes(this.tokens.word(1));
      const operator = this.tokens.word(isNegated ? 1 : 0);
      const precedence = precedences.get(operator) ?? 0;
      if (precedence <= above) {
        this.#depth = depth;
        return left;
      }
      this.#descend();
      const { at } = this.tokens.take();
      if (isNegated) {
        this.tokens.take();
      }
      const infix = this.#infix(left, operator, precedence, at);
      left = isNegated ? operation("not", [infix], at) : infix;
    }
  }

  /** Expressions with commas between them. */
  protected separated<T>(element: () => T): T[] {
    const elements = [element()];
    while (this.tokens.accept(",")) {
      elements.push(element());
    }
    return elements;
  }

  /** A path that begins with a name: a table, or the target of SET or REMOVE. */
  protected simplePath(): Expression {
    const { kind, text, at } = this.tokens.take();
    if (kind !== "name") {
      throw malformed("Expected identifier for simple path");
    }
    return this.#withSteps({ kind, text, at });
  }

  #descend(): void {
    if (++this.#depth > depthMax) {
      throw malformed("Expression is nested too deeply");
    }
  }

  #infix(left: Expression, operator: string, precedence: number, at: Position): Expression {
    if (operator === "is") {
      return this.#typeTest(left, at);
    }
    if (operator === "in" && this.tokens.accept("(")) {
      return operation(operator, [left, { kind: "list", elements: this.#until(")"), at }], at);
    }
    const operands = [left, this.#rightHandSide(precedence)];
    if (operator === "between") {
      this.tokens.expect("and", "Expected AND after BETWEEN");
      operands.push(this.#rightHandSide(precedence));
    }
    while ((operator === "and" || operator === "or") && this.tokens.accept(operator)) {
      operands.push(this.#rightHandSide(precedence));
    }
    return operation(operator, operands, at);
  }

  #rightHandSide(precedence: number): Expression {
    if (this.tokens.peek().kind === "end") {
      throw malformed("Missing right-hand side expression of infix operator");
    }
    return this.expression(precedence);
  }

  #typeTest(operand: Expression, at: Position): Expression {
    const isNegated = this.tokens.accept("not");
    const type = this.tokens.word();
    if (!typeNames.has(type)) {
      throw malformed("Expected type name");
    }
    if (!this.tokens.accept("double", "precision") && !this.tokens.accept("character", "varying")) {
      this.tokens.take();
    }
    const test: Expression = { kind: "is", operand, type, at };
    return isNegated ? operation("not", [test], at) : test;
  }

  #unary(): Expression {
    const operator = this.tokens.word();
    if (operator !== "not" && operator !== "-" && operator !== "+") {
      return this.#withSteps(this.#term());
    }
    const { at } = this.tokens.take();
    const operand = this.expression(operator === "not" ? notPrecedence : signPrecedence);
    if (operator === "not" || operand.kind !== "number") {
      return operation(operator, [operand], at);
    }
    const text = operator === "-" ? `-${operand.text}`.replace("--", "") : operand.text;
    return { kind: "number", text, at };
  }

  #withSteps(root: Expression): Expression {
    const steps: Expression[] = [];
    for (;;) {
      if (this.tokens.accept(".")) {
        const { kind, text, at } = this.tokens.take();
        if (kind !== "name") {
          throw malformed("Invalid path dot component");
        }
        steps.push({ kind: "string", text, at });
      } else if (this.tokens.accept("[")) {
        steps.push(this.expression());
        this.tokens.expect("]", "Expected RIGHT_BRACKET");
      } else {
        return steps.length === 0 ? root : { kind: "path", root, steps, at: root.at };
      }
    }
  }

  #term(): Expression {
    const { at } = this.tokens.peek();
    const statement = this.statement();
    if (statement !== undefined) {
      return { ...statement, at };
    }
    const token = this.tokens.take();
    const { kind, text } = token;
    const isCallable = kind === "name" || (kind === "keyword" && functionKeywords.has(text));
    if (isCallable && this.tokens.accept("(")) {
      const operands: Expression[] = this.tokens.accept("*", ")")
        ? [{ kind: "star", at }]
        : this.#until(")");
      return { kind: "call", name: text.toLowerCase(), operands, at };
    }
    switch (kind) {
      case "name":
      case "string":
      case "number":
        return { kind, text, at };
      case "keyword":
        return keywordTerm(token);
      default:
        return this.#symbolTerm(token);
    }
  }

  #symbolTerm({ text, at }: Token): Expression {
    switch (text) {
      case "?":
        return { kind: "parameter", index: this.parameterCount++, at };
      case "(": {
        const elements = this.separated(() => this.expression());
        this.tokens.expect(")", "Expected RIGHT_PAREN");
        return elements.length > 1 ? { kind: "list", elements, at } : (elements[0] as Expression);
      }
      case "[":
        return { kind: "list", elements: this.#until("]"), at };
      case "<<":
        return { kind: "bag", elements: this.#until(">>"), at };
      case "{":
        return { kind: "tuple", entries: this.#enclosed("}", () => this.#entry()), at };
      default:
        throw malformed(precedences.has(text) ? "Unexpected operator" : "Unexpected term");
    }
  }

  #entry(): readonly [Expression, Expression] {
    const key = this.expression();
    this.tokens.expect(":", "Expected COLON");
    return [key, this.expression()];
  }

  #until(closing: Closing): Expression[] {
    return this.#enclosed(closing, () => this.expression());
  }

  #enclosed<T>(closing: Closing, element: () => T): T[] {
    const elements = this.tokens.word() === closing ? [] : this.separated(element);
    this.tokens.expect(closing, `Expected ${closingNames[closing]}`);
    return elements;
  }
}

const closingNames = {
  ")": "RIGHT_PAREN",
  "]": "RIGHT_BRACKET",
  "}": "RIGHT_CURLY",
  ">>": "RIGHT_DOUBLE_ANGLE_BRACKET",
};
type Closing = keyof typeof closingNames;

function operation(operator: string, operands: readonly Expression[], at: Position): Expression {
  return { kind: "operation", operator, operands, at };
}

function keywordTerm({ text, at }: Token): Expression {
  if (text === "true" || text === "false") {
    return { kind: "boolean", value: text === "true", at };
  }
  if (text === "null" || text === "missing") {
    return { kind: text, at };
  }
  const unexpected = operatorKeywords.has(text) ? "Unexpected operator" : "Unexpected keyword";
  throw malformed(unfinishedTerms.get(text) ?? unexpected);
}
