// How many files the process may open (RLIMIT_NOFILE), and whether a connection may take one more.
//
// A member that cannot open a file of its log or store stops. Connections take file descriptors
// too, so they are refused while only enough for these files are left. Descriptors for other
// purposes are counted without being known here: the system gives each new file the lowest free
// number, so this number shows how many are in use.

import { execFileSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { devNull } from "node:os";

/**
 * What a member may open at a time, rounded up: the tables of LevelDB (74) and 96 files of the
 * value log, both twice while it receives the state of another member, its log, and files that are
 * read in passing.
 */
const ownFilesMax = 364;
/** Connections from and to other members, beyond which clients leave descriptors free. */
const peerSocketsMax = 64;

/** Descriptors that a new connection must leave free. */
export const filesLeftFree = {
  byClients: ownFilesMax + peerSocketsMax,
  byPeers: ownFilesMax,
} as const;

let limit: number | undefined;

/** The process's limit of open files; Infinity where the system has none. */
export function openFilesMax(): number {
  limit ??= limitOfProc() ?? limitOfShell();
  return limit;
}

/** How many descriptors connections may reach up to; a very low limit is shared in halves. */
export function connectionFilesMax(leftFree: number): number {
  const filesMax = openFilesMax();
  return filesMax === Number.POSITIVE_INFINITY
    ? filesMax
    : filesMax - Math.min(leftFree, Math.ceil(filesMax / 2));
}

/** Whether a connection that was just accepted leaves that many descriptors free. */
export function leavesFilesFree(leftFree: number): boolean {
  const most = connectionFilesMax(leftFree);
  if (most === Number.POSITIVE_INFINITY) {
    return true;
  }
  try {
    const lowestFree = openSync(devNull, "r");
    closeSync(lowestFree);
    return lowestFree <= most;
  } catch {
    // Not even one is left.
    return false;
  }
}

/** From Linux, at no cost. */
export function limitOfProc(): number | undefined {
  try {
    const limits = readFileSync("/proc/self/limits", "utf8");
    const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
    return soft === undefined ? undefined : Number(soft);
  } catch {
    return undefined;
  }
}

/** From any POSIX shell, which has the limits of the process that starts it. */
export function limitOfShell(): number {
  try {
    const soft = Number(execFileSync("/bin/sh", ["-c", "ulimit -n"], { encoding: "utf8" }));
    return soft > 0 ? soft : Number.POSITIVE_INFINITY;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
