// completion prints the script for a shell, and answers the calls of that script.

import { ownValue } from "../../base/index.ts";
import { complete, filesWanted } from "./complete.ts";
import { completionScripts } from "../command-line/completion-scripts.ts";
import { type Arguments, Context, positionals } from "../command-line/context.ts";
import { CommandError, exitCodes } from "../command-line/failure.ts";
import { settingsOf } from "../command-line/settings-of.ts";
import type { Verb } from "../command-line/verb.ts";

const timeout = "1500ms";

async function completion(
  context: Context,
  argv: Arguments,
  verbs: readonly Verb[],
): Promise<void> {
  const [shell, ...words] = positionals(argv);
  if (shell === "candidates") {
    return printCandidates(context, words, verbs);
  }
  const script = shell === undefined ? undefined : ownValue(completionScripts, shell);
  if (script === undefined || words.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      "completion needs one argument: bash, zsh or fish",
      "source <(quoratectl completion bash)",
    );
  }
  context.io.write(script);
}

/** A failure is not shown: it would disturb whoever is typing. */
async function printCandidates(
  context: Context,
  words: readonly string[],
  verbs: readonly Verb[],
): Promise<void> {
  const { environment, io } = context;
  const connect = async (flags: ReadonlyMap<string, string>): Promise<Context | undefined> => {
    const limits = new Map([["command-timeout", timeout], ["dial-timeout", timeout], ...flags]);
    const settings = settingsOf(limits, environment, true);
    const user = settings.text("user");
    if (user !== "" && !user.includes(":") && settings.text("password") === "") {
      return undefined;
    }
    const quiet = new Context(settings, environment, io);
    await quiet.prepare();
    return quiet;
  };
  const found = await complete({ verbs, environment, connect }, words).catch(() => []);
  if (found === filesWanted) {
    io.line(":files");
    return;
  }
  for (const { word, doc } of found) {
    io.line(doc === "" ? word : `${word}\t${doc}`);
  }
}

/** `verbs` gives the verbs that are completed, of which this is one. */
export function completionVerb(verbs: () => readonly Verb[]): Verb {
  return {
    name: "completion",
    usage: "<bash|zsh|fish>",
    doc: "Print a script that completes commands, flags and keys",
    examples: ["completion bash > /etc/bash_completion.d/quoratectl", "completion fish | source"],
    flags: [],
    isOffline: true,
    run: (context, argv) => completion(context, argv, verbs()),
  };
}
