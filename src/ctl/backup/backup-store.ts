// A place where backups are kept: a directory, or a bucket of an S3-compatible storage.

import { CommandError, exitCodes } from "../command-line/failure.ts";

export interface StoredBackup {
  readonly name: string;
  readonly sizeBytes: number;
}

/** Fails with errors that say what was not possible. */
export interface BackupStore extends Disposable {
  /** The backups that are whole, the oldest first. What others keep there is left out. */
  list(): Promise<readonly StoredBackup[]>;
  /** Where the file of a new backup is written before it is kept. */
  prepare(name: string): Promise<string>;
  /** Keeps a checked file from `prepare` under its name, once what is stored is the same. */
  keep(name: string, path: string): Promise<void>;
  /** Removes what `prepare` has made, if it is still there. */
  discard(path: string): Promise<void>;
  fetch(name: string, path: string): Promise<void>;
  remove(name: string): Promise<void>;
}

/** The backup is in the store all the same, so a schedule need not make another one soon. */
export class FailureAfterSave extends CommandError {
  constructor(message: string) {
    super(exitCodes.io, message);
  }
}

const namePattern = /^quorate-(\d{4}-\d{2}-\d{2})T(\d{2})-(\d{2})-(\d{2})Z\.db$/;

/**
 * Names sort by time, and a new one is the last even if the clock is behind that of an earlier
 * backup. They have no colon, which some file systems refuse.
 */
export function backupName(nowMs: number, kept: readonly StoredBackup[]): string {
  const time = new Date(Math.max(nowMs, newestTimeMs(kept) + 1_000));
  return `quorate-${time.toISOString().slice(0, 19).replaceAll(":", "-")}Z.db`;
}

/** 0 if there is none. */
export function newestTimeMs(kept: readonly StoredBackup[]): number {
  return backupTimeMs(kept.at(-1)?.name ?? "") ?? 0;
}

/** When a backup was begun, milliseconds since 1970; undefined for a file of another kind. */
export function backupTimeMs(name: string): number | undefined {
  const [, day, hours, minutes, seconds] = namePattern.exec(name) ?? [];
  const timeMs = Date.parse(`${day}T${hours}:${minutes}:${seconds}Z`);
  return day === undefined || Number.isNaN(timeMs) ? undefined : timeMs;
}

export function byName(a: StoredBackup, b: StoredBackup): number {
  return a.name < b.name ? -1 : 1;
}
