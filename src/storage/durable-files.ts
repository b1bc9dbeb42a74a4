// Small file operations that survive a power failure. A new or renamed file is durable only after
// its directory has been synced.

import { constants, write } from "node:fs";
import type { Dirent } from "node:fs";
import { mkdir, open, readdir, rename, rm, stat, statfs } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import { StorageError } from "../base/index.ts";

export const fileMode = 0o600;
export const directoryMode = 0o700;

/** Refuses the systems on which it is not known how to make a write outlast a power failure. */
export function checkSystemSyncs(): void {
  if (process.platform !== "linux" && process.platform !== "darwin") {
    throw new StorageError(
      `data on disk needs Linux or macOS: on ${process.platform} acknowledged writes could be ` +
        "lost. Run the member in a Linux container or in WSL 2, or for tests in memory",
    );
  }
}

/** The code of a system error, such as "ENOENT"; undefined for anything else. */
export function errorCode(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string"
    ? error.code
    : undefined;
}

/** Wraps a failure of the file system, so that whoever gets it knows to stop the node. */
export function storageFailure(what: string, error: unknown): StorageError {
  if (error instanceof StorageError) {
    return error;
  }
  const text = error instanceof Error ? error.message : String(error);
  return new StorageError(`${what}: ${text}`, { cause: error });
}

/** A positioned write; going on after a short write is not a retry, nothing has failed. */
export function writeFully(file: number, bytes: Uint8Array, offset: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const writeRest = (from: number): void => {
      write(file, bytes, from, bytes.length - from, offset + from, (error, written) => {
        if (error !== null) {
          reject(error);
        } else if (from + written === bytes.length) {
          resolve();
        } else if (written === 0) {
          reject(new Error("the disk took no bytes"));
        } else {
          writeRest(from + written);
        }
      });
    };
    writeRest(0);
  });
}

/** What names depend on; the simulator has its own, which forgets them with the power. */
export interface NamingCalls {
  rename(from: string, to: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

/** Gives what is finished its name, in place of what had it; after a power cut it still has it. */
export async function nameDurably(
  from: string,
  to: string,
  calls: NamingCalls = { rename, syncDirectory },
): Promise<void> {
  await calls.rename(from, to);
  await calls.syncDirectory(dirname(to));
}

export async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** For the files of an open LevelDB, which removes one only when what replaces it is synced. */
export async function syncUnlessGone(
  path: string,
  how: "sync" | "datasync" = "sync",
): Promise<void> {
  try {
    const handle = await open(path, constants.O_RDONLY);
    try {
      await handle[how]();
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (errorCode(error) !== "ENOENT") {
      throw error;
    }
  }
}

/** Makes durable the files directly in `path`, their names and the name of `path` itself. */
export async function syncTree(path: string): Promise<void> {
  for (const entry of (await listDirectory(path)) ?? []) {
    if (entry.isFile()) {
      await syncUnlessGone(join(path, entry.name));
    }
  }
  await syncDirectory(path);
  await syncDirectory(dirname(path));
}

/** Makes a directory (not its parents) and makes that durable. An existing one is fine. */
export async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: directoryMode });
  } catch (error) {
    if (errorCode(error) !== "EEXIST") {
      throw error;
    }
  }
  await syncDirectory(dirname(path));
}

/** Replaces `path` by `bytes` whole: after a crash it holds the old content or the new. */
export async function writeFileAtomically(path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  await rm(temporary, { force: true });
  await writeNewFile(temporary, bytes);
  await nameDurably(temporary, path);
}

/** Writes and syncs a file that must not exist; never follows a link left there. */
export async function writeNewFile(path: string, bytes: Uint8Array): Promise<void> {
  const handle = await open(path, "wx", fileMode);
  try {
    await handle.writeFile(bytes);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

export async function removeTree(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}

/** Entries of a directory by name; undefined when it does not exist. */
export async function listDirectory(path: string): Promise<Dirent[] | undefined> {
  try {
    const entries = await readdir(path, { withFileTypes: true });
    return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch (error) {
    if (errorCode(error) === "ENOENT") {
      return undefined;
    }
    throw error;
  }
}

/** Bytes of all files directly in `path`; files that vanish meanwhile do not count. */
export async function directorySizeBytes(path: string): Promise<number> {
  const entries = (await listDirectory(path)) ?? [];
  let total = 0;
  for (const entry of entries) {
    if (entry.isFile()) {
      total += await fileSizeBytes(join(path, entry.name));
    }
  }
  return total;
}

async function fileSizeBytes(path: string): Promise<number> {
  try {
    return (await stat(path)).size;
  } catch (error) {
    if (errorCode(error) === "ENOENT") {
      return 0;
    }
    throw error;
  }
}

/** Fills `bytes` from `position` on; resolves with how many, fewer at the end of the file. */
export async function readFully(
  file: Pick<FileHandle, "read">,
  bytes: Uint8Array,
  position: number,
): Promise<number> {
  let done = 0;
  while (done < bytes.length) {
    const { bytesRead } = await file.read(bytes, done, bytes.length - done, position + done);
    if (bytesRead === 0) {
      break;
    }
    done += bytesRead;
  }
  return done;
}

/** For users other than root. Undefined where the file system does not tell. */
export async function freeBytesAt(path: string): Promise<number | undefined> {
  const found = await statfs(path).catch(() => undefined);
  return found === undefined || found.blocks === 0 ? undefined : found.bavail * found.bsize;
}
