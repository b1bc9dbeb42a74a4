// Parses the paths of Redis' JSON commands. Libraries implement RFC 9535, which has neither
// `$.[0]`, `=~`, names such as `a-b:c`, nor the legacy paths without `$`.

import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { JsonDocument } from "./document.ts";
import type { JsonNode } from "./node.ts";
import { JsonParser, textOf, unescaped } from "./syntax.ts";

export type Selector =
  /** As JSON, with their quotes. */
  | { readonly kind: "names"; readonly names: readonly string[] }
  | { readonly kind: "indexes"; readonly indexes: readonly number[] }
  | { readonly kind: "slice"; readonly start: number; readonly end: number; readonly step: number }
  | { readonly kind: "all" }
  | { readonly kind: "filter"; readonly condition: Condition };

export interface Segment {
  readonly selector: Selector;
  /** Behind `..`: it applies to all descendants too. */
  readonly isDeep: boolean;
}

export type Operand =
  | { readonly kind: "literal"; readonly node: JsonNode }
  | { readonly kind: "$" | "@"; readonly segments: readonly Segment[] };

export type Comparator = "==" | "!=" | "<" | "<=" | ">" | ">=" | "=~";

export type Condition =
  | { readonly kind: "&&" | "||"; readonly conditions: readonly Condition[] }
  | { readonly kind: "!"; readonly condition: Condition }
  | { readonly kind: "exists"; readonly operand: Operand }
  | { readonly kind: Comparator; readonly left: Operand; readonly right: Operand };

export interface JsonPath {
  /** As it was sent. */
  readonly text: string;
  /** Its commands answer for one match, and not with an array for all. */
  readonly isLegacy: boolean;
  readonly segments: readonly Segment[];
}

/** @limit redis: Nesting of filters and parentheses in a JSON path. It is refused. */
const nestingMax = 64;

