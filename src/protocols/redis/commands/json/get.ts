// JSON.GET and JSON.MGET: the text of values.

import { utf8 } from "../../../../base/index.ts";
import { jsonType, TooMuchWork, type Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { keysAt } from "../key-specs.ts";
import { wrongArity } from "../spec.ts";
import { defineJsonCommands, noPath } from "./access.ts";
import { JsonDocument } from "./document.ts";
import type { JsonNode } from "./node.ts";
import { matchesOf } from "./path-search.ts";
import { type JsonPath, parsePath } from "./path-syntax.ts";
import { textOf } from "./syntax.ts";

type Layout = Record<"INDENT" | "NEWLINE" | "SPACE", string>;

/** @limit redis: Characters that `JSON.GET` answers. It fails. */
const replyLengthMax = 256_000_000;

/** Repeated matches and indentation can make it far longer than its document. */
class JsonText {
  text = "";
  readonly #work: Work;

  constructor(work: Work) {
    this.#work = work;
  }

  add(part: string): void {
    this.#work.keep(1, part.length);
    if (this.text.length + part.length > replyLengthMax) {
      throw new TooMuchWork("a reply of JSON is too long");
    }
    this.text += part;
  }

  /** An array of all matches, or the first one. Returns whether there was one, if it is needed. */
  addMatches(document: JsonDocument, path: JsonPath, isLegacy: boolean): boolean {
    const matches = matchesOf(document, path.segments);
    if (isLegacy) {
      this.add(matches[0]?.node.text ?? "");
      return matches.length > 0;
    }
    this.add("[");
    matches.forEach(({ node }, at) => this.add(at === 0 ? node.text : `,${node.text}`));
    this.add("]");
    return true;
  }

  addLaidOut(node: JsonNode, layout: Layout, lineStart: string = layout.NEWLINE): void {
    const { kind } = node;
    const [first] = node.children;
    if (first === undefined) {
      this.add(node.text);
      return;
    }
    const inner = lineStart + layout.INDENT;
    let before = kind === "array" ? "[" : "{";
    for (const [name, child] of kind === "array" ? node.elements.entries() : node.members) {
      this.add(before + inner + (kind === "array" ? "" : `${name}:${layout.SPACE}`));
      this.addLaidOut(child, layout, inner);
      before = ",";
    }
    this.add(lineStart + (kind === "array" ? "]" : "}"));
  }
}

function parseOptions(args: Args, work: Work): { layout: Layout; paths: JsonPath[] } {
  const layout: Layout = { INDENT: "", NEWLINE: "", SPACE: "" };
  const paths: JsonPath[] = [];
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "INDENT" || option === "NEWLINE" || option === "SPACE") {
      if (++at === args.length) {
        throw wrongArity("json.get");
      }
      layout[option] = textOf(args[at] as Uint8Array, work);
    } else if (option !== "NOESCAPE") {
      paths.push(parsePath(args[at], work));
    }
  }
  return { layout, paths: paths.length > 0 ? paths : [parsePath(undefined, work)] };
}

function get({ database, work }: CommandContext, args: Args): Reply {
  const { layout, paths } = parseOptions(args.slice(1), work);
  const document = JsonDocument.open(database, args[0] as Uint8Array);
  if (document === undefined) {
    return null;
  }
  const isLegacy = paths.every((path) => path.isLegacy);
  const isObject = paths.length > 1;
  const plain = new JsonText(work);
  for (const [text, path] of new Map(paths.map((each) => [each.text, each]))) {
    if (isObject) {
      plain.add(`${plain.text === "" ? "{" : ","}${JSON.stringify(text)}:`);
    }
    if (!plain.addMatches(document, path, isLegacy)) {
      throw new ErrorReply(noPath);
    }
  }
  plain.add(isObject ? "}" : "");
  if (Object.values(layout).every((text) => text === "")) {
    return utf8(plain.text);
  }
  const laidOut = new JsonText(work);
  laidOut.addLaidOut(new JsonDocument(plain.text, work).root, layout);
  return utf8(laidOut.text);
}

/** A key of another type has no document. */
function getMany({ database, work }: CommandContext, args: Args): Reply {
  const path = parsePath(args.at(-1), work);
  return args.slice(0, -1).map((key) => {
    const document =
      database.typeAlone(key) === jsonType ? JsonDocument.open(database, key) : undefined;
    const found = new JsonText(work);
    return document !== undefined && found.addMatches(document, path, path.isLegacy)
      ? utf8(found.text)
      : null;
  });
}

export const jsonGetCommands: readonly Command[] = defineJsonCommands([
  { name: "json.get", arity: -2, flags: ["readonly"], execute: get },
  {
    name: "json.mget",
    arity: -3,
    flags: ["readonly"],
    keys: [keysAt(1, -2, "RO access")],
    execute: getMany,
  },
]);
