// The JSON commands that set, merge and delete values of any kind.

import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, optionOf, syntaxError } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { keysAt } from "../key-specs.ts";
import { wrongArity } from "../spec.ts";
import { checkDepth, defineJsonCommands, noDocument, save, targetOf } from "./access.ts";
import { JsonDocument } from "./document.ts";
import type { JsonNode } from "./node.ts";
import { matchesOf, outermost } from "./path-search.ts";
import { type JsonPath, parsePath, type Segment } from "./path-syntax.ts";
import { type JsonValue, parseJson } from "./syntax.ts";

interface Assignment {
  readonly path: JsonPath;
  readonly value: JsonValue;
  /** NX or XX. */
  readonly condition?: string | undefined;
  /** In place of replacing a value that exists. */
  readonly update?: (node: JsonNode) => void;
}

const notAtRoot = "ERR new objects must be created at the root";
/** They would save memory by rounding. Here numbers stay as they were written. */
const floatTypes = ["FP16", "BF16", "FP32", "FP64"];

function namesOneValue({ selector, isDeep }: Segment): boolean {
  const count =
    selector.kind === "names"
      ? selector.names.length
      : selector.kind === "indexes"
        ? selector.indexes.length
        : 0;
  return count === 1 && !isDeep;
}

/** Returns whether it has changed the document. Throws ErrorReply before it changes anything. */
function assign(document: JsonDocument, { path, value, condition, update }: Assignment): boolean {
  const { segments } = path;
  const matches = outermost(matchesOf(document, segments));
  if (matches.length > 0 && condition !== "NX") {
    matches.forEach(({ depth }) => checkDepth(depth, value));
    matches.forEach(({ node }) => (update === undefined ? node.replace(value.text) : update(node)));
    return true;
  }
  if (condition === "XX") {
    return false;
  }
  if (!segments.every(namesOneValue)) {
    throw new ErrorReply("ERR wrong static path");
  }
  const last = segments.at(-1)?.selector;
  if (matches.length > 0 || last === undefined) {
    return false;
  }
  if (last.kind !== "names") {
    throw new ErrorReply("ERR array index out of range");
  }
  const parent = matchesOf(document, segments.slice(0, -1))[0]?.node;
  if (parent?.kind !== "object") {
    return false;
  }
  checkDepth(segments.length, value);
  parent.set(last.names[0] as string, value.text);
  return true;
}

/** The document after the assignment, which may be a new one; undefined if it has no effect. */
function assigned(
  { work }: CommandContext,
  document: JsonDocument | undefined,
  assignment: Assignment,
): JsonDocument | undefined {
  if (document !== undefined) {
    return assign(document, assignment) ? document : undefined;
  }
  if (assignment.condition === "XX") {
    return undefined;
  }
  if (assignment.path.segments.length > 0) {
    throw new ErrorReply(notAtRoot);
  }
  return new JsonDocument(assignment.value.text, work);
}

function parseAssignment({ work }: CommandContext, [, path, value]: Args): Assignment {
  return { value: parseJson(value as Uint8Array, work), path: parsePath(path, work) };
}

function write(
  context: CommandContext,
  key: Uint8Array,
  assignment: Assignment,
  event: string,
): Reply {
  const { path, condition, update } = assignment;
  // A document that is replaced need not be read.
  const isReplaced = path.segments.length === 0 && condition === undefined && update === undefined;
  const old = isReplaced ? undefined : JsonDocument.open(context.database, key);
  const document = assigned(context, old, assignment);
  if (document === undefined) {
    return null;
  }
  save(context, { key, document }, event);
  return "OK";
}

function set(context: CommandContext, args: Args): Reply {
  let condition: string | undefined;
  for (let at = 3; at < args.length; at++) {
    const option = optionOf(args[at]);
    if ((option === "NX" || option === "XX") && condition === undefined) {
      condition = option;
    } else if (option !== "FPHA") {
      throw new ErrorReply(syntaxError);
    } else if (!floatTypes.includes(optionOf(args[++at]))) {
      throw new ErrorReply("ERR invalid FPHA type");
    }
  }
  return write(
    context,
    args[0] as Uint8Array,
    { ...parseAssignment(context, args), condition },
    "json.set",
  );
}

