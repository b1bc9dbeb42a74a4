// Converts streams to and from the RDB format, for DUMP and RESTORE.

import {
  type ClockOffset,
  type Consumer,
  deliveredMsOf,
  formatStreamId,
  fromUnixMs,
  noConsumer,
  type PendingEntry,
  type StreamGroup,
  type StreamId,
  streamIdMax,
  toUnixMs,
} from "../../../../state/keyspace/index.ts";
import { type RdbGroup, type RdbPending, type RdbStream, withReleased } from "../../rdb/stream.ts";
import type { Stream } from "./access.ts";
import { ReadCounter } from "./lag.ts";

export function pendingValue(clock: ClockOffset, entry: PendingEntry): PendingEntry {
  return { ...entry, deliveredMs: toUnixMs(clock, deliveredMsOf(entry)) };
}

export function consumerValue(clock: ClockOffset, consumer: Consumer): Consumer {
  const { seenMs, activeMs } = consumer;
  return { ...consumer, seenMs: toUnixMs(clock, seenMs), activeMs: toUnixMs(clock, activeMs) };
}

function groupValue(clock: ClockOffset, group: StreamGroup): RdbGroup {
  const pending = Array.from(group.walkPending(0n), (entry) => pendingValue(clock, entry));
  const idsOf = new Map<number, StreamId[]>();
  for (const { id, consumer } of pending) {
    idsOf.getOrInsert(consumer, []).push(id);
  }
  const consumers = group.consumers().map((consumer) => ({
    ...consumerValue(clock, consumer),
    pending: idsOf.get(consumer.number) ?? [],
  }));
  const released = idsOf.get(noConsumer);
  return {
    ...group.position,
    name: group.name,
    pending,
    consumers: released === undefined ? consumers : withReleased(consumers, released),
  };
}

export function streamValue(clock: ClockOffset, { entries, groups }: Stream): RdbStream {
  return {
    type: "stream",
    entries: entries.list(0n, streamIdMax, Number.MAX_SAFE_INTEGER),
    state: entries.state,
    groups: groups.all().map((group) => groupValue(clock, group)),
    hasCounters: true,
  };
}

/**
 * The stream does not exist. No delivery counts as later than
 * `deliveredMsMax`: the dump may come from a server whose clock is ahead, and an entry with a
 * negative idle time would not be found.
 */
export function storeStream(
  clock: ClockOffset,
  { entries, groups }: Stream,
  value: RdbStream,
  deliveredMsMax: number,
): void {
  for (const entry of value.entries) {
    entries.add(entry);
  }
  const { lastId, maxDeletedId, added } = value.state;
  entries.update({ lastId, maxDeletedId, added });
  const counter = new ReadCounter(entries);
  for (const { name, lastId: groupLastId, read, pending, consumers } of value.groups) {
    groups.create(name, {
      lastId: groupLastId,
      read: value.hasCounters ? read : counter.countUpTo(groupLastId),
    });
    const group = groups.get(name) as StreamGroup;
    const entryOf = new Map(pending.map((entry) => [formatStreamId(entry.id), entry]));
    for (const { name: consumerName, seenMs, activeMs, pending: ids } of consumers) {
      const consumer = group.addConsumer(consumerName, fromUnixMs(clock, seenMs));
      group.updateConsumer({ ...consumer, activeMs: fromUnixMs(clock, activeMs) });
      for (const id of ids) {
        const entry = entryOf.get(formatStreamId(id)) as RdbPending;
        const deliveredMs = Math.min(fromUnixMs(clock, entry.deliveredMs), deliveredMsMax);
        group.setPending({ ...entry, consumer: consumer.number, deliveredMs }, undefined);
      }
    }
  }
}
