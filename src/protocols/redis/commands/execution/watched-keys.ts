// Records the revision of a key for WATCH, and checks at EXEC that it has not changed.

import { type Database, hashOf, type KeySpace } from "../../../../state/keyspace/index.ts";
import type { RedisWatchedKey } from "../../../../wire/index.ts";

/** A key as a client has seen it. Its revision is 0 when there was none. */
export type WatchedKey = Omit<RedisWatchedKey, "missingUntil">;

/** Keys of one name in two databases may have the same revision. */
function spaceMarkOf(database: Database, key: Uint8Array): number {
  return database.spaceOf(hashOf(key)) + 1;
}

export function lookAt(keySpace: KeySpace, databaseIndex: number, key: Uint8Array): WatchedKey {
  const database = keySpace.database(databaseIndex);
  return {
    databaseIndex,
    key,
    revision: database.revisionOf(key),
    spaceMark: spaceMarkOf(database, key),
  };
}

/** False as well where the store cannot tell any more whether a missing key was there meanwhile. */
export function areUnchanged(keySpace: KeySpace, watched: readonly RedisWatchedKey[]): boolean {
  return watched.every(({ databaseIndex, key, revision, missingUntil, spaceMark }) => {
    const database = keySpace.database(databaseIndex);
    if (revision === 0) {
      return database.isStillMissing(key, missingUntil);
    }
    return database.revisionOf(key) === revision && spaceMarkOf(database, key) === spaceMark;
  });
}
