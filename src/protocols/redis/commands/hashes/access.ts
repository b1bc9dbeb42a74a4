// How commands get at a hash, and tell what they have removed.

import type { HashFields } from "../../../../state/keyspace/index.ts";
import { interleave, type Reply } from "../../resp/reply.ts";
import type { CommandContext } from "../command.ts";

/** For reading. */
export function hashOf({ database }: CommandContext, key: Uint8Array | undefined): HashFields {
  return database.hash(key as Uint8Array);
}

/** For writing: fields that have expired are removed first, and the key with the last one. */
export function changedHash(context: CommandContext, key: Uint8Array): HashFields {
  const hash = hashOf(context, key);
  if (hash.removeExpired() === 0) {
    return hash;
  }
  notifyRemoval(context, "hexpired", key);
  return hashOf(context, key);
}

/** Tells that fields are gone, and the key with the last one. */
export function notifyRemoval(
  { database, notify }: CommandContext,
  event: string,
  key: Uint8Array,
): void {
  notify("h", event, key);
  if (!database.has(key)) {
    notify("g", "del", key);
  }
}

export function fieldsWithValues(
  fields: readonly Record<"field" | "value", Uint8Array>[],
): Reply[] {
  return interleave(
    fields,
    ({ field }) => field,
    ({ value }) => value,
  );
}
