// backup save, list and fetch: backups by a schedule, in a directory or an S3-compatible storage.
//
// A backup is kept under its name only after all of it was read and checked. Old ones are removed
// after that, so a cluster that cannot be backed up keeps the backups that it has. Only a member
// with every acknowledged write gives one, so the newest backup has the newest state.

import { createReadStream, createWriteStream } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { durationMs } from "../../base/index.ts";
import {
  backupName,
  type BackupStore,
  FailureAfterSave,
  newestTimeMs,
  type StoredBackup,
} from "../backup/backup-store.ts";
import { ContinuousSave } from "../backup/continuous-save.ts";
import { type Attempt, fitEndpoints, noBackup } from "../backup/current-member.ts";
import {
  decryptionOf,
  encryptedSuffix,
  type Encryption,
  encryptionOf,
  encryptToFlag,
  identityFlag,
} from "../backup/encryption.ts";
import { type OpenStore, storageFlags, storeAt, withPlainErrors } from "../backup/open-store.ts";
import { gapsOf, listPieces, type Span, spansOf } from "../backup/pieces.ts";
import { fetchSnapshot } from "../backup/restore-source.ts";
import { beforeShrinking, shrinkWarning } from "../backup/retention.ts";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  textFlag,
  wholeFlag,
} from "../command-line/context.ts";
import { CommandError, exitCodes } from "../command-line/failure.ts";
import { timeText } from "../command-line/time-argument.ts";
import { boolFlag, durationFlag, numberFlag, type Verb, valueFlag } from "../command-line/verb.ts";
import { sizeText } from "../output/go-text.ts";
import { createSpool } from "../transfer/spool.ts";
import { checkedSnapshot, saveSnapshot } from "./snapshot.ts";

/** A backup that has failed is tried again after this, or sooner if one is due, milliseconds. */
const retryMs = 60_000;
/** The wall clock may be set, so it is polled at this interval. */
const pollMs = 60_000;
/** A restore replays the log since the last full backup. */
const continuousEveryMs = 6 * 3_600_000;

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
  const encryption = await encryptionOf(argv);
  if (isSet(argv, "continuous")) {
    const options = { open, encryption, keepMax, everyMs: everyMs || continuousEveryMs };
    return withPlainErrors(new ContinuousSave(context, options).run());
  }
  const round = async (): Promise<void> => {
    // Reopened each time: after a long outage an S3 client has used up its retry budget.
    using store = open(context.io.interruption());
    await withPlainErrors(backUp(context, store, place, keepMax, encryption));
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
  { suffix, encrypt }: Encryption,
): Promise<void> {
  const name = backupName(Date.now(), await listed(store)) + suffix;
  const path = await store.prepare(name);
  try {
    // What is to be encrypted never lies in the place as it is.
    await using spool = suffix === "" ? undefined : await createSpool();
    await saveFromAny(context, spool?.path ?? path);
    const { revision, totalKeys, sizeBytes } = await checkedSnapshot(spool?.path ?? path);
    if (spool !== undefined) {
      const stored = createWriteStream(path, { mode: 0o600, flush: true });
      await pipeline(createReadStream(spool.path), encrypt, stored);
    }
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

async function list(context: Context, argv: Arguments): Promise<void> {
  const [place = ""] = argumentsOf(argv, "list", 1);
  using store = (await storeAt(context, argv, place))();
  const snapshots = await withPlainErrors(store.list());
  const pieces = await withPlainErrors(listPieces(store));
  const spans = spansOf(pieces);
  if (snapshots.length + spans.length === 0) {
    // Else a mistyped place would print nothing at all.
    context.io.errorLine(`${place} has no backup`);
  }
  gapsOf(pieces).forEach((gap) => context.io.errorLine(`Warning: ${gap}`));
  const backups: Row[] = [
    ...snapshots.map(({ name, sizeBytes }) => ({ name, size: sizeBytes })),
    ...spans.map(rowOf),
  ];
  const hasTimes = spans.length > 0;
  context.report({
    header: ["name", "size", ...(hasTimes ? ["restores from", "until"] : [])],
    rows: backups.map(({ name, size, from = "-", until = "-" }) => [
      name,
      sizeText(size),
      ...(hasTimes ? [from, until] : []),
    ]),
    json: backups,
  });
}

interface Row {
  readonly name: string;
  readonly size: number;
  readonly from?: string;
  readonly until?: string;
}

/** A full backup together with its log. */
function rowOf({ state, logs, untilSeconds }: Span): Row {
  const { name, fromSeconds } = state;
  const size = logs.reduce((sum, { sizeBytes }) => sum + sizeBytes, state.sizeBytes);
  const times = { from: timeText(fromSeconds), until: timeText(untilSeconds) };
  return { name, size, ...(untilSeconds >= fromSeconds && times) };
}

async function fetchBackup(context: Context, argv: Arguments): Promise<void> {
  const [place = "", file] = argumentsOf(argv, "fetch", 2);
  using store = (await storeAt(context, argv, place))();
  const wanted = textFlag(argv, "name");
  const kept = await withPlainErrors(store.list());
  const found = wanted === "" ? kept.at(-1) : kept.find(({ name }) => name === wanted);
  if (found === undefined) {
    const { states } = await withPlainErrors(listPieces(store));
    const hint = states.length > 0 ? "backup restore takes its continuous backup" : undefined;
    throw new CommandError(
      exitCodes.error,
      `${place} has no backup${wanted && ` ${wanted}`}`,
      hint,
    );
  }
  for (const larger of wanted === "" ? beforeShrinking(kept) : []) {
    context.io.errorLine(`${shrinkWarning(larger)} Choose it with --name.`);
  }
  const path = file ?? basename(found.name, encryptedSuffix);
  const decryptionFor = await decryptionOf(argv);
  const partial = `${path}.part`;
  try {
    await withPlainErrors(fetchSnapshot({ store, decryptionFor }, found.name, partial));
    const { revision } = await withPlainErrors(checkedSnapshot(partial));
    await withPlainErrors(rename(partial, path));
    context.io.line(`Fetched ${found.name} as ${path}: revision ${revision}`);
  } finally {
    await rm(partial, { force: true });
  }
}

export const backupVerbs: readonly Verb[] = [
  {
    name: "backup save",
    usage: "<directory or s3://bucket/prefix>",
    doc: "Save a checked backup, once, by a schedule or continuously, and remove old ones",
    examples: [
      "backup save /var/backups/quorate --keep=7",
      "backup save s3://backups/quorate --every=1h --keep=48",
      "backup save s3://backups/quorate --continuous --keep=28",
    ],
    flags: [
      boolFlag(
        "continuous",
        "Go on, and store the log between full backups, so that any second can be restored",
      ),
      durationFlag("every", "Go on, with a full backup this often", {
        default: "once, or 6h with --continuous",
      }),
      numberFlag("keep", "Remove all but this many of the newest", { default: "all are kept" }),
      encryptToFlag,
      ...storageFlags,
    ],
    run: save,
  },
  {
    name: "backup list",
    usage: "<directory or s3://bucket/prefix>",
    doc: "List the backups that are kept, the oldest first, and which times they can restore",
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
      identityFlag,
      ...storageFlags,
    ],
    isOffline: true,
    run: fetchBackup,
  },
];
