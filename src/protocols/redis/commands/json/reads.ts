// The JSON commands that tell about values: their types, lengths, names and places.

import { release03Level, utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { DoubleReply, ErrorReply, type Reply, VersionedReply } from "../../resp/reply.ts";
import { type Args, integerMax } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineContainer } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import {
  bulkOf,
  defineJsonCommands,
  mismatchOf,
  noDocument,
  noPath,
  parseIndex,
  type Target,
  targetOf,
} from "./access.ts";
import { JsonDocument } from "./document.ts";
import type { JsonKind, JsonNode } from "./node.ts";
import { parseJson } from "./syntax.ts";

/** What a command answers where it finds nothing; a text is an error. Redis has no rule for it. */
interface Misses {
  readonly key: Reply;
  readonly legacyKey?: Reply;
  readonly legacyPath: string | null;
  /** For a command on one kind of value: the error for others under a legacy path. */
  readonly kind?: readonly [JsonKind, string];
}

/** For all matches, or under a legacy path for the first one. */
function replyOfEach(
  { path, document, matches }: Target,
  misses: Misses,
  replyOf: (node: JsonNode) => Reply,
): Reply {
  const missed = (reply: Reply): Reply =>
    typeof reply === "string" ? new ErrorReply(reply) : reply;
  if (document === undefined) {
    return missed(path.isLegacy ? (misses.legacyKey ?? null) : misses.key);
  }
  const [kind, mismatch = null] = misses.kind ?? [];
  const fits = (node: JsonNode): boolean => kind === undefined || node.kind === kind;
  if (!path.isLegacy) {
    return matches.map(({ node }) => (fits(node) ? replyOf(node) : null));
  }
  const node = matches[0]?.node;
  return node === undefined
    ? missed(misses.legacyPath)
    : fits(node)
      ? replyOf(node)
      : missed(mismatch);
}

function expecting(kind: JsonKind): readonly [JsonKind, string] {
  return [kind, `WRONGTYPE wrong type of path value - expected ${kind}`];
}

function reading(name: string, misses: Misses, replyOf: (node: JsonNode, work: Work) => Reply) {
  return {
    name,
    arity: -2,
    argsMax: 2,
    flags: ["readonly"],
    execute: (context: CommandContext, args: Args): Reply =>
      replyOfEach(targetOf(context, args), misses, (node) => replyOf(node, context.work)),
  } as const;
}

function typeOf(context: CommandContext, args: Args): Reply {
  const reply = replyOfEach(targetOf(context, args), { key: null, legacyPath: null }, (node) =>
    utf8(node.kind === "number" && typeof node.number === "bigint" ? "integer" : node.kind),
  );
  return new VersionedReply(reply, [reply]);
}

function indexOf(context: CommandContext, args: Args): Reply {
  const { work } = context;
  const wanted = new JsonDocument(parseJson(args[2] as Uint8Array, work).text, work).root;
  const [start, end] = [parseIndex(args[3]), parseIndex(args[4])];
  const misses = { key: noPath, legacyKey: noPath, legacyPath: noPath, kind: expecting("array") };
  return replyOfEach(targetOf(context, args), misses, ({ elements }) => {
    const { length } = elements;
    const last = end === 0 ? length : end < 0 ? length + end : Math.min(end, length);
    for (
      let at = Math.max(0, start < 0 ? length + start : Math.min(start, length - 1));
      at < last;
      at++
    ) {
      if ((elements[at] as JsonNode).equals(wanted)) {
        return at;
      }
    }
    return -1;
  });
}

export function replyOfNumber(value: bigint | number): Reply {
  return typeof value === "bigint" && value <= integerMax ? value : new DoubleReply(Number(value));
}

function nameOf(quoted: string, work: Work): Uint8Array {
  return bulkOf(JSON.parse(quoted) as string, work);
}

function asResp(node: JsonNode, work: Work): Reply {
  work.keep(1, 0);
  switch (node.kind) {
    case "null":
      return null;
    case "boolean":
      return node.text;
    case "number":
      return replyOfNumber(node.number);
    case "string":
      return bulkOf(node.string, work);
    case "array":
      return ["[", ...node.elements.map((element) => asResp(element, work))];
    case "object":
      return [
        "{",
        ...node.members
          .entries()
          .flatMap(([name, member]) => [nameOf(name, work), asResp(member, work)]),
      ];
  }
}

const debugCommand = defineContainer(
  "json",
  { name: "json.debug", flags: ["readonly"], featureLevel: release03Level },
  [
    {
      name: "memory",
      arity: -3,
      keys: [keyAt(2, "RO")],
      usage: "<key> [<path>]",
      doc: "Return the bytes that the text of a value takes.",
      execute: (context, args) =>
        replyOfEach(
          targetOf(context, args.slice(1)),
          { key: [], legacyKey: 0, legacyPath: noPath },
          ({ text }) => bulkOf(text, context.work).length,
        ),
    },
  ],
);

export const jsonReadCommands: readonly Command[] = [
  ...defineJsonCommands([
    { name: "json.type", arity: -2, argsMax: 2, flags: ["readonly"], execute: typeOf },
    { name: "json.arrindex", arity: -4, argsMax: 5, flags: ["readonly"], execute: indexOf },
    reading("json.resp", { key: null, legacyPath: noPath }, asResp),
    reading(
      "json.strlen",
      { key: noDocument, legacyPath: noPath, kind: expecting("string") },
      ({ string }) => utf8(string).length,
    ),
    reading(
      "json.arrlen",
      { key: noDocument, legacyPath: noPath, kind: ["array", mismatchOf("array")] },
      ({ elements }) => elements.length,
    ),
    reading(
      "json.objlen",
      { key: mismatchOf("object"), legacyPath: null, kind: expecting("object") },
      ({ members }) => members.size,
    ),
    reading(
      "json.objkeys",
      { key: noDocument, legacyPath: null, kind: ["object", mismatchOf("object")] },
      ({ members }, work) => Array.from(members.keys(), (name) => nameOf(name, work)),
    ),
  ]),
  debugCommand,
];
