// backup save, list and fetch: backups by a schedule, in a directory or an S3-compatible storage.
//
// A backup is kept under its name only after all of it was read and checked. Old ones are removed
// after that, so a cluster that cannot be backed up keeps the backups that it has. Only a member
// with every acknowledged write gives one, so the newest backup has the newest state.

import { rename, rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { durationMs } from "../../base/index.ts";
import {
  backupName,
  type BackupStore,
  FailureAfterSave,
  newestTimeMs,
  type StoredBackup,
} from "../backup/backup-store.ts";
import { type Attempt, fitEndpoints, noBackup } from "../backup/current-member.ts";
import { type OpenStore, storeAt } from "../backup/open-store.ts";
import { beforeShrinking } from "../backup/retention.ts";
import {
  type Arguments,
  type Context,
  positionals,
  textFlag,
  wholeFlag,
} from "../command-line/context.ts";
import { CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import { durationFlag, numberFlag, type Verb, valueFlag } from "../command-line/verb.ts";
import { sizeText } from "../output/go-text.ts";
import { checkedSnapshot, saveSnapshot } from "./snapshot.ts";

/** A backup that has failed is tried again after this, or sooner if one is due, milliseconds. */
const retryMs = 60_000;
/** The wall clock may be set, so it is polled at this interval. */
const pollMs = 60_000;

function argumentsOf(argv: Arguments, verb: string, most: number): string[] {
  const given = positionals(argv);
  if (given.length === 0 || given.length > most) {
    const words = most === 1 ? "a destination" : "a source, and a file if it is to have a name";
    throw new CommandError(exitCodes.badArguments, `backup ${verb} expects ${words}`);
  }
  return given;
}

async function save(context: Context, argv: Arguments): Promise<void> {
  const [place = ""] = argumentsOf(argv, "save", 1);
  const keepMax = wholeFlag(argv, "keep");
  const every = textFlag(argv, "every");
  const everyMs = every === "" ? 0 : durationMs(every);
  if (keepMax < 0 || (every !== "" && !(everyMs >= 1_000))) {
    throw new CommandError(
      exitCodes.badArguments,
      "--keep must not be negative, and --every must be at least 1s",
    );
  }
  const open = await storeAt(context, argv, place);
  const round = async (): Promise<void> => {
    // Reopened each time: after a long outage an S3 client has used up its retry budget.
    using store = open(context.io.interruption());
    await withPlainErrors(backUp(context, store, place, keepMax));
  };
  await (everyMs === 0
    ? round()
    : schedule(context, round, await dueAt(context, open, everyMs), everyMs));
}

/** Counts from the newest stored backup, so that a restart makes no extra one. */
async function dueAt(context: Context, open: OpenStore, everyMs: number): Promise<number> {
  using store = open(context.io.interruption());
  return newestTimeMs(await listed(store)) + everyMs;
}

/** Empty if listing fails; the backup itself then reports the error. */
function listed(store: BackupStore): Promise<readonly StoredBackup[]> {
  return store.list().catch(() => []);
}

/** Until it is interrupted, whatever fails. */
async function schedule(
  context: Context,
  round: () => Promise<void>,
  firstDueMs: number,
  everyMs: number,
): Promise<void> {
  const stop = context.io.interruption();
  let dueMs = firstDueMs;
  while (!stop.aborted) {
    // The time in a name may be that of a clock which was ahead.
    dueMs = Math.min(dueMs, Date.now() + everyMs);
    const restMs = dueMs - Date.now();
    if (restMs > 0) {
      await sleep(Math.min(restMs, pollMs), undefined, { signal: stop }).catch(() => undefined);
      continue;
    }
    dueMs = Date.now() + everyMs;
    await round().catch((error: unknown) => {
      if (!(error instanceof CommandError)) {
        throw error;
      }
      if (!stop.aborted) {
        context.io.errorLine(`Error: ${error.message}`);
      }
      if (!(error instanceof FailureAfterSave)) {
        dueMs = Date.now() + Math.min(everyMs, retryMs);
      }
    });
  }
}

async function backUp(
  context: Context,
  store: BackupStore,
  place: string,
  keepMax: number,
): Promise<void> {
  const name = backupName(Date.now(), await listed(store));
  const path = await store.prepare(name);
  try {
    await saveFromAny(context, path);
    const { revision, totalKeys, sizeBytes } = await checkedSnapshot(path);
    await store.keep(name, path);
    const contents = `revision ${revision}, ${totalKeys} records, ${sizeText(sizeBytes)}`;
    context.io.line(`Saved ${name} in ${place}: ${contents}`);
  } finally {
    await store.discard(path);
  }
  if (keepMax > 0) {
    await withPlainErrors(removeOld(context, store, name, keepMax)).catch((error: unknown) => {
      throw error instanceof CommandError ? new FailureAfterSave(error.message) : error;
    });
  }
}

async function removeOld(
  context: Context,
  store: BackupStore,
  newest: string,
  keepMax: number,
): Promise<void> {
  // That one stays, even if it was named without the list and by a clock that is behind.
  const kept = (await store.list()).toSorted(
    (a, b) => Number(a.name === newest) - Number(b.name === newest),
  );
  const spared = beforeShrinking(kept);
  for (const old of kept.slice(0, -keepMax)) {
    if (spared.includes(old)) {
      context.io.errorLine(`${shrinkWarning(old)} It is kept; delete it if nothing is missing.`);
    } else {
      await store.remove(old.name);
      context.io.line(`Removed ${old.name}`);
    }
  }
}

function shrinkWarning({ name, sizeBytes }: StoredBackup): string {
  return (
    `Warning: ${name} (${sizeText(sizeBytes)}) is far larger than all later backups, so data may ` +
    "have been lost since."
  );
}

/** From the first member that can give one with all acknowledged writes. */
async function saveFromAny(context: Context, path: string): Promise<void> {
  const attempts: Attempt[] = [];
  const endpoints = await fitEndpoints(context);
  // Not inside the loop: the bundler would throw the first error again in each further round.
  using progress = context.progress(path);
  for (const endpoint of endpoints) {
    try {
      return await saveSnapshot(context, endpoint, path, progress, { needsQuorum: true });
    } catch (failure) {
      if (context.io.interruption().aborted) {
        throw failure;
      }
      attempts.push({ endpoint, failure });
    }
  }
  throw noBackup(attempts);
}

/** Turns I/O errors into one-line CommandErrors. A TypeError is a bug. */
async function withPlainErrors<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CommandError || !(error instanceof Error) || error instanceof TypeError) {
      throw error;
    }
    throw new CommandError(exitCodes.io, systemText(error), undefined, { cause: error });
  }
}

