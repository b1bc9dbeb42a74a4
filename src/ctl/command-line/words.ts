// Finds the verb that the words of a command line name, such as "lease grant". As in cobra, the
// beginning of a word is enough where it is unique, and flags may stand between the words.

import { suggest } from "../../base/index.ts";
import { CommandError, exitCodes } from "./failure.ts";
import type { ReadFlag } from "./go-flags.ts";
import { goQuoteText } from "../output/go-text.ts";
import type { Verb } from "./verb.ts";

/** The verb that a line names, or the command group if words are missing. */
export interface Named {
  readonly path: readonly string[];
  readonly verb: Verb | undefined;
  /** The line without those words. */
  readonly rest: readonly string[];
}

/** etcdctl's verbs: an abbreviation of one always means it, even if one of ours matches too. */
const etcdctlWords: ReadonlySet<string> = new Set(
  (
    "alarm auth check compaction completion defrag del downgrade elect endpoint get help lease lock " +
    "make-mirror member move-leader put role snapshot txn user version watch"
  ).split(" "),
);

function matchOf(given: string, known: readonly string[], isFirst: boolean): string | undefined {
  if (known.includes(given)) {
    return given;
  }
  const longer = known.filter((word) => word.startsWith(given));
  const familiar = longer.filter((word) => isFirst && etcdctlWords.has(word));
  const found = familiar.length > 0 ? familiar : longer;
  return found.length === 1 ? found[0] : undefined;
}

/** Whether `arg` is a flag that takes the next word. */
function takesNext(arg: string, flags: readonly ReadFlag[]): boolean {
  const flag = arg.startsWith("--")
    ? flags.find(({ name }) => arg === `--${name}`)
    : flags.find(({ short }) => short !== undefined && arg === `-${short}`);
  return flag !== undefined && flag.kind !== "bool";
}

/** The first word that is neither a flag nor a flag's value; undefined if there is none. */
export function firstWord(args: readonly string[], flags: readonly ReadFlag[]): string | undefined {
  for (let at = 0; at < args.length && args[at] !== "--"; at++) {
    const arg = args[at] ?? "";
    if (!arg.startsWith("-") || arg.length === 1) {
      return arg;
    }
    at += takesNext(arg, flags) ? 1 : 0;
  }
  return undefined;
}

/** Fails with CommandError for a word that names nothing. */
export function nameVerb(
  args: readonly string[],
  verbs: readonly Verb[],
  flags: readonly ReadFlag[],
): Named {
  const path: string[] = [];
  const taken = new Set<number>();
  for (let at = 0; at < args.length && args[at] !== "--"; at++) {
    const arg = args[at] ?? "";
    if (arg.startsWith("-") && arg.length > 1) {
      at += takesNext(arg, flags) ? 1 : 0;
      continue;
    }
    const known = wordsBehind(path, verbs);
    const word = matchOf(arg, known, path.length === 0);
    if (word === undefined) {
      throw unknownWord(arg, path, known);
    }
    path.push(word);
    taken.add(at);
    const verb = verbs.find(({ name }) => name === path.join(" "));
    if (verb !== undefined) {
      return { path, verb, rest: args.filter((_, index) => !taken.has(index)) };
    }
  }
  return { path, verb: undefined, rest: args.filter((_, index) => !taken.has(index)) };
}

/** The subcommands of `path`. */
export function wordsBehind(path: readonly string[], verbs: readonly Verb[]): string[] {
  const words = verbs
    .map(({ name }) => name.split(" "))
    .filter((parts) => path.every((word, at) => parts[at] === word))
    .map((parts) => parts[path.length] ?? "");
  return [...new Set(words)].filter((word) => word !== "");
}

function unknownWord(
  given: string,
  path: readonly string[],
  known: readonly string[],
): CommandError {
  const near = suggest(given, known);
  const program = ["quoratectl", ...path].join(" ");
  const didYouMean = near === undefined ? "" : `\n\nDid you mean this?\n\t${near}\n`;
  return new CommandError(
    exitCodes.error,
    `unknown command ${goQuoteText(given)} for "${program}"${didYouMean}`,
    `'${program} --help' lists the commands`,
  );
}