/** As RFC 7396 says. */
function mergeInto(target: JsonNode, patch: JsonNode, context: CommandContext): void {
  context.work.read(1, 0);
  if (patch.kind !== "object") {
    target.replace(patch.text);
    return;
  }
  if (target.kind !== "object") {
    target.replace("{}");
  }
  for (const [name, member] of patch.members) {
    if (member.kind === "null") {
      context.work.read(1, 0);
      target.delete(name);
    } else {
      mergeInto(target.members.get(name) ?? target.set(name, "null"), member, context);
    }
  }
}

function merge(context: CommandContext, args: Args): Reply {
  const assignment = parseAssignment(context, args);
  const patch = new JsonDocument(assignment.value.text, context.work).root;
  const update = (node: JsonNode): void => mergeInto(node, patch, context);
  return write(context, args[0] as Uint8Array, { ...assignment, update }, "json.merge");
}

/** It works on copies, so that nothing is changed unless all is. */
function setMany(context: CommandContext, args: Args): Reply {
  if (args.length % 3 !== 0) {
    throw wrongArity("json.mset");
  }
  const { database, work } = context;
  const copyOf = (key: Uint8Array): JsonDocument | undefined => {
    const stored = JsonDocument.open(database, key);
    return stored && new JsonDocument(stored.root.text, work);
  };
  const drafts = new Map<string, { key: Uint8Array; document: JsonDocument }>();
  for (let at = 0; at < args.length; at += 3) {
    const key = args[at] as Uint8Array;
    const old = drafts.get(latin1(key))?.document ?? copyOf(key);
    const document = assigned(context, old, parseAssignment(context, args.slice(at, at + 3)));
    if (document === undefined) {
      return null;
    }
    drafts.set(latin1(key), { key, document });
  }
  drafts.forEach((draft) => save(context, draft, "json.mset"));
  return "OK";
}

/** A document that is left empty is deleted too. */
function remove(context: CommandContext, args: Args): Reply {
  const target = targetOf(context, args);
  const matches = outermost(target.matches);
  if (target.document === undefined || matches.length === 0) {
    return 0;
  }
  for (const [parent, children] of Map.groupBy(matches, (match) => match.parent?.node)) {
    parent?.remove(new Set(children.map(({ node }) => node)));
  }
  const [left] = target.path.segments.length === 0 ? [] : target.document.root.children;
  if (left === undefined) {
    context.database.delete(target.key);
    context.notify("d", "json.del", target.key);
  } else {
    save(context, target, "json.del");
  }
  return matches.length;
}

/** What JSON.CLEAR makes of a value; undefined if that is no change. */
function clearedOf(node: JsonNode): string | undefined {
  if (node.kind === "number") {
    return Number(node.number) === 0 ? undefined : "0";
  }
  const [child] = node.children;
  return child && (node.kind === "array" ? "[]" : "{}");
}

function clear(context: CommandContext, args: Args): Reply {
  const target = targetOf(context, args);
  if (target.document === undefined) {
    throw new ErrorReply(noDocument);
  }
  let count = 0;
  for (const { node } of outermost(target.matches)) {
    const cleared = clearedOf(node);
    if (cleared !== undefined) {
      node.replace(cleared);
      count++;
    }
  }
  if (count > 0) {
    save(context, target, "json.clear");
  }
  return count;
}

const adding = ["write", "denyoom"] as const;
const removing = { arity: -2, argsMax: 2, flags: ["write"], keys: "RW delete" } as const;

export const jsonWriteCommands: readonly Command[] = defineJsonCommands([
  { name: "json.set", arity: -4, flags: adding, execute: set },
  { name: "json.merge", arity: 4, flags: adding, execute: merge },
  {
    name: "json.mset",
    arity: -4,
    flags: adding,
    keys: [keysAt(1, -1, "RW update", 3)],
    execute: setMany,
  },
  { name: "json.del", ...removing, execute: remove },
  { name: "json.forget", ...removing, execute: remove },
  { name: "json.clear", ...removing, execute: clear },
]);
