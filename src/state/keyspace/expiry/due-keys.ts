// Finds keys that have expired and are not removed yet: mostly there are none. Commands that list
// or count keys look these up, so that they need not read each key.

import type { CollectionStore } from "../collections/collection.ts";
import { checkDeadline } from "./expiry-horizon.ts";
import { deadlineRange, hashOfHead, parseDeadline } from "../records.ts";

const dueKeysMax = 1000;

/** In a read also those whose time may be up. */
function dueKeys({ reader, horizon }: CollectionStore, expiredMs: number) {
  const endMs = Math.max(0, expiredMs + 1, horizon?.() ?? 0);
  return reader.keys(...deadlineRange(endMs), dueKeysMax, false).map(parseDeadline);
}

/** Undefined when there are many. */
export function dueHashes(store: CollectionStore, expiredMs: number): Set<number> | undefined {
  const due = dueKeys(store, expiredMs);
  return due.length === dueKeysMax ? undefined : new Set(due.map(({ head }) => hashOfHead(head)));
}

/** Of very many it counts the first ones. Throws ClockBehind. */
export function expiredCount(
  store: CollectionStore,
  expiredMs: number,
  isOwn: (head: Uint8Array) => boolean,
): number {
  const due = dueKeys(store, expiredMs);
  store.work.read(due.length, 0);
  const own = due.filter(({ head }) => isOwn(head));
  const latestMs = own.at(-1)?.deadlineMs ?? 0;
  checkDeadline(latestMs > expiredMs ? latestMs : 0, store.horizon);
  return own.length;
}
