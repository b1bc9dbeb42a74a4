// Turns the results of applied entries into the changes that pub/sub, tracking, WATCH and blocked
// clients subscribe to.

import { emptyBytes } from "../../../base/index.ts";
import type { DataChanges, DataResult } from "../../../node/handle.ts";
import {
  anyHash,
  databasesMax,
  discardOf,
  type EvictedKey,
  type ExpiredKey,
  hashOf,
} from "../../../state/keyspace/index.ts";
import type { KeyEvent } from "../commands/execution/execution.ts";
import { RedisOutcome } from "../commands/execution/transaction.ts";
import type { ChangeFeed, Changes } from "./contract.ts";

function eventsOfExpired({ databaseIndex, key, part }: ExpiredKey): KeyEvent[] {
  if (databaseIndex >= databasesMax) {
    // Not a key of Redis clients.
    return [];
  }
  if (part === "key") {
    return [{ eventClass: "x", event: "expired", key, databaseIndex }];
  }
  const events: KeyEvent[] = [{ eventClass: "h", event: "hexpired", key, databaseIndex }];
  return part === "fields"
    ? events
    : [...events, { eventClass: "g", event: "del", key, databaseIndex }];
}

function eventsOfEvicted(evicted: readonly EvictedKey[]): KeyEvent[] {
  return evicted
    .filter(({ databaseIndex }) => databaseIndex < databasesMax)
    .map((key) => ({ eventClass: "e", event: "evicted", ...key }));
}

/** Any key may have appeared or changed. */
const restored = { eventClass: "-", event: "restore", key: emptyBytes, databaseIndex: 0 } as const;

/** A gap in the feed: any key may have changed, and messages may have been published. */
export function unknownChanges(): Changes {
  const discarded = Array.from({ length: databasesMax }, (_, index) => discardOf(index, anyHash));
  return { events: [restored], messages: [], discarded, isGap: true };
}

/** Undefined if the result concerns no Redis client. */
function changesIn(result: DataResult): Changes | undefined {
  if (result.kind === "dataReplaced") {
    return unknownChanges();
  }
  if (result.kind === "trash") {
    return result.hasRestoredKeys ? { events: [restored], messages: [] } : undefined;
  }
  if (result.kind === "dataMaintenance") {
    const events = [...result.expired.flatMap(eventsOfExpired), ...eventsOfEvicted(result.evicted)];
    const discarded = events.map(({ databaseIndex, key }) => discardOf(databaseIndex, hashOf(key)));
    return events.length === 0 ? undefined : { events, messages: [], discarded };
  }
  return result.kind === "operation" && result.value instanceof RedisOutcome
    ? result.value
    : undefined;
}

export function changeFeedOf(results: DataChanges): ChangeFeed {
  return {
    subscribe: (listener) =>
      results.subscribe((result, isLate) => {
        const changes = changesIn(result);
        if (changes !== undefined) {
          listener(changes, isLate);
        }
      }),
  };
}
