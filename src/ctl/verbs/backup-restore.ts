// backup restore and verify: the data of some second, from a directory or a bucket.

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { finished } from "node:stream/promises";
import { prefixRange } from "../../client/transport/index.ts";
import { decryptionOf, identityFlag } from "../backup/encryption.ts";
import { storageFlags, storeAt, withPlainErrors } from "../backup/open-store.ts";
import { gapsOf, listPieces } from "../backup/pieces.ts";
import { type Chosen, restoreChosen, scratchMember } from "../backup/restore-chosen.ts";
import { type BackupPlace, messagesIn, openSource } from "../backup/restore-source.ts";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  textFlag,
} from "../command-line/context.ts";
import { CommandError, exitCodes, orFail } from "../command-line/failure.ts";
import { timeExamples, timeFlag } from "../command-line/time-argument.ts";
import { boolFlag, valueFlag, type Verb } from "../command-line/verb.ts";
import { bytesOf } from "../terminal/raw-text.ts";
import { memcachedDatabase } from "../transfer/mirror/data-mirror.ts";
import { keySpan } from "../transfer/pages.ts";
import { newMemberFlags, newMemberOf, restoreMember } from "./snapshot.ts";

function badArguments(text: string): CommandError {
  return new CommandError(exitCodes.badArguments, text);
}

/** Runs `work` with the place that the first argument names. */
async function atPlace(
  context: Context,
  argv: Arguments,
  work: (place: BackupPlace) => Promise<void>,
): Promise<void> {
  const [name] = positionals(argv);
  if (name === undefined) {
    throw badArguments("name the directory or bucket of the backup");
  }
  const decryptionFor = await decryptionOf(argv);
  using store = (await storeAt(context, argv, name))(context.io.interruption());
  await withPlainErrors(
    mkdtempDisposable(join(tmpdir(), "quoratectl-")).then((scratch) =>
      work({ store, name, decryptionFor, scratch: scratch.path }).finally(scratch.remove),
    ),
  );
}

/** Undefined for all data, as a new cluster. */
function chosenOf(argv: Arguments): Chosen | undefined {
  const listOf = (flag: string): string[] =>
    argv[flag] === undefined ? [] : [...new Set(textFlag(argv, flag).split(","))];
  const spanOf = isSet(argv, "prefix") ? prefixRange : keySpan;
  const spans = positionals(argv)
    .slice(1)
    .map((key) => spanOf(bytesOf(key)));
  const databases = listOf("databases").map((word) => {
    if (word !== "memcached" && !(/^\d+$/.test(word) && Number(word) < memcachedDatabase)) {
      throw badArguments("--databases takes numbers from 0 to 15, and the word memcached");
    }
    return word === "memcached" ? memcachedDatabase : Number(word);
  });
  const chosen = { spans, databases: [...new Set(databases)], tables: listOf("tables") };
  const isChosen = spans.length + databases.length + chosen.tables.length > 0;
  if (isSet(argv, "prefix") && spans.length === 0) {
    throw badArguments("--prefix needs the prefixes as arguments, behind the place");
  }
  const others = isChosen ? newMemberFlags : confirmationFlags;
  const misplaced = others.find(({ name }) => argv[name] !== undefined);
  if (misplaced !== undefined) {
    const use = isChosen
      ? "a new cluster, which gets all data"
      : "chosen keys, databases or tables";
    throw badArguments(`--${misplaced.name} is for ${use}`);
  }
  return isChosen ? chosen : undefined;
}

async function restore(context: Context, argv: Arguments): Promise<void> {
  const [seconds, chosen, member] = [timeFlag(argv, "to"), chosenOf(argv), newMemberOf(argv)];
  if (chosen !== undefined) {
    await context.prepare();
    // Before the long work: the cluster answers, and this user may restore.
    await orFail(context.client.trashList());
  }
  await atPlace(context, argv, async (place) => {
    await using source = await openSource(context, place, seconds);
    await (chosen === undefined
      ? restoreMember(context, member, source.description, (flags) => source.restore(flags))
      : restoreChosen(context, argv, source, chosen, place.scratch));
  });
}

