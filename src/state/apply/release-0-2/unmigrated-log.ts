// Detects Redis and Memcached writes that release 0.2 logged below its own feature level.
//
// A restored cluster of that release began at level 1, or 17 with ACL users and no keys, and any
// cluster could pass through level 1, 5 or 17. It stayed there until one member had heard all
// others. This version lacks the behaviour of those levels, so it stops before it would come to
// another result.

import { commands } from "../commands.ts";
import { isOperation } from "../command-table.ts";
import { commandFieldOf, decodeRawCommand, FeatureLevelRecord } from "../../../wire/index.ts";
import { type Entry, type LogIndex, release02Level, StorageError } from "../../../base/index.ts";

export class UnmigratedLogError extends StorageError {
  override name = "UnmigratedLogError";

  constructor(index: LogIndex, level: number) {
    super(
      `log entry ${index} is a Redis or Memcached write that Quorate 0.2.0 took at feature level ` +
        `${level}, and only that version can apply it. Start 0.2.0 once with all members, write ` +
        "any Redis or Memcached key, wait until quorate_feature_level is 31 on each, stop them in " +
        "order (SIGTERM), and then upgrade. If the others are upgraded already, remove this member " +
        "and add it again",
    );
  }
}

/** Throws UnmigratedLogError. `level` is the one in force before the entry. */
export function checkReplayable(
  { index, data }: Pick<Entry, "index" | "data">,
  level: number,
): void {
  if (level < release02Level && isOperation(data)) {
    throw new UnmigratedLogError(index, level);
  }
}

/** Checks entries that are not applied yet. `level` is the one in force before the first. */
export function checkLogTail(entries: readonly Entry[], level: number): void {
  for (const entry of entries.filter(({ kind }) => kind === "command")) {
    checkReplayable(entry, level);
    if (commandFieldOf(entry.data) === commands.featureLevel.field) {
      level = Math.max(level, FeatureLevelRecord.decode(decodeRawCommand(entry.data).body).level);
    }
  }
}