const space = /[ \t\r\n]*/y;
const bareName = /[^\s.,'"[\]()<>=!&|*?~]+/y;
const integer = /-?\d+/y;
const comparator = /==|!=|<=|>=|<|>|=~/y;
const quoteOrEscape = /\\.|["']/gs;

const rootPath: JsonPath = { text: ".", isLegacy: true, segments: [] };

/** The root unless there is one. Throws ErrorReply. */
export function parsePath(bytes: Uint8Array | undefined, work: Work): JsonPath {
  const text = bytes === undefined ? "." : textOf(bytes, work);
  if (text === ".") {
    return rootPath;
  }
  const isLegacy = !/^\$(?:$|[.[])/.test(text);
  const whole = isLegacy ? `$${text.startsWith(".") ? "" : "."}${text}` : text;
  return { text, isLegacy, segments: new PathParser(whole, work).path() };
}

class PathParser {
  readonly #text: string;
  readonly #work: Work;
  #at = 1;
  #nesting = 0;

  constructor(text: string, work: Work) {
    this.#text = text;
    this.#work = work;
  }

  path(): Segment[] {
    const segments = this.#segments();
    return this.#at === this.#text.length ? segments : this.#expected("'.' or '['");
  }

  #segments(): Segment[] {
    const segments: Segment[] = [];
    for (;;) {
      const isDeep = this.#take("..");
      const hasDot = isDeep || this.#take(".");
      if (this.#take("[")) {
        segments.push({ selector: this.#bracketed(), isDeep });
        this.#expect("]");
      } else if (!hasDot) {
        return segments;
      } else if (this.#take("*")) {
        segments.push({ selector: { kind: "all" }, isDeep });
      } else {
        const name = this.#match(bareName) ?? this.#expected("a name or '*'");
        segments.push({ selector: { kind: "names", names: [JSON.stringify(name)] }, isDeep });
      }
    }
  }

  #bracketed(): Selector {
    if (this.#take("*")) {
      return { kind: "all" };
    }
    if (this.#take("?")) {
      return { kind: "filter", condition: this.#condition() };
    }
    if (this.#isAtString) {
      return { kind: "names", names: this.#list(",", () => this.#string()) };
    }
    const first = this.#integer();
    if (this.#take(":")) {
      const end = this.#integer() ?? Number.POSITIVE_INFINITY;
      const step = (this.#take(":") ? this.#integer() : undefined) ?? 1;
      return step > 0
        ? { kind: "slice", start: first ?? 0, end, step }
        : this.#expected("a step above 0");
    }
    const index = (value = this.#integer()): number =>
      value ?? this.#expected("a string, a number, a slice, a filter or '*'");
    return {
      kind: "indexes",
      indexes: [index(first), ...(this.#take(",") ? this.#list(",", index) : [])],
    };
  }

  #condition(): Condition {
    const all = (): Condition => ({ kind: "&&", conditions: this.#list("&&", () => this.#test()) });
    return { kind: "||", conditions: this.#list("||", all) };
  }

  #test(): Condition {
    if (++this.#nesting > nestingMax) {
      this.#expected("less nesting");
    }
    let condition: Condition;
    if (this.#take("!")) {
      condition = { kind: "!", condition: this.#test() };
    } else if (this.#take("(")) {
      condition = this.#condition();
      this.#expect(")");
    } else {
      const left = this.#operand();
      const kind = this.#match(comparator) as Comparator | undefined;
      condition =
        kind === undefined
          ? { kind: "exists", operand: left }
          : { kind, left, right: this.#operand() };
    }
    this.#nesting--;
    return condition;
  }

  #operand(): Operand {
    const kind = this.#take("@") ? "@" : this.#take("$") ? "$" : "literal";
    if (kind !== "literal") {
      return { kind, segments: this.#segments() };
    }
    const text = this.#isAtString ? this.#string() : this.#json();
    return { kind, node: new JsonDocument(text, this.#work).root };
  }

  #json(): string {
    if (!/[-\d[{tfn]/.test(this.#text.charAt(this.#at))) {
      this.#expected("'@', '$' or a value");
    }
    const parser = new JsonParser(this.#text, this.#at, this.#work);
    const text = parser.value();
    this.#at = parser.at;
    return text;
  }

  get #isAtString(): boolean {
    this.#match(space);
    return this.#text[this.#at] === '"' || this.#text[this.#at] === "'";
  }

  /** As JSON. A backslash that begins no escape of JSON stays, as regular expressions need. */
  #string(): string {
    const quote = this.#isAtString ? this.#text[this.#at] : this.#expected("a string");
    let found: RegExpExecArray | null;
    quoteOrEscape.lastIndex = this.#at + 1;
    do {
      this.#work.spend(20);
      found = quoteOrEscape.exec(this.#text);
    } while (found !== null && found[0] !== quote);
    const content = this.#text.slice(
      this.#at + 1,
      (found ?? this.#expected("the end of the string")).index,
    );
    this.#at = quoteOrEscape.lastIndex;
    const value = content.replace(/(?:\\u[\da-fA-F]{4}){1,2}|\\./gs, (escape) =>
      escape === "\\'" ? "'" : (unescaped(`"${escape}"`) ?? escape),
    );
    return JSON.stringify(value);
  }

  #integer(): number | undefined {
    const digits = this.#match(integer);
    return digits === undefined ? undefined : Number(digits);
  }

  #list<Item>(separator: string, item: () => Item): Item[] {
    const items = [item()];
    while (this.#take(separator)) {
      items.push(item());
    }
    return items;
  }

  #take(token: string): boolean {
    this.#match(space);
    const isThere = this.#text.startsWith(token, this.#at);
    if (isThere) {
      this.#work.unpack(1, 0);
      this.#at += token.length;
    }
    return isThere;
  }

  #expect(token: string): void {
    if (!this.#take(token)) {
      this.#expected(`'${token}'`);
    }
  }

  #match(pattern: RegExp): string | undefined {
    if (pattern !== space) {
      this.#match(space);
    }
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #expected(what: string): never {
    throw new ErrorReply(`ERR Error occurred at position ${this.#at}, expected ${what}`);
  }
}