async function list(context: Context, argv: Arguments): Promise<void> {
  const [place = ""] = argumentsOf(argv, "list", 1);
  using store = (await storeAt(context, argv, place))();
  const kept = await withPlainErrors(store.list());
  if (kept.length === 0) {
    // Else a mistyped place would print nothing at all.
    context.io.errorLine(`${place} has no backup`);
  }
  context.report({
    header: ["name", "size"],
    rows: kept.map(({ name, sizeBytes }) => [name, sizeText(sizeBytes)]),
    json: kept.map(({ name, sizeBytes }) => ({ name, size: sizeBytes })),
  });
}

async function fetchBackup(context: Context, argv: Arguments): Promise<void> {
  const [place = "", file] = argumentsOf(argv, "fetch", 2);
  using store = (await storeAt(context, argv, place))();
  const wanted = textFlag(argv, "name");
  const kept = await withPlainErrors(store.list());
  const found = wanted === "" ? kept.at(-1) : kept.find(({ name }) => name === wanted);
  if (found === undefined) {
    throw new CommandError(exitCodes.error, `${place} has no backup${wanted && ` ${wanted}`}`);
  }
  for (const larger of wanted === "" ? beforeShrinking(kept) : []) {
    context.io.errorLine(`${shrinkWarning(larger)} Choose it with --name.`);
  }
  const path = file ?? found.name;
  const partial = `${path}.part`;
  try {
    await withPlainErrors(store.fetch(found.name, partial));
    const { revision } = await withPlainErrors(checkedSnapshot(partial));
    await withPlainErrors(rename(partial, path));
    context.io.line(`Fetched ${found.name} as ${path}: revision ${revision}`);
  } finally {
    await rm(partial, { force: true });
  }
}

const storageFlags = [
  valueFlag("s3-endpoint", "URL of a storage other than AWS' [AWS_ENDPOINT_URL]"),
  valueFlag("s3-region", "Region of the bucket [AWS_REGION, the profile's, or us-east-1]"),
];

export const backupVerbs: readonly Verb[] = [
  {
    name: "backup save",
    usage: "<directory or s3://bucket/prefix>",
    doc: "Save a checked backup, once or by a schedule, and remove old ones",
    examples: [
      "backup save /var/backups/quorate --keep=7",
      "backup save s3://backups/quorate --every=1h --keep=48",
    ],
    flags: [
      durationFlag("every", "Go on, with a backup this often", { default: "once" }),
      numberFlag("keep", "Remove all but this many of the newest", { default: "all are kept" }),
      ...storageFlags,
    ],
    run: save,
  },
  {
    name: "backup list",
    usage: "<directory or s3://bucket/prefix>",
    doc: "List the backups that are kept, the oldest first",
    examples: ["backup list s3://backups/quorate"],
    flags: storageFlags,
    isOffline: true,
    run: list,
  },
  {
    name: "backup fetch",
    usage: "<directory or s3://bucket/prefix> [file]",
    doc: "Fetch a backup and check it, for `snapshot restore`",
    examples: ["backup fetch s3://backups/quorate backup.db"],
    flags: [
      valueFlag("name", "Which one, as `backup list` shows it", { default: "the newest" }),
      ...storageFlags,
    ],
    isOffline: true,
    run: fetchBackup,
  },
];