async function verify(context: Context, argv: Arguments): Promise<void> {
  const seconds = timeFlag(argv, "to");
  if (positionals(argv).length > 1) {
    throw badArguments("backup verify takes one argument: a directory or bucket");
  }
  await atPlace(context, argv, async (place) => {
    await checkPieces(context, place);
    const { contentsOfDirectory } = await import("../../server/snapshot-files.ts");
    await using source = await openSource(context, place, seconds);
    using progress = context.progress("verifying");
    using _ticks = setInterval(() => progress.note("restores and compares"), 1_000);
    const expected = await source.replay?.contents();
    const dataDirectory = join(place.scratch, "member");
    const { revision } = await source.restore({ ...scratchMember, dataDirectory });
    const found = await contentsOfDirectory(dataDirectory);
    progress.end();
    const differences = Object.entries(expected ?? { revision })
      .filter(([name, value]) => found[name as keyof typeof found] !== value)
      .map(([name]) => name);
    if (differences.length > 0) {
      const text = `a restore of ${source.description} differs from it in ${differences.join(", ")}`;
      throw new CommandError(exitCodes.error, text);
    }
    const { leaseCount, userCount, recordCount } = found;
    const counts = `${leaseCount} leases, ${userCount} users, ${recordCount} records of other protocols`;
    const compared =
      source.replay && `; the replay matched the cluster ${source.replay.comparisonCount} times`;
    context.io.line(
      `Verified ${source.description}: revision ${revision}, ${counts}${compared ?? ""}`,
    );
  });
}

/** Reads all of a continuous backup, and names each piece that is damaged or missing. */
async function checkPieces(context: Context, place: BackupPlace): Promise<void> {
  const pieces = await listPieces(place.store);
  const all = [...pieces.states, ...pieces.logs];
  const faults = new Set(gapsOf(pieces));
  using progress = context.progress("checking");
  for (const [at, piece] of all.entries()) {
    try {
      await finished(Readable.from(messagesIn(context, place, piece)).resume());
    } catch (error) {
      if (!(error instanceof CommandError && error.exitCode === exitCodes.invalidInput)) {
        throw error;
      }
      faults.add(error.message);
    }
    progress.count(at + 1, "pieces", all.length);
  }
  progress.end();
  if (faults.size > 0) {
    faults.forEach((fault) => context.io.errorLine(fault));
    const hint = "backup list shows which times can be restored once damaged pieces are moved away";
    throw new CommandError(exitCodes.invalidInput, `${place.name} is not whole`, hint);
  }
}

const toFlag = valueFlag("to", `The time: ${timeExamples}`, { default: "the newest" });
const confirmationFlags = [
  boolFlag("dry-run", "Only print which chosen keys would be put (+), deleted (-) and changed (~)"),
  boolFlag("yes", "Do not ask before the running cluster is written to"),
];

export const backupRestoreVerbs: readonly Verb[] = [
  {
    name: "backup restore",
    usage: "<directory or s3://bucket/prefix> [key...]",
    doc: "Make a member's data directory as of some second, or restore chosen data into a running cluster",
    examples: [
      "backup restore /var/backups/quorate --to=2027-01-09T14:30:00Z --data-dir=/var/lib/quorate",
      'backup restore /var/backups/quorate --to="2h ago" --prefix /app/ /jobs/',
      'backup restore /var/backups/quorate --to="2h ago" --databases=0,memcached --tables=Orders',
    ],
    flags: [
      toFlag,
      boolFlag("prefix", "All keys that begin with those of the arguments"),
      valueFlag(
        "databases",
        "Redis' databases to replace, separated by commas; memcached for its items",
      ),
      valueFlag("tables", "Tables to replace, separated by commas"),
      ...confirmationFlags,
      ...newMemberFlags,
      identityFlag,
      ...storageFlags,
    ],
    isOffline: true,
    run: restore,
  },
  {
    name: "backup verify",
    usage: "<directory or s3://bucket/prefix>",
    doc: "Check all pieces of a backup, restore it to a scratch folder, and compare",
    examples: ["backup verify /var/backups/quorate"],
    flags: [toFlag, identityFlag, ...storageFlags],
    isOffline: true,
    run: verify,
  },
];
