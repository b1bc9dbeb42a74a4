// Opens a hash for reading or writing, and emits the events for removed fields.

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

/** Emits the event for removed fields, and "del" if they were the last. */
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
