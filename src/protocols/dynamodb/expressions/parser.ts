// The grammars of conditions, updates and projections, by recursive descent of bounded depth.

import { ExpressionError, refuse } from "./expression-error.ts";
import { operatorCountText } from "./operand-rules.ts";
import type { ActionSyntax, Application, PathSyntax, Syntax, ValueSyntax } from "./syntax.ts";
import {
  comparators,
  countOperators,
  hasRedundantParentheses,
  hasUnclosedParenthesis,
  type Token,
  tokenize,
} from "./tokens.ts";

/** @limit dynamodb: Operators and functions in one expression. It is refused. */
export const operatorsMax = 300;
/** Each operator allows two levels: the parentheses around it and those of its operands. */
const depthMax = 2 * operatorsMax + 2;
const listIndexMax = 2 ** 31 - 1;

const clauses = ["SET", "REMOVE", "ADD", "DELETE"] as const;
const conditionKeywords: ReadonlySet<string> = new Set(["AND", "OR", "NOT", "BETWEEN", "IN"]);
const updateKeywords: ReadonlySet<string> = conditionKeywords.union(new Set(clauses));
/** BETWEEN is counted by its AND. */
const conditionOperators: ReadonlySet<string> = comparators.union(
  new Set(["AND", "OR", "NOT", "IN"]),
);
const updateOperators: ReadonlySet<string> = new Set(["+", "-"]);

function operator(name: string, operands: readonly Syntax[]): Application {
  return { kind: "operator", name, operands };
}

/** What the three grammars share: paths, operands and parentheses. */
class Parser {
  readonly #text: string;
  readonly #tokens: readonly Token[];
  readonly #operators: ReadonlySet<string>;
  #at = 0;
  #depth = 0;

  constructor(text: string, keywords: ReadonlySet<string>, operators: ReadonlySet<string>) {
    this.#text = text;
    this.#tokens = tokenize(text, keywords);
    this.#operators = operators;
  }

  /** The kind of the next token, or of one that is `offset` away from it. */
  peek(offset = 0): string | undefined {
    return this.#tokens[this.#at + offset]?.kind;
  }

  skip(kind: string): boolean {
    const isNext = this.peek() === kind;
    this.#at += Number(isNext);
    return isNext;
  }

  /** The text of the next token, which must be of that kind. */
  take(kind: string): string {
    const token = this.#tokens[this.#at] as Token;
    if (!this.skip(kind)) {
      throw this.unexpected();
    }
    return token.text;
  }

  /** AWS quotes the text from the token before the offending one to the token after it. */
  unexpected(at = this.#at): ExpressionError {
    const near = this.#tokens.slice(Math.max(at - 1, 0), at + 2).filter((t) => t.kind !== "end");
    const last = near.at(-1);
    const text = last ? this.#text.slice(near[0]?.start, last.start + last.text.length) : "";
    return new ExpressionError(`Syntax error; token: "${this.#tokens[at]?.text}", near: "${text}"`);
  }

  finish(): void {
    this.take("end");
    this.#checkNesting();
    const index = this.#tokens.find((t) => t.kind === "index" && Number(t.text) > listIndexMax);
    refuse(index && `List index is not within the allowable range; index: [${index.text}]`);
  }

