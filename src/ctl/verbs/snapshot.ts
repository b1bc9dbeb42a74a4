// snapshot save, status and restore, and defrag.

import { createHash } from "node:crypto";
import { open, rename, rm, stat } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { ConfigError, DecodeError, equalBytes, StorageError } from "../../base/index.ts";
import { type Client, ClientError } from "../../client/transport/index.ts";
import type { RestoreFlags } from "../../server/snapshot-files.ts";
import { confirmCurrent } from "../backup/current-member.ts";
import { endpointsOf } from "./cluster.ts";
import {
  type Arguments,
  type Context,
  isSet,
  positionals,
  textFlag,
  wholeFlag,
} from "../command-line/context.ts";
import { callText, CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import { sizeText } from "../output/go-text.ts";
import type { Progress } from "../output/progress.ts";
import { checkStop } from "../session.ts";
import { boolFlag, type Verb, type VerbFlag, valueFlag } from "../command-line/verb.ts";

const hashBytes = 32;
const alignmentBytes = 512;

function fileArgument(argv: Arguments, verb: string): string {
  const [file, ...rest] = positionals(argv);
  if (file === undefined || rest.length > 0) {
    const needs = verb === "save" ? "expects" : "requires exactly";
    throw new CommandError(
      exitCodes.badArguments,
      `snapshot ${verb} ${needs} one argument`,
      `snapshot ${verb} FILE`,
    );
  }
  return file;
}

/** Writes to a temporary file, and renames it once it is complete and synced. */
async function save(context: Context, argv: Arguments): Promise<void> {
  const path = fileArgument(argv, "save");
  const [endpoint = "", ...others] = context.endpoints;
  if (others.length > 0) {
    throw new CommandError(
      exitCodes.badArguments,
      `snapshot must be requested to one selected node, not multiple [${context.endpoints.join(" ")}]`,
    );
  }
  const partial = `${path}.part`;
  using progress = context.progress(path);
  try {
    await saveSnapshot(context, endpoint, partial, progress, {
      needsQuorum: !isSet(argv, "without-quorum"),
    });
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    throw isExpected(error) ? saveFailure(error, partial) : error;
  }
  progress.end();
  context.io.line(`Snapshot saved at ${path}`);
}

/** Resolves when the file is complete and synced. */
export async function saveSnapshot(
  context: Context,
  endpoint: string,
  path: string,
  progress: Progress,
  { needsQuorum }: { readonly needsQuorum: boolean },
): Promise<void> {
  const file = await open(path, "w", 0o600);
  // Of this member alone: the others may not answer.
  const client = context.connectTo([endpoint]);
  const stop = context.io.interruption();
  // Nothing comes while the member makes the snapshot, which may take minutes.
  const giveUp = (): void => client.close();
  stop.addEventListener("abort", giveUp);
  try {
    checkStop(stop);
    const requireLeader = needsQuorum && (await confirmCurrent(client, endpoint)).isLearner;
    await download(client.snapshot(endpoint, { requireLeader }), file, progress);
    await file.sync();
  } catch (error) {
    checkStop(stop);
    throw error;
  } finally {
    stop.removeEventListener("abort", giveUp);
    client.close();
    await file.close();
  }
}

/** Reads a whole snapshot, and verifies its trailing hash. */
export async function checkedSnapshot(
  path: string,
): ReturnType<typeof import("../../server/snapshot-files.ts").statusOfSnapshot> {
  const { statusOfSnapshot } = await import("../../server/snapshot-files.ts");
  return statusOfSnapshot(path, () => {}, { skipHashCheck: false });
}

/** Exits as etcdctl does, whatever stopped the save. */
function saveFailure(error: unknown, partial: string): CommandError {
  const text = systemText(error);
  const message = text.startsWith("open ") ? `could not open ${partial} (${text})` : text;
  return new CommandError(exitCodes.interrupted, message, undefined, { cause: error });
}

async function download(
  snapshot: ReturnType<Client["snapshot"]>,
  file: FileHandle,
  progress: Progress,
): Promise<void> {
  const hash = createHash("sha256");
  let sizeBytes = 0;
  let last = new Uint8Array(0);
  for await (const { blob, remainingBytes } of snapshot) {
    // The hash is the last 32 bytes, so that many are held back.
    const held = Buffer.concat([last, blob]);
    const end = Math.max(0, held.length - hashBytes);
    hash.update(held.subarray(0, end));
    last = held.subarray(end);
    // Unlike `write`, it continues after a short write, and so detects a full disk.
    await file.writeFile(blob);
    sizeBytes += blob.length;
    progress.bytes(sizeBytes, sizeBytes + remainingBytes);
  }
  if (sizeBytes % alignmentBytes !== hashBytes || !equalBytes(hash.digest(), last)) {
    throw new CommandError(
      exitCodes.error,
      `the snapshot did not arrive whole [size: ${sizeBytes}]: its sha256 is not that behind it`,
    );
  }
}

async function status(context: Context, argv: Arguments): Promise<void> {
  const path = fileArgument(argv, "status");
  const printer = context.printer();
  // A copy of etcd's database file has no trailing hash.
  const skipHashCheck = (await stat(path)).size % alignmentBytes === 0;
  const { statusOfSnapshot } = await import("../../server/snapshot-files.ts");
  using progress = context.progress(path);
  const found = await offline(
    statusOfSnapshot(path, (done, all) => progress.bytes(done, all), { skipHashCheck }),
  );
  progress.end();
  printer.snapshotStatus(found);
  if (skipHashCheck) {
    context.io.errorLine(
      `Warning: ${path} has no hash at its end, so changes to it cannot be told`,
    );
  }
}

async function restore(context: Context, argv: Arguments): Promise<void> {
  const path = fileArgument(argv, "restore");
  const member = newMemberOf(argv);
  const { restoreFile } = await import("../../server/snapshot-files.ts");
  const skipHashCheck = isSet(argv, "skip-hash-check");
  await restoreMember(context, member, path, (flags) =>
    restoreFile(path, { ...flags, skipHashCheck }),
  );
}

type NewMember = Omit<RestoreFlags, "skipHashCheck">;

/** By `newMemberFlags`. */
export function newMemberOf(argv: Arguments): NewMember {
  const flag = (name: string, absent: string): string => textFlag(argv, name) || absent;
  const name = flag("name", "default");
  return {
    dataDirectory: flag("data-dir", `${name}.etcd`),
    name,
    token: flag("initial-cluster-token", "etcd-cluster"),
    initialCluster: flag("initial-cluster", "default=http://localhost:2380"),
    advertisePeerUrls: flag("initial-advertise-peer-urls", "http://localhost:2380"),
    ...bumpOf(argv),
    ...(textFlag(argv, "wal-dir") === "" ? {} : { walDirectory: textFlag(argv, "wal-dir") }),
  };
}

/** `what` names the source in the message. */
export async function restoreMember(
  context: Context,
  member: NewMember,
  what: string,
  run: (flags: NewMember) => Promise<{ readonly revision: number }>,
): Promise<void> {
  const { dataDirectory, bumpRevision } = member;
  using progress = context.progress(dataDirectory);
  const { revision } = await offline(
    run({ ...member, onProgress: (done, all) => progress.bytes(done, all) }),
  );
  progress.end();
  const later = bumpRevision === "atStart" ? "; the cluster bumps it when it starts" : "";
  context.io.line(`Restored ${what} into ${dataDirectory} at revision ${revision}${later}`);
}

function bumpOf(argv: Arguments): { bumpRevision: number | "atStart"; markCompacted: boolean } {
  const bumpRevision = wholeFlag(argv, "bump-revision");
  const markCompacted = isSet(argv, "mark-compacted");
  const keepsRevisions = isSet(argv, "keep-revisions");
  if (keepsRevisions && (bumpRevision > 0 || markCompacted)) {
    throw new CommandError(
      exitCodes.badArguments,
      "--keep-revisions excludes --bump-revision and --mark-compacted",
    );
  }
  if (bumpRevision < 0 || bumpRevision > 0 !== markCompacted) {
    throw new CommandError(
      exitCodes.badArguments,
      "--mark-compacted required if --bump-revision > 0, and disallowed otherwise",
    );
  }
  const isChosen = keepsRevisions || textFlag(argv, "bump-revision") !== "";
  return { bumpRevision: isChosen ? bumpRevision : "atStart", markCompacted };
}

/** Turns errors about a file into one-line CommandErrors. */
async function offline<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw isExpected(error) ? new CommandError(exitCodes.error, systemText(error)) : error;
  }
}

