// What the JSON commands share: finding their values, and the two forms of their replies.

import { release03Level, utf8 } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { wrongArity } from "../spec.ts";
import { JsonDocument } from "./document.ts";
import type { JsonKind, JsonNode } from "./node.ts";
import { type Match, matchesOf } from "./path-search.ts";
import { type JsonPath, parsePath } from "./path-syntax.ts";
import { depthMax, type JsonValue } from "./syntax.ts";

export const noDocument = "ERR could not perform this operation on a key that doesn't exist";
export const noPath = "ERR Path does not exist";

export interface Target {
  readonly key: Uint8Array;
  readonly path: JsonPath;
  /** Undefined when there is no such key. */
  readonly document: JsonDocument | undefined;
  readonly matches: readonly Match[];
}

/** By a key and a path, which is the root unless told. */
export function targetOf({ database, work }: CommandContext, [key, text]: Args): Target {
  const path = parsePath(text, work);
  const document = JsonDocument.open(database, key as Uint8Array);
  const matches = document === undefined ? [] : matchesOf(document, path.segments);
  return { key: key as Uint8Array, path, document, matches };
}

/** Stores a changed document, and tells subscribers. */
export function save(
  context: CommandContext,
  { key, document }: Pick<Target, "key" | "document">,
  event: string,
): void {
  document?.save(context.database, key);
  context.notify("d", event, key);
}

/** The value is to stand within `depth` containers. Throws ErrorReply. */
export function checkDepth(depth: number, value: JsonValue): void {
  if (depth + value.depth > depthMax) {
    throw new ErrorReply("ERR recursion limit exceeded");
  }
}

export interface Change {
  readonly event: string;
  readonly kind: JsonKind;
  /** Throws ErrorReply for a value that it cannot change. All are checked before any is changed. */
  readonly check?: (match: Match) => void;
  /** Null when it has changed nothing. */
  readonly apply: (node: JsonNode) => Reply;
}

const mismatches: Readonly<Partial<Record<JsonKind, string>>> = {
  array: "not an array",
  object: "not an object",
  string: "not a string",
  boolean: "not a bool",
  number: "does not contains a number",
};

export function mismatchOf(kind: JsonKind): string {
  return `${noPath} or ${mismatches[kind]}`;
}

/** Changes the matches of a kind. The replies are null for the others. */
export function changeAll(
  context: CommandContext,
  target: Target,
  { event, kind, check, apply }: Change,
): Reply[] {
  if (target.document === undefined) {
    throw new ErrorReply(noDocument);
  }
  target.matches.forEach((match) => match.node.kind === kind && check?.(match));
  const replies = target.matches.map(({ node }) => (node.kind === kind ? apply(node) : null));
  if (replies.some((reply) => reply !== null)) {
    save(context, target, event);
  }
  return replies;
}

/** Of the replies of `changeAll`, a legacy path gets that for the last value of the kind. */
export function replyOfChanges(
  { path, matches }: Target,
  kind: JsonKind,
  replies: readonly Reply[],
): Reply {
  if (!path.isLegacy) {
    return replies;
  }
  if (!matches.some(({ node }) => node.kind === kind)) {
    throw new ErrorReply(mismatchOf(kind));
  }
  return replies.findLast((reply) => reply !== null) ?? null;
}

export function change(context: CommandContext, args: Args, how: Change): Reply {
  const target = targetOf(context, args);
  return replyOfChanges(target, how.kind, changeAll(context, target, how));
}

export function bulkOf(text: string, work: Work): Uint8Array {
  work.keep(1, text.length);
  return utf8(text);
}

export function parseIndex(arg: Uint8Array | undefined, otherwise = 0): number {
  return arg === undefined ? otherwise : parseCount(arg, "ERR Couldn't parse as integer");
}

/** `argsMax` is for an open arity. */
export function defineJsonCommands(
  definitions: readonly (CommandDefinition & { readonly argsMax?: number })[],
): readonly Command[] {
  const defined = definitions.map(
    ({ argsMax = Number.POSITIVE_INFINITY, ...definition }): CommandDefinition => ({
      ...definition,
      featureLevel: release03Level,
      execute(context, args) {
        if (args.length > argsMax) {
          throw wrongArity(definition.name);
        }
        return definition.execute(context, args);
      },
    }),
  );
  return defineCommands("json", defined);
}
