// The JSON commands that change arrays, numbers, strings and booleans in place.

import { utf8 } from "../../../../base/index.ts";
import { ErrorReply, type Reply, VersionedReply } from "../../resp/reply.ts";
import type { Args } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import {
  bulkOf,
  change,
  changeAll,
  checkDepth,
  defineJsonCommands,
  mismatchOf,
  parseIndex,
  replyOfChanges,
  targetOf,
} from "./access.ts";
import type { JsonNode } from "./node.ts";
import { type Arithmetic, calculate, numberOf, textOfNumber } from "./numbers.ts";
import { replyOfNumber } from "./reads.ts";
import { parseJson } from "./syntax.ts";

const stepsPerPower = 100_000;

/** `index` is undefined for the end. */
function insert(
  context: CommandContext,
  args: Args,
  index: number | undefined,
  event: string,
): Reply {
  const values = args.slice(index === undefined ? 2 : 3).map((arg) => parseJson(arg, context.work));
  const deepest = values.reduce((a, b) => (a.depth < b.depth ? b : a));
  const texts = values.map(({ text }) => text);
  const placeIn = ({ elements: { length } }: JsonNode): number =>
    index === undefined ? length : index < 0 ? length + index : index;
  return change(context, args, {
    event,
    kind: "array",
    check({ node, depth }) {
      checkDepth(depth + 1, deepest);
      if (placeIn(node) < 0 || placeIn(node) > node.elements.length) {
        throw new ErrorReply("ERR index out of bounds");
      }
    },
    apply(node) {
      node.splice(placeIn(node), 0, texts);
      return node.elements.length;
    },
  });
}

/** An index beyond an end stands for the element there. */
function nearest(index: number, length: number): number {
  return Math.max(0, index < 0 ? length + index : Math.min(index, length - 1));
}

function pop(context: CommandContext, args: Args): Reply {
  const index = parseIndex(args[2], -1);
  return change(context, args, {
    event: "json.arrpop",
    kind: "array",
    apply(node) {
      const at = nearest(index, node.elements.length);
      const popped = node.elements[at];
      node.splice(at, 1);
      return popped === undefined ? null : bulkOf(popped.text, context.work);
    },
  });
}

function trim(context: CommandContext, args: Args): Reply {
  const [start, stop] = [parseIndex(args[2]), parseIndex(args[3])];
  return change(context, args, {
    event: "json.arrtrim",
    kind: "array",
    apply(node) {
      const { length } = node.elements;
      node.splice(Math.min(length, nearest(stop, length) + 1), length);
      node.splice(0, start < 0 ? nearest(start, length) : start);
      return node.elements.length;
    },
  });
}

function appendString(context: CommandContext, args: Args): Reply {
  const { text } = parseJson(args.at(-1) as Uint8Array, context.work);
  return change(context, args.slice(0, -1), {
    event: "json.strappend",
    kind: "string",
    check() {
      if (!text.startsWith('"')) {
        throw new ErrorReply("WRONGTYPE wrong type of path value - expected string");
      }
    },
    apply(node) {
      node.replace(node.text.slice(0, -1) + text.slice(1));
      return utf8(node.string).length;
    },
  });
}

function toggle(context: CommandContext, args: Args): Reply {
  const target = targetOf(context, args);
  const replies = changeAll(context, target, {
    event: "json.toggle",
    kind: "boolean",
    apply(node) {
      node.replace(String(node.text === "false"));
      return target.path.isLegacy ? utf8(node.text) : Number(node.text === "true");
    },
  });
  return replyOfChanges(target, "boolean", replies);
}

function calculating(name: string, operation: Arithmetic) {
  const execute = (context: CommandContext, args: Args): Reply => {
    const { text } = parseJson(args[2] as Uint8Array, context.work);
    const target = targetOf(context, args);
    const operand = numberOf(text);
    const results = new Map<JsonNode, bigint | number>();
    const texts: string[] = [];
    const check = ({ node }: { node: JsonNode }): void => {
      if (!/^[-\d]/.test(text)) {
        throw new ErrorReply("ERR bad input number");
      }
      context.work.spend(operation === "power" ? stepsPerPower : 0);
      // A value that is matched twice is changed twice.
      results.set(node, calculate(operation, results.get(node) ?? node.number, operand));
      texts.push(textOfNumber(results.get(node) as bigint | number));
    };
    const pending = texts.values();
    const numbers = changeAll(context, target, {
      event: name,
      kind: "number",
      check,
      apply(node) {
        node.replace(pending.next().value as string);
        return replyOfNumber(node.number);
      },
    });
    const applied = texts.values();
    const all = `[${numbers.map((each) => (each === null ? "null" : applied.next().value)).join(",")}]`;
    const last =
      texts.length === 0 ? new ErrorReply(mismatchOf("number")) : utf8(texts.at(-1) as string);
    return new VersionedReply(target.path.isLegacy ? last : utf8(all), numbers);
  };
  return { name, arity: 4, ...adding, execute };
}

const adding = { flags: ["write", "denyoom"], keys: "RW access update" } as const;
const removing = { flags: ["write"], keys: "RW access delete" } as const;

export const jsonChangeCommands: readonly Command[] = defineJsonCommands([
  {
    name: "json.arrappend",
    arity: -4,
    ...adding,
    execute: (context, args) => insert(context, args, undefined, "json.arrappend"),
  },
  {
    name: "json.arrinsert",
    arity: -5,
    ...adding,
    execute: (context, args) => insert(context, args, parseIndex(args[2]), "json.arrinsert"),
  },
  { name: "json.arrpop", arity: -2, argsMax: 3, ...removing, execute: pop },
  { name: "json.arrtrim", arity: 5, ...removing, execute: trim },
  { name: "json.strappend", arity: -3, argsMax: 3, ...adding, execute: appendString },
  { name: "json.toggle", arity: 3, flags: ["write"], keys: "RW access update", execute: toggle },
  calculating("json.numincrby", "add"),
  calculating("json.nummultby", "multiply"),
  calculating("json.numpowby", "power"),
]);