function isExpected(error: unknown): boolean {
  return (
    error instanceof ClientError ||
    error instanceof DecodeError ||
    error instanceof ConfigError ||
    error instanceof StorageError ||
    (error instanceof Error && "syscall" in error)
  );
}

async function defragment(context: Context, argv: Arguments): Promise<void> {
  const dataDirectory = textFlag(argv, "data-dir");
  if (dataDirectory !== "") {
    return defragmentOffline(context, dataDirectory);
  }
  let failed = false;
  for (const endpoint of await endpointsOf(context, argv)) {
    try {
      await context.client.defragment(endpoint);
      context.io.line(`Finished defragmenting etcd member[${endpoint}]`);
    } catch (error) {
      failed = true;
      context.io.errorLine(`Failed to defragment etcd member[${endpoint}] (${callText(error)})`);
    }
  }
  if (failed) {
    throw new CommandError(exitCodes.error, "");
  }
}

/** As `etcdutl defrag`: of a member that is stopped. */
async function defragmentOffline(context: Context, path: string): Promise<void> {
  const { defragmentData } = await import("../../server/snapshot-files.ts");
  const { beforeBytes, afterBytes } = await defragmentData(path);
  const sizes = `${sizeText(beforeBytes)} before, ${sizeText(afterBytes)} now`;
  context.io.line(`Finished defragmenting the data in ${path} (${sizes})`);
}

