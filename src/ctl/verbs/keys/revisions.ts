// diff prints how a key or a prefix changed between two revisions. revert restores an older
// revision, unless somebody changes the keys in the meantime.

import { prefixRange } from "../../../client/transport/index.ts";
import type { KeyValue } from "../../../wire/index.ts";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  wholeFlag,
} from "../../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../../command-line/failure.ts";
import { timeExamples, timeFlag, timeText } from "../../command-line/time-argument.ts";
import {
  type Change,
  changesOf,
  confirm,
  plannedOf,
  summaryOf,
  undo,
} from "../../transfer/key-changes.ts";
import { type KeySpan, keySpan } from "../../transfer/pages.ts";
import { bytesOf } from "../../terminal/raw-text.ts";
import { showDiff } from "../../output/show-diff.ts";
import {
  boolFlag,
  numberFlag,
  valueFlag,
  type Verb,
  type VerbFlag,
} from "../../command-line/verb.ts";
import { visible } from "../../output/visible.ts";

export function spanArgument(argv: Arguments, verb: string): { key: string; span: KeySpan } {
  const [key, ...rest] = positionals(argv);
  if (key === undefined || rest.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      `${verb} needs one argument: a key, or with --prefix the beginning of keys`,
    );
  }
  const bytes = bytesOf(key);
  return { key, span: isSet(argv, "prefix") ? prefixRange(bytes) : keySpan(bytes) };
}

async function diff(context: Context, argv: Arguments): Promise<void> {
  const { key, span } = spanArgument(argv, "diff");
  const now = await newest(context, span);
  const after = wholeFlag(argv, "to", now.revision);
  const before = wholeFlag(argv, "from", now.pair === undefined ? 0 : now.pair.modRevision - 1);
  if (before < 1 || after < 1) {
    throw new CommandError(
      exitCodes.badArguments,
      isSet(argv, "prefix") ? "diff --prefix needs --from" : `there is no key ${key} now`,
      "give --from=REVISION; get -w fields prints revisions",
    );
  }
  const { client } = context;
  for await (const change of changesOf(
    span,
    { client, revision: before },
    { client, revision: after },
  )) {
    const name = visible(change.key);
    if (isSet(argv, "keys-only")) {
      context.io.line(summaryOf(context, change));
    } else {
      await showDiff(
        context.io,
        { name: `${name} at revision ${before}`, value: change.before?.value },
        { name: `${name} at revision ${after}`, value: change.after?.value },
      );
    }
    await context.io.flush();
  }
}

async function newest(
  context: Context,
  span: KeySpan,
): Promise<{ readonly revision: number; readonly pair: KeyValue | undefined }> {
  const isOne = span.rangeEnd.length === 0;
  const reply = await orFail(context.client.range({ ...span, countOnly: !isOne }));
  return { revision: reply.header?.revision ?? 0, pair: reply.kvs[0] };
}

async function revert(context: Context, argv: Arguments): Promise<void> {
  const { key, span } = spanArgument(argv, "revert");
  const { client } = context;
  const target = await targetOf(context, argv, key);
  const changes: Change[] = [];
  {
    using progress = context.progress("comparing");
    for await (const change of changesOf(
      span,
      { client, revision: target },
      { client, revision: 0 },
    )) {
      if (change.after === undefined || !isSet(argv, "only-deleted")) {
        changes.push(change);
        progress.count(changes.length, "changes");
      }
    }
  }
  changes.forEach((change) => context.io.line(plannedOf(context, change)));
  if (changes.length === 0) {
    const what = isSet(argv, "only-deleted") ? "was deleted" : "has changed";
    context.io.line(`nothing ${what} since revision ${target}`);
    return;
  }
  const question = `Make ${changes.length} keys what they were at revision ${target}?`;
  if (await confirm(context, argv, question)) {
    await undo(context, changes);
    context.io.line(`${changes.length} keys are again what they were at revision ${target}`);
  }
}

async function targetOf(context: Context, argv: Arguments, key: string): Promise<number> {
  const [revision, unixSeconds] = [wholeFlag(argv, "rev"), timeFlag(argv, "to")];
  if (revision < 1 === (unixSeconds === undefined)) {
    throw new CommandError(
      exitCodes.badArguments,
      "revert needs either --rev or --to",
      `quoratectl history ${key} shows revisions and times`,
    );
  }
  return unixSeconds === undefined ? revision : revisionAt(context, unixSeconds);
}

/** The revision when that second began. */
export async function revisionAt({ client }: Context, unixSeconds: number): Promise<number> {
  const { revision } = await orFail(client.revisionTimes({ unixSeconds }));
  if (revision === 0) {
    throw new CommandError(
      exitCodes.error,
      `the cluster does not know its revision as of ${timeText(unixSeconds)}`,
      "quoratectl history shows which times it knows; backup restore can go further back",
    );
  }
  return revision;
}

export const prefixFlag: VerbFlag = boolFlag("prefix", "All keys that begin with the key");

export const revisionVerbs: readonly Verb[] = [
  {
    name: "diff",
    usage: "<key>",
    doc: "Print how a value has changed between two revisions",
    examples: ["diff /app/a", "diff --from=40 --to=42 /app/a", "diff --prefix --from=40 /app/"],
    flags: [
      prefixFlag,
      numberFlag("from", "Older revision", { default: "before the key's last change" }),
      numberFlag("to", "Newer revision", { default: "now" }),
      boolFlag("keys-only", "Only which keys have changed: + new, - deleted, ~ changed"),
    ],
    run: diff,
  },
  {
    name: "revert",
    usage: "<key>",
    doc: "Restore a key or a prefix to an older revision or time",
    examples: ["revert --rev=40 /app/a", 'revert --prefix --to="5m ago" --only-deleted /app/'],
    flags: [
      prefixFlag,
      numberFlag("rev", "The revision"),
      valueFlag("to", `Or the time: ${timeExamples}`),
      boolFlag("only-deleted", "Only bring back keys that are gone; leave all others as they are"),
      boolFlag("dry-run", "Only print what would be put (+), deleted (-) and changed (~)"),
      boolFlag("yes", "Do not ask"),
    ],
    run: revert,
  },
];