  #checkNesting(): void {
    if (hasRedundantParentheses(this.#tokens)) {
      refuse("The expression has redundant parentheses;");
    }
    const count = countOperators(this.#tokens, this.#operators);
    if (count > operatorsMax) {
      refuse(operatorCountText(count));
    }
  }

  /** Goes one level down. No valid expression reaches the limit, and the tokens tell why. */
  nested<T>(parse: () => T): T {
    if (++this.#depth > depthMax) {
      if (hasUnclosedParenthesis(this.#tokens)) {
        throw this.unexpected(this.#tokens.length - 1);
      }
      this.#checkNesting();
      throw this.unexpected();
    }
    const parsed = parse();
    this.#depth--;
    return parsed;
  }

  parenthesized<T>(parse: () => T): T {
    this.take("(");
    const parsed = this.nested(parse);
    this.take(")");
    return parsed;
  }

  separated<T>(separator: string, parse: () => T): T[] {
    const list = [parse()];
    while (this.skip(separator)) {
      list.push(parse());
    }
    return list;
  }

  path(): PathSyntax {
    const elements: (string | number)[] = [this.#name()];
    for (;;) {
      if (this.skip(".")) {
        elements.push(this.#name());
      } else if (this.skip("[")) {
        elements.push(Number(this.take("index")));
        this.take("]");
      } else {
        return { kind: "path", elements };
      }
    }
  }

  #name(): string {
    return this.take(this.peek() === "#" ? "#" : "name");
  }

  value(): ValueSyntax {
    return { kind: "value", placeholder: this.take(":") };
  }

  operand(): Syntax {
    if (this.peek() === "(") {
      return this.parenthesized(() => this.operand());
    }
    if (this.peek() === "name" && this.peek(1) === "(") {
      return { kind: "function", name: this.take("name"), operands: this.operandList() };
    }
    return this.peek() === ":" ? this.value() : this.path();
  }

  operandList(): Syntax[] {
    return this.parenthesized(() => this.separated(",", () => this.operand()));
  }
}

function joined(parser: Parser, name: string, parse: (parser: Parser) => Syntax): Syntax {
  const operands = parser.separated(name, () => parse(parser));
  return operands.length === 1 ? (operands[0] as Syntax) : operator(name, operands);
}

function disjunction(parser: Parser): Syntax {
  return joined(parser, "OR", conjunction);
}

function conjunction(parser: Parser): Syntax {
  return joined(parser, "AND", negation);
}

function negation(parser: Parser): Syntax {
  return parser.skip("NOT")
    ? operator("NOT", [parser.nested(() => negation(parser))])
    : test(parser);
}

/** Only what follows a parenthesis shows whether it holds a condition or just an operand. */
function test(parser: Parser): Syntax {
  const beginsGroup = parser.peek(-1) === "(";
  const left =
    parser.peek() === "(" ? parser.parenthesized(() => disjunction(parser)) : parser.operand();
  if (left.kind === "operator") {
    return left;
  }
  const next = parser.peek() as string;
  if (comparators.has(next)) {
    return operator(parser.take(next), [left, parser.operand()]);
  }
  if (parser.skip("IN")) {
    return operator("IN", [left, ...parser.operandList()]);
  }
  if (parser.skip("BETWEEN")) {
    const lower = parser.operand();
    parser.take("AND");
    return operator("BETWEEN", [left, lower, parser.operand()]);
  }
  if (left.kind === "function" || (beginsGroup && next === ")")) {
    return left;
  }
  throw parser.unexpected();
}

export function parseCondition(text: string): Application {
  const parser = new Parser(text, conditionKeywords, conditionOperators);
  const condition = disjunction(parser);
  parser.finish();
  // `test` lets a path or a value stand alone only within parentheses.
  return condition as Application;
}

/** What SET assigns has one `+` or `-` at most. */
function assigned(parser: Parser): Syntax {
  const left =
    parser.peek() === "(" ? parser.parenthesized(() => assigned(parser)) : parser.operand();
  const next = parser.peek() as string;
  return left.kind !== "operator" && updateOperators.has(next)
    ? operator(parser.take(next), [left, parser.operand()])
    : left;
}

function action(parser: Parser, kind: ActionSyntax["kind"]): ActionSyntax {
  const path = parser.path();
  if (kind === "SET") {
    parser.take("=");
    return { kind, path, term: assigned(parser) };
  }
  return kind === "REMOVE" ? { kind, path } : { kind, path, term: parser.value() };
}

/** The actions of each clause. */
export function parseUpdate(text: string): ActionSyntax[][] {
  const parser = new Parser(text, updateKeywords, updateOperators);
  const parsed: ActionSyntax[][] = [];
  do {
    const kind = clauses.find((clause) => parser.skip(clause));
    if (kind === undefined) {
      throw parser.unexpected();
    }
    parsed.push(parser.separated(",", () => action(parser, kind)));
  } while (parser.peek() !== "end");
  parser.finish();
  return parsed;
}

export function parseProjection(text: string): PathSyntax[] {
  const parser = new Parser(text, conditionKeywords, conditionOperators);
  const paths = parser.separated(",", () => parser.path());
  parser.finish();
  return paths;
}