export const newMemberFlags: readonly VerbFlag[] = [
  valueFlag("data-dir", "The directory to be made [<name>.etcd]"),
  valueFlag("wal-dir", "Directory for the log; the data directory points to it"),
  valueFlag("name", "Name of the member [default]"),
  valueFlag("initial-cluster", "Members of the new cluster [default=http://localhost:2380]"),
  valueFlag("initial-cluster-token", "Token of the new cluster [etcd-cluster]"),
  valueFlag("initial-advertise-peer-urls", "This member's peer URLs [http://localhost:2380]"),
  boolFlag("keep-revisions", "No bump, and history stays; if nothing was written after the backup"),
  valueFlag("bump-revision", "Add just this much to the revision; with --mark-compacted"),
  boolFlag("mark-compacted", "Compact at the bumped revision; with --bump-revision"),
];

export const snapshotVerbs: readonly Verb[] = [
  {
    name: "snapshot save",
    usage: "<file>",
    doc: "Save a backup of one member",
    examples: ["snapshot save backup.db --endpoints=10.0.0.1:2379"],
    flags: [
      boolFlag(
        "without-quorum",
        "Also from a member that is cut off, and may lack the latest writes",
      ),
    ],
    run: save,
  },
  {
    name: "snapshot status",
    usage: "<file>",
    doc: "Print revision, keys and size of a backup",
    examples: ["snapshot status backup.db -w table"],
    flags: [],
    isOffline: true,
    run: status,
  },
  {
    name: "snapshot restore",
    usage: "<file>",
    doc: "Make a member's data directory from a backup",
    examples: ["snapshot restore backup.db --data-dir=/var/lib/quorate"],
    flags: [
      ...newMemberFlags,
      boolFlag("skip-hash-check", "Accept a copied database file, which has no hash at its end"),
      valueFlag("initial-memory-map-size", "Accepted, without effect: no memory is mapped"),
    ],
    isOffline: true,
    run: restore,
  },
  {
    name: "defrag",
    usage: "",
    doc: "Release unused disk space, while the members go on serving",
    examples: ["defrag --cluster", "defrag --data-dir=default.etcd"],
    flags: [
      boolFlag("cluster", "Ask all members of the cluster"),
      valueFlag("data-dir", "In place of that: the directory of a member that is stopped"),
    ],
    run: defragment,
  },
];
