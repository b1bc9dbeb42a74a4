// tree prints keys as a tree, split at a separator.

import { prefixRange } from "../../../client/transport/index.ts";
import {
  type Arguments,
  type Context,
  positionals,
  textFlag,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { goJson } from "../../output/go-text.ts";
import { readPages } from "../../transfer/pages.ts";
import { bytesOf } from "../../terminal/raw-text.ts";
import type { Paint } from "../../terminal/terminal.ts";
import { numberFlag, type Verb, valueFlag } from "../../command-line/verb.ts";
import { visible } from "../../output/visible.ts";
import { hintAtRedis, type RedisVariant, withRedis } from "../redis/access.ts";
import { listKeys } from "../redis/keys.ts";

interface Branch {
  readonly name: string;
  /** Whether a key ends here. */
  isKey: boolean;
  /** Keys here and below. */
  keys: number;
  readonly children: Map<string, Branch>;
}

function branch(name: string): Branch {
  return { name, isKey: false, keys: 0, children: new Map() };
}

function prefixOf(argv: Arguments): Uint8Array {
  const [prefix = "", ...rest] = positionals(argv);
  if (rest.length > 0) {
    throw new CommandError(exitCodes.badArguments, "tree takes at most one argument: a prefix");
  }
  return bytesOf(prefix);
}

async function tree(context: Context, argv: Arguments): Promise<void> {
  const prefix = prefixOf(argv);
  const request = { ...prefixRange(prefix), revision: wholeFlag(argv, "rev"), keysOnly: true };
  async function* pages(): AsyncGenerator<Uint8Array[], void> {
    for await (const { kvs } of readPages(context.client, request)) {
      yield kvs.map(({ key }) => key);
    }
  }
  if ((await printTree(context, argv, pages(), "/")) === 0) {
    await hintAtRedis(context, prefix, true);
  }
}

const redisTree: RedisVariant = {
  flagNames: ["depth", "separator"],
  example: "tree --redis --depth=2",
  async run(context, argv, database) {
    await printTree(context, argv, [await listKeys(context, database, prefixOf(argv))], ":");
  },
};

/** The keys come in order. Resolves with their number. */
async function printTree(
  context: Context,
  argv: Arguments,
  pages: AsyncIterable<readonly Uint8Array[]> | Iterable<readonly Uint8Array[]>,
  usualSeparator: string,
): Promise<number> {
  const separator = textFlag(argv, "separator") || usualSeparator;
  const depth = wholeFlag(argv, "depth", Number.MAX_SAFE_INTEGER);
  const root = branch(visible(prefixOf(argv)));
  using progress = context.progress("reading keys");
  for await (const keys of pages) {
    for (const key of keys) {
      add(root, visible(key).slice(root.name.length), separator, depth);
    }
    progress.count(root.keys, "keys");
  }
  progress.end();
  if (context.format === "json") {
    context.io.line(goJson(asJson(root)));
    return root.keys;
  }
  const { paint } = context.io.terminal.output;
  context.io.line(heading(root, paint));
  for (const line of linesOf(root, "", paint)) {
    context.io.line(line);
    await context.io.flush();
  }
  return root.keys;
}

/** Below `depth` only the count grows. */
function add(root: Branch, rest: string, separator: string, depth: number): void {
  root.keys++;
  let at = root;
  let from = 0;
  for (let level = 0; level < depth && from < rest.length; level++) {
    const end = rest.indexOf(separator, from);
    const next = end < 0 ? rest.length : end + separator.length;
    const name = rest.slice(from, next);
    const child = at.children.getOrInsertComputed(name, branch);
    child.keys++;
    at = child;
    from = next;
  }
  at.isKey ||= from >= rest.length;
}

function heading({ name, keys }: Branch, paint: Paint): string {
  return `${paint("bold", name === "" ? "all keys" : name)} ${paint("dim", `(${keys})`)}`;
}

function* linesOf({ children }: Branch, indent: string, paint: Paint): Generator<string> {
  let left = children.size;
  for (const child of children.values()) {
    left--;
    const isLast = left === 0;
    const below = child.keys - (child.isKey ? 1 : 0);
    const name = below > 0 ? paint("blue", child.name) : child.name;
    const count = below > 0 ? ` ${paint("dim", `(${below})`)}` : "";
    const mark = below > 0 && child.isKey ? paint("yellow", " *") : "";
    yield `${paint("dim", `${indent}${isLast ? "└── " : "├── "}`)}${name}${mark}${count}`;
    yield* linesOf(child, `${indent}${isLast ? "    " : "│   "}`, paint);
  }
}

interface JsonBranch {
  readonly name: string;
  readonly key: boolean;
  readonly keys: number;
  readonly children?: readonly JsonBranch[];
}

function asJson({ name, isKey, keys, children }: Branch): JsonBranch {
  const inner = [...children.values()].map(asJson);
  return { name, key: isKey, keys, ...(inner.length === 0 ? {} : { children: inner }) };
}

export const treeVerbs: readonly Verb[] = [
  withRedis(
    {
      name: "tree",
      usage: "[prefix]",
      doc: "Print keys as a tree",
      examples: ["tree", "tree --depth=2 /registry/", "tree --separator=. app."],
      flags: [
        numberFlag("depth", "Levels to print; keys below them are counted"),
        valueFlag("separator", "Separator of the levels", { default: "/, or : with --redis" }),
        numberFlag("rev", "As of this revision"),
      ],
      run: tree,
    },
    redisTree,
  ),
];
