// Converts streams to and from the RDB format, for DUMP and RESTORE.

import { emptyBytes, totalLength } from "../../../../base/index.ts";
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
import {
  type RdbGroup,
  RdbGroupWriter,
  type RdbPending,
  type RdbStream,
  RdbStreamWriter,
  withReleased,
} from "../../rdb/stream.ts";
import { dumpInSteps, versions } from "../../rdb/value.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext } from "../command.ts";
import { type Stream, streamOf } from "./access.ts";
import { allPending, GroupPages } from "./group-pages.ts";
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

/** Read-only DUMP in chunks. Undefined for a stream that is small enough to dump at once. */
export function dumpLongStream(
  { deferring, database, keySpace }: CommandContext,
  key: Uint8Array,
): Reply | undefined {
  if (deferring === undefined) {
    return undefined;
  }
  const stream = streamOf(database, key);
  const { state, length } = stream.entries;
  const groups = stream.groups.all();
  const elementCount = groups.reduce(
    (sum, group) => sum + group.pendingCount() + group.consumerCount,
    length,
  );
  if (elementCount <= deferring.elementsAtOnceMax) {
    return undefined;
  }
  const writer = new RdbStreamWriter();
  const visit = stream.entries.visitOf(0n, streamIdMax, Number.MAX_SAFE_INTEGER, false, writer.add);
  if (visit === undefined && length > 0) {
    return undefined;
  }
  const unnamed = groups.map((group) => group.consumer(emptyBytes)?.number ?? noConsumer);
  return deferring.defer({
    elementCount,
    *chunks(snapshot) {
      const written: Uint8Array[][] = [];
      for (const [at, { name, position }] of groups.entries()) {
        let lacksOwner = false;
        const group = new RdbGroupWriter();
        const pages = new GroupPages(deferring, snapshot, key, name);
        yield* pages.byId(allPending, (entry) => {
          group.addPending(pendingValue(keySpace, entry));
          const owner = entry.consumer === noConsumer ? (unnamed[at] as number) : entry.consumer;
          group.addOwned(owner, entry.id);
          lacksOwner ||= owner === noConsumer;
        });
        yield* pages.consumers(
          (_, consumer) => consumerValue(keySpace, consumer),
          group.addConsumer,
        );
        if (lacksOwner) {
          group.addConsumer({ name: emptyBytes, number: noConsumer, seenMs: 0, activeMs: 0 });
        }
        written.push(group.end({ name, ...position }, state.added));
      }
      if (visit !== undefined) {
        yield* visit.inSteps(snapshot.pinned);
      }
      const parts = writer.end(state, written);
      snapshot.work.keep(0, totalLength(parts));
      return yield* dumpInSteps(parts, versions.withStreamCounters);
    },
  });
}

/**
 * The stream does not exist, unless `value` is a part of it. No delivery counts as later than
 * `deliveredMsMax`: the dump may come from a server whose clock is ahead, and an entry with a
 * negative idle time would not be found.
 */
export function storeStream(
  clock: ClockOffset,
  { entries, groups }: Stream,
  value: RdbStream,
  deliveredMsMax: number,
  isPart: boolean,
): void {
  for (const entry of value.entries) {
    entries.add(entry);
  }
  const { lastId, maxDeletedId, added } = value.state;
  entries.update({ lastId, maxDeletedId, added });
  const counter = new ReadCounter(entries);
  for (const { name, lastId: groupLastId, read, pending, consumers } of value.groups) {
    if (!isPart || groups.get(name) === undefined) {
      groups.create(name, {
        lastId: groupLastId,
        read: value.hasCounters ? read : counter.countUpTo(groupLastId),
      });
    }
    const group = groups.get(name) as StreamGroup;
    const entryOf = new Map(pending.map((entry) => [formatStreamId(entry.id), entry]));
    for (const { name: consumerName, seenMs, activeMs, pending: ids } of consumers) {
      const consumer =
        (isPart ? group.consumer(consumerName) : undefined) ??
        group.addConsumer(consumerName, fromUnixMs(clock, seenMs));
      group.updateConsumer({ ...consumer, activeMs: fromUnixMs(clock, activeMs) });
      for (const id of ids) {
        const entry = entryOf.get(formatStreamId(id)) as RdbPending;
        const deliveredMs = Math.min(fromUnixMs(clock, entry.deliveredMs), deliveredMsMax);
        group.setPending({ ...entry, consumer: consumer.number, deliveredMs }, undefined);
      }
    }
  }
}
