// backup save, list and fetch: backups by a schedule, in a directory or an S3-compatible storage.
//
// A backup is kept under its name only after all of it was read and checked. Old ones are removed
// after that, so a cluster that cannot be backed up keeps the backups that it has. Nor are they
// removed for the backup of a member that may be cut off, whose data may be older than theirs.

import { rename, rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { durationMs } from "../../base/index.ts";
import {
  backupName,
  type BackupStore,
  backupTimeMs,
  type StoredBackup,
} from "../backup/backup-store.ts";
import { DirectoryStore } from "../backup/directory-store.ts";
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
import { healthOf } from "./cluster.ts";
import { checkedSnapshot, saveSnapshot } from "./snapshot.ts";

/** A backup that has failed is tried again after this, or sooner if one is due, milliseconds. */
const retryMs = 60_000;
/** Clocks may be set, so the time is looked at this often, milliseconds. */
const lookMs = 60_000;

function argumentsOf(argv: Arguments, verb: string, most: number): string[] {
  const given = positionals(argv);
  if (given.length === 0 || given.length > most) {
    const words = most === 1 ? "a destination" : "a source, and a file if it is to have a name";
    throw new CommandError(exitCodes.badArguments, `backup ${verb} expects ${words}`);
  }
  return given;
}

async function storeOf(context: Context, argv: Arguments, place: string): Promise<BackupStore> {
  if (!place.startsWith("s3://")) {
    if (/^\w+:\/\//.test(place)) {
      throw new CommandError(
        exitCodes.badArguments,
        `${place} is no place for backups: give a directory, or s3://bucket/prefix`,
      );
    }
    return new DirectoryStore(place);
  }
  const { S3Store } = await import("../backup/s3-store.ts");
  const options = { endpoint: textFlag(argv, "s3-endpoint"), region: textFlag(argv, "s3-region") };
  return S3Store.open({ url: place, ...options }, context.environment);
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
  const store = await storeOf(context, argv, place);
  if (everyMs === 0) {
    await told(backUp(context, store, place, keepMax));
    return;
  }
  const stop = context.io.interruption();
  // What is there counts, so that a restart makes no further backup.
  let dueMs = await told(store.list()).then((kept) => dueAfter(kept, everyMs));
  while (!stop.aborted) {
    // The time in a name may be that of a clock which was ahead.
    dueMs = Math.min(dueMs, Date.now() + everyMs);
    const restMs = dueMs - Date.now();
    if (restMs > 0) {
      await sleep(Math.min(restMs, lookMs), undefined, { signal: stop }).catch(() => undefined);
      continue;
    }
    const beganMs = Date.now();
    try {
      await told(backUp(context, store, place, keepMax));
      dueMs = beganMs + everyMs;
    } catch (error) {
      if (!(error instanceof CommandError)) {
        throw error;
      }
      if (!stop.aborted) {
        context.io.errorLine(`Error: ${error.message}`);
      }
      dueMs = Date.now() + Math.min(everyMs, retryMs);
    }
  }
}

function dueAfter(kept: readonly StoredBackup[], everyMs: number): number {
  const newest = kept.at(-1);
  return newest === undefined ? 0 : (backupTimeMs(newest.name) ?? 0) + everyMs;
}

async function backUp(
  context: Context,
  store: BackupStore,
  place: string,
  keepMax: number,
): Promise<void> {
  const name = backupName(new Date());
  const path = await store.prepare(name);
  let isCurrent: boolean;
  try {
    isCurrent = await saveFromAny(context, path);
    const { revision, totalKeys, sizeBytes } = await checkedSnapshot(path);
    await store.keep(name, path);
    const contents = `revision ${revision}, ${totalKeys} records, ${sizeText(sizeBytes)}`;
    context.io.line(`Saved ${name} in ${place}: ${contents}`);
  } finally {
    await store.discard(path);
  }
  if (!isCurrent) {
    context.io.errorLine(
      `Warning: ${name} may lack the latest writes, since its member is not in touch with a ` +
        "majority. No older backup is removed.",
    );
  }
  if (keepMax > 0 && isCurrent) {
    await removeOld(context, store, name, keepMax);
  }
}

async function removeOld(
  context: Context,
  store: BackupStore,
  newest: string,
  keepMax: number,
): Promise<void> {
  // That one stays, even if the clock is behind those of others.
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

/**
 * From the first member that can give one, those first that have all acknowledged writes. Resolves
 * with whether it was one of them.
 */
async function saveFromAny(context: Context, path: string): Promise<boolean> {
  // Whoever answers a linearizable read has them.
  const members = await Promise.all(context.endpoints.map((each) => healthOf(context, each)));
  members.sort((a, b) => Number(b.health) - Number(a.health));
  const failures: string[] = [];
  // Not inside the loop: the bundler would throw the first error again in each further round.
  using progress = context.progress(path);
  for (const { endpoint, health } of members) {
    try {
      await saveSnapshot(context, endpoint, path, progress);
      return health;
    } catch (error) {
      if (context.io.interruption().aborted) {
        throw error;
      }
      failures.push(`${endpoint}: ${systemText(error)}`);
    }
  }
  throw new CommandError(exitCodes.error, `no member gave a backup (${failures.join("; ")})`);
}

/** What a disk, a storage or a file is to blame for is told in one line. */
async function told<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    // fetch() fails with a TypeError that has a cause; others are defects.
    const isDefect = error instanceof TypeError && error.cause === undefined;
    if (error instanceof CommandError || !(error instanceof Error) || isDefect) {
      throw error;
    }
    const { cause } = error;
    const reason = cause instanceof Error ? ` (${cause.message})` : "";
    throw new CommandError(exitCodes.io, `${systemText(error)}${reason}`, undefined, {
      cause: error,
    });
  }
}

async function list(context: Context, argv: Arguments): Promise<void> {
  const [place = ""] = argumentsOf(argv, "list", 1);
  const kept = await told((await storeOf(context, argv, place)).list());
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
  const store = await storeOf(context, argv, place);
  const wanted = textFlag(argv, "name");
  const kept = await told(store.list());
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
    await told(store.fetch(found.name, partial));
    const { revision } = await told(checkedSnapshot(partial));
    await told(rename(partial, path));
    context.io.line(`Fetched ${found.name} as ${path}: revision ${revision}`);
  } finally {
    await rm(partial, { force: true });
  }
}

const storageFlags = [
  valueFlag("s3-endpoint", "URL of a storage other than AWS' [AWS_ENDPOINT_URL]"),
  valueFlag("s3-region", "Region of the bucket [AWS_REGION, or us-east-1]"),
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
