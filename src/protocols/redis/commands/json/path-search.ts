// Finds the values that a JSON path matches. All of it counts as work.

import { createRequire } from "node:module";
import type * as Re2 from "re2js";
import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import type { JsonDocument } from "./document.ts";
import type { JsonNode } from "./node.ts";
import type { Comparator, Condition, Operand, Segment, Selector } from "./path-syntax.ts";

export interface Match {
  readonly node: JsonNode;
  readonly parent: Match | undefined;
  /** How many containers are around it. */
  readonly depth: number;
}

/** @limit redis: Characters of a regular expression in a JSON path. It is refused. */
const patternLengthMax = 2_000;
/** To compile an instruction, and for a character of a pattern, which may be a class of Unicode. */
const compilingSteps = 2_000;

/** In the order of the document. A value may be matched several times. */
export function matchesOf({ root, work }: JsonDocument, segments: readonly Segment[]): Match[] {
  return new Search(root, work).follow(root, segments);
}

/** Each value once, and none that lies within another. */
export function outermost(matches: readonly Match[]): Match[] {
  const nodes = new Set(matches.map(({ node }) => node));
  const isInside = ({ parent }: Match): boolean =>
    parent !== undefined && (nodes.has(parent.node) || isInside(parent));
  return [
    ...new Map(
      matches.filter((match) => !isInside(match)).map((match) => [match.node, match]),
    ).values(),
  ];
}

class Search {
  readonly #root: JsonNode;
  readonly #work: Work;
  /** Null for one that is no regular expression. */
  readonly #patterns = new Map<string, Re2.RE2JS | null>();

  constructor(root: JsonNode, work: Work) {
    this.#root = root;
    this.#work = work;
  }

  follow(start: JsonNode, segments: readonly Segment[]): Match[] {
    let matches: Match[] = [{ node: start, parent: undefined, depth: 0 }];
    for (const { selector, isDeep } of segments) {
      const found: Match[] = [];
      const visit = (parent: Match): void => {
        this.#work.read(1, 0);
        const depth = parent.depth + 1;
        for (const node of this.#selected(parent.node, selector)) {
          this.#work.unpack(1, 0);
          found.push({ node, parent, depth });
        }
        for (const node of isDeep ? parent.node.children : []) {
          visit({ node, parent, depth });
        }
      };
      matches.forEach(visit);
      matches = found;
      if (found.length === 0) {
        break;
      }
    }
    return matches;
  }

  #selected(node: JsonNode, selector: Selector): Iterable<JsonNode> {
    switch (selector.kind) {
      case "all":
        return node.children;
      case "filter":
        return [...node.children].filter((child) => this.#holds(selector.condition, child));
      case "names":
        this.#work.spend(5 * selector.names.length);
        return node.kind === "object"
          ? selector.names.flatMap((name) => node.members.get(name) ?? [])
          : [];
      case "indexes":
        this.#work.spend(5 * selector.indexes.length);
        return node.kind === "array"
          ? selector.indexes.flatMap((at) => node.elements.at(at) ?? [])
          : [];
      case "slice": {
        const part = node.kind === "array" ? node.elements.slice(selector.start, selector.end) : [];
        this.#work.spend(part.length);
        return part.filter((_, at) => at % selector.step === 0);
      }
    }
  }

  #holds(condition: Condition, current: JsonNode): boolean {
    this.#work.spend(5);
    switch (condition.kind) {
      case "&&":
        return condition.conditions.every((each) => this.#holds(each, current));
      case "||":
        return condition.conditions.some((each) => this.#holds(each, current));
      case "!":
        return !this.#holds(condition.condition, current);
      case "exists": {
        const { operand } = condition;
        return operand.kind === "literal"
          ? operand.node.text !== "false"
          : this.#valuesOf(operand, current).length > 0;
      }
      case "!=":
        return !this.#holds({ ...condition, kind: "==" }, current);
      default: {
        const rights = this.#valuesOf(condition.right, current);
        return this.#valuesOf(condition.left, current).some((left) =>
          rights.some((right) => this.#compares(left, condition.kind, right)),
        );
      }
    }
  }

  #valuesOf(operand: Operand, current: JsonNode): JsonNode[] {
    return operand.kind === "literal"
      ? [operand.node]
      : this.follow(operand.kind === "@" ? current : this.#root, operand.segments).map(
          ({ node }) => node,
        );
  }

  #compares(left: JsonNode, comparator: Comparator, right: JsonNode): boolean {
    const { kind } = left;
    this.#work.compare(1, 0);
    if (kind !== right.kind) {
      return false;
    }
    if (comparator === "=~") {
      return kind === "string" && this.#isFound(right.string, left.string);
    }
    if (kind === "array" || kind === "object") {
      return comparator === "==" && left.equals(right);
    }
    const valueOf = (node: JsonNode) =>
      kind === "number" ? node.number : kind === "string" ? node.string : node.text;
    const [a, b] = [valueOf(left), valueOf(right)];
    return comparator.includes(a < b ? "<" : a > b ? ">" : "=");
  }

  /** RE2 takes time in proportion to the text and the program, whatever the pattern is. */
  #isFound(pattern: string, text: string): boolean {
    let compiled = this.#patterns.get(pattern);
    if (compiled === undefined) {
      if (pattern.length > patternLengthMax) {
        throw new ErrorReply(`ERR a regular expression may have ${patternLengthMax} characters`);
      }
      compiled = compile(pattern);
      const size = pattern.length + (compiled?.programSize() ?? 0);
      this.#work.spend(compilingSteps * size);
      this.#work.hold(100 * size);
      this.#patterns.set(pattern, compiled);
    }
    this.#work.spend(2 * (text.length + 20) * (compiled?.programSize() ?? 0));
    return compiled?.test(text) === true;
  }
}

let re2: typeof Re2 | undefined;

function compile(pattern: string): Re2.RE2JS | null {
  // Few use it, and loading it would slow every start.
  re2 ??= createRequire(import.meta.url)("re2js") as typeof Re2;
  try {
    return re2.RE2JS.compile(pattern);
  } catch (error) {
    if (error instanceof re2.RE2JSException) {
      return null;
    }
    throw error;
  }
}
