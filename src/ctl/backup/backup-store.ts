// The interface of a backup destination: a directory, or a bucket of an S3-compatible storage.

import { CommandError, exitCodes } from "../command-line/failure.ts";

export interface StoredBackup {
  readonly name: string;
  readonly sizeBytes: number;
}

/** Errors name the operation that failed. */
export interface BackupStore extends Disposable {
  /** The complete files, by their names: snapshots, unless others are wanted. */
  list(isWanted?: (name: string) => boolean): Promise<readonly StoredBackup[]>;
  /** Returns the temporary path to which a new backup is written. */
  prepare(name: string): Promise<string>;
  /** Stores a verified file from `prepare` under its name, and checks the stored copy. */
  keep(name: string, path: string): Promise<void>;
  /** Removes what `prepare` has made, if it is still there. */
  discard(path: string): Promise<void>;
  fetch(name: string, path: string): Promise<void>;
  remove(name: string): Promise<void>;
}

/** The backup was stored nevertheless, so a schedule need not retry soon. */
export class FailureAfterSave extends CommandError {
  constructor(message: string) {
    super(exitCodes.io, message);
  }
}

const namePattern = /^quorate-(\d{4}-\d{2}-\d{2})T(\d{2})-(\d{2})-(\d{2})Z\.db(?:\.age)?$/;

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

/** When a backup started, Unix milliseconds; undefined for an unrelated file. */
export function backupTimeMs(name: string): number | undefined {
  const [, day, hours, minutes, seconds] = namePattern.exec(name) ?? [];
  const timeMs = Date.parse(`${day}T${hours}:${minutes}:${seconds}Z`);
  return day === undefined || Number.isNaN(timeMs) ? undefined : timeMs;
}

export function isSnapshotName(name: string): boolean {
  return backupTimeMs(name) !== undefined;
}

export function byName(a: StoredBackup, b: StoredBackup): number {
  return a.name < b.name ? -1 : 1;
}
