// Fetches what restores a time from a backup's place, and makes a data directory of it.

import { createReadStream, createWriteStream } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { CorruptionError, DecodeError } from "../../base/index.ts";
import type { RestoreFlags } from "../../server/snapshot-files.ts";
import type { Context } from "../command-line/context.ts";
import { CommandError, exitCodes, failIfInterrupted } from "../command-line/failure.ts";
import { timeText } from "../command-line/time-argument.ts";
import { type BackupStore, backupTimeMs, type StoredBackup } from "./backup-store.ts";
import { type Cipher, encryptedSuffix } from "./encryption.ts";
import { damaged, readPiece } from "./piece-file.ts";
import { listPieces, type Span, spanFor } from "./pieces.ts";

type Files = typeof import("../../server/snapshot-files.ts");
type Replay = Awaited<ReturnType<Files["openReplay"]>>;

export interface BackupPlace {
  readonly store: BackupStore;
  readonly name: string;
  readonly decryptionFor: (name: string) => Cipher;
  /** An empty directory that only this user may open. */
  readonly scratch: string;
}

export interface RestoreSource extends AsyncDisposable {
  /** "the data as of ...", for messages. */
  readonly description: string;
  /** Undefined for a snapshot. */
  readonly replay?: Replay;
  restore(flags: Omit<RestoreFlags, "skipHashCheck">): ReturnType<Files["restoreFile"]>;
}

const fetchedAtOnce = 8;
/** As members write it into their snapshots. */
const storageVersion = "3.6.0";

/** Without `seconds` the newest that the place has, which may be a snapshot. */
export async function openSource(
  context: Context,
  place: BackupPlace,
  seconds: number | undefined,
): Promise<RestoreSource> {
  const [pieces, snapshots] = [await listPieces(place.store), await place.store.list()];
  const snapshot = snapshots.at(-1);
  const newestSeconds = pieces.logs.at(-1)?.untilSeconds ?? pieces.states.at(-1)?.fromSeconds;
  const isNewest = (backupTimeMs(snapshot?.name ?? "") ?? 0) / 1_000 > (newestSeconds ?? 0);
  if (snapshot !== undefined && seconds === undefined && isNewest) {
    return snapshotSource(place, snapshot);
  }
  if (newestSeconds === undefined) {
    const text = `${place.name} has no ${snapshot === undefined ? "" : "continuous "}backup`;
    throw new CommandError(
      exitCodes.error,
      text,
      snapshot && "leave out --to for the newest snapshot",
    );
  }
  return replaySource(context, place, spanFor(pieces, seconds), seconds);
}

/** Decrypted, if it needs to be. */
export async function fetchSnapshot(
  { store, decryptionFor }: Pick<BackupPlace, "store" | "decryptionFor">,
  name: string,
  path: string,
): Promise<void> {
  const decrypt = decryptionFor(name);
  if (!name.endsWith(encryptedSuffix)) {
    return store.fetch(name, path);
  }
  const fetched = path + encryptedSuffix;
  try {
    await store.fetch(name, fetched);
    const plain = createWriteStream(path, { mode: 0o600 });
    await pipeline(createReadStream(fetched), decrypt, plain).catch((error: Error) => {
      throw error instanceof CommandError || "syscall" in error ? error : damaged(name, error);
    });
  } finally {
    await rm(fetched, { force: true });
  }
}

async function snapshotSource(place: BackupPlace, { name }: StoredBackup): Promise<RestoreSource> {
  const { restoreFile } = await import("../../server/snapshot-files.ts");
  const path = join(place.scratch, "snapshot");
  await fetchSnapshot(place, name, path);
  return {
    description: name,
    restore: (flags) => blaming(name, restoreFile(path, { ...flags, skipHashCheck: false })),
    [Symbol.asyncDispose]: () => rm(path),
  };
}

async function replaySource(
  context: Context,
  place: BackupPlace,
  span: Span,
  seconds: number | undefined,
): Promise<RestoreSource> {
  const { openReplay, restoreFile } = await import("../../server/snapshot-files.ts");
  const stop = context.io.interruption();
  const directory = join(place.scratch, "replay");
  await mkdir(directory);
  const chunks = messagesIn(context, place, span.state);
  await using stack = new AsyncDisposableStack();
  const replay = stack.use(await blaming(span.state.name, openReplay(chunks, directory)));
  using progress = context.progress("replaying the log");
  let count = 0;
  for await (const { name, messages } of fetchLogs(context, place, span.logs)) {
    for (const piece of messages) {
      // Later pieces would leave a gap.
      if (!(await blaming(name, replay.apply(piece, seconds ?? Infinity)))) {
        return sourceOf(stack.move());
      }
    }
    progress.count(++count, "pieces", span.logs.length);
  }
  return sourceOf(stack.move());

  function sourceOf(owner: AsyncDisposable): RestoreSource {
    const reached = seconds ?? Math.max(span.untilSeconds, span.state.fromSeconds - 1);
    return {
      description: `the data as of ${timeText(reached)}${seconds === undefined ? " or later" : ""}`,
      replay,
      async restore(flags) {
        using writing = context.progress("restoring");
        using ticks = setInterval(() => writing.note("collects the data"), 200);
        const file = await replay.snapshot(storageVersion, stop);
        ticks[Symbol.dispose]();
        writing.end();
        return restoreFile(file, { ...flags, skipHashCheck: true });
      },
      [Symbol.asyncDispose]: async () => owner[Symbol.asyncDispose](),
    };
  }
}

/** In order, and some ahead. */
export function fetchLogs(
  context: Context,
  place: BackupPlace,
  logs: readonly StoredBackup[],
): AsyncIterable<{ readonly name: string; readonly messages: readonly Uint8Array[] }> {
  const fetchOne = async (log: StoredBackup) => ({
    name: log.name,
    messages: await Array.fromAsync(messagesIn(context, place, log)),
  });
  return Readable.from(logs).map(fetchOne, { concurrency: fetchedAtOnce });
}

/** Of one piece, checked. */
export async function* messagesIn(
  context: Context,
  { store, scratch, decryptionFor }: BackupPlace,
  { name }: StoredBackup,
): AsyncGenerator<Uint8Array> {
  const [decrypt, path] = [decryptionFor(name), join(scratch, name)];
  const stop = context.io.interruption();
  using progress = context.progress("reading the backup");
  try {
    await store.fetch(name, path);
    let sizeBytes = 0;
    for await (const message of readPiece(path, name, decrypt)) {
      failIfInterrupted(stop);
      progress.bytes((sizeBytes += message.length), undefined);
      yield message;
    }
  } finally {
    await rm(path, { force: true });
  }
}

/** Names the file whose contents are refused. */
async function blaming<T>(name: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof DecodeError || error instanceof CorruptionError
      ? damaged(name, error)
      : error;
  }
}
