// Random commands from templates:
//
//   SET <string> <value> [NX|XX] [EX <seconds>]
//
// <name> is drawn from `values`; [a|b] is one of them or nothing, {a|b} one of them, and a + behind
// either repeats it up to four times.

import type { SeededRng } from "../../../../src/base/index.ts";

export type Draw = (rng: SeededRng) => string | readonly string[];

interface Group {
  readonly choices: readonly Node[][];
  readonly isOptional: boolean;
  readonly isRepeated: boolean;
}

type Node = string | Group;

export class Template {
  readonly name: string;
  readonly #nodes: readonly Node[];

  constructor(text: string) {
    const words = text.match(/[[{|]|[\]}]\+?|[^\s[\]{}|]+/g) ?? [];
    this.name = (words[0] as string).toLowerCase();
    this.#nodes = parse(words.reverse(), false, "").choices[0] as readonly Node[];
  }

  draw(rng: SeededRng, values: Readonly<Record<string, Draw>>): string[] {
    return this.#nodes.flatMap((node) => expand(node, rng, values));
  }
}

/** "{A|B} ..." is one template for each name. */
export function templatesOf(text: string): Template[] {
  const [, names, rest = text] = /^\{([A-Z_|]+)\}(.*)$/.exec(text) ?? [];
  return (names ?? "").split("|").map((name) => new Template(name + rest));
}

/** `rest` is reversed. */
function parse(rest: string[], isOptional: boolean, close: string): Group {
  const choices: Node[][] = [[]];
  for (let word = rest.pop(); word !== undefined; word = rest.pop()) {
    if (word === "[" || word === "{") {
      choices.at(-1)?.push(parse(rest, word === "[", word === "[" ? "]" : "}"));
    } else if (word === "|") {
      choices.push([]);
    } else if (close !== "" && word.startsWith(close)) {
      return { choices, isOptional, isRepeated: word.endsWith("+") };
    } else {
      choices.at(-1)?.push(word);
    }
  }
  return { choices, isOptional, isRepeated: false };
}

function expand(node: Node, rng: SeededRng, values: Readonly<Record<string, Draw>>): string[] {
  if (typeof node === "string") {
    const name = /^<(.+)>$/.exec(node)?.[1];
    if (name === undefined) {
      return [node];
    }
    const draw = values[name];
    if (draw === undefined) {
      throw new Error(`no value is called ${name}`);
    }
    return [draw(rng)].flat();
  }
  const times = node.isOptional && rng.below(2) === 0 ? 0 : node.isRepeated ? 1 + rng.below(4) : 1;
  return Array.from({ length: times }, () => {
    const choice = node.choices[rng.below(node.choices.length)] as readonly Node[];
    return choice.flatMap((inner) => expand(inner, rng, values));
  }).flat();
}
