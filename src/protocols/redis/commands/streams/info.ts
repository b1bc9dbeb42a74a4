// XINFO: describes a stream, its groups and their consumers.

import { emptyBytes } from "../../../../base/index.ts";
import {
  type ClockOffset,
  type Consumer,
  deliveredMsOf,
  deliveriesOf,
  noConsumer,
  type PendingEntry,
  type StreamGroup,
  streamIdMax,
  toUnixMs,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import { appendReply } from "../../resp/append-reply.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import { ErrorReply, type MapReply, mapReplyOf, type Reply } from "../../resp/reply.ts";
import { type Args, noSuchKey, optionOf, parseCount } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineContainer } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { filledBy } from "../long-reads.ts";
import { subcommandSyntaxError } from "../spec.ts";
import { entryReply, groupIn, idReply, listEntries, type Stream, streamOf } from "./access.ts";
import { allPending, GroupPages, type TakePending } from "./group-pages.ts";
import { producerFacts } from "./idempotency.ts";
import { type LagOf, lagsIn } from "./lag.ts";

/** Entries that FULL shows unless told. */
const shownDefault = 10;
/** Redis keeps about so many entries together. */
const nodeEntries = 100;
const shortListMax = 32;

function consumersOf(context: CommandContext, key: Uint8Array, group: StreamGroup): Reply {
  const { deferring, nowMs } = context;
  const describe = (owner: StreamGroup, { name, number, seenMs, activeMs }: Consumer): Reply =>
    mapReplyOf({
      name,
      pending: owner.pendingCount(number),
      idle: Math.max(0, nowMs - seenMs),
      inactive: activeMs === 0 ? -1 : Math.max(0, nowMs - activeMs),
    });
  if (deferring === undefined || group.consumerCount <= deferring.elementsAtOnceMax) {
    return group.consumers().map((consumer) => describe(group, consumer));
  }
  return deferring.defer({
    elementCount: group.consumerCount,
    *chunks(snapshot) {
      const reply = new BulkStrings("array");
      const pages = new GroupPages(deferring, snapshot, key, group.name);
      yield* pages.consumers(describe, (facts) => appendReply(reply, facts));
      return reply;
    },
  });
}

/** As all replies on groups begin. */
function progressOf({ name, position }: StreamGroup, lagOf: LagOf) {
  return {
    name,
    "last-delivered-id": idReply(position.lastId),
    "entries-read": position.read ?? null,
    lag: lagOf(position) ?? null,
  };
}

function groupsOf({ entries, groups }: Stream): Reply {
  const lagOf = lagsIn(entries);
  return groups.all().map((group) => {
    const { name, ...progress } = progressOf(group, lagOf);
    const [consumers, pending] = [group.consumerCount, group.pendingCount()];
    return mapReplyOf({ name, consumers, pending, ...progress });
  });
}

function pendingRow(clock: ClockOffset, entry: PendingEntry, owner?: Uint8Array): Reply {
  return [
    idReply(entry.id),
    ...(owner === undefined ? [] : [owner]),
    toUnixMs(clock, deliveredMsOf(entry)),
    deliveriesOf(entry),
  ];
}

/** The first pending entries of the group with the `names` of their owners, or of one consumer. */
function listPending(
  clock: ClockOffset,
  group: StreamGroup,
  limit: number,
  consumer: number | undefined,
  names?: ReadonlyMap<number, Uint8Array>,
): Reply {
  const rows: Reply[] = [];
  for (const entry of group.walkPending(0n, consumer)) {
    const owner = names?.get(entry.consumer);
    if (rows.push(pendingRow(clock, entry, owner && group.repeated(owner))) === limit) {
      break;
    }
  }
  return rows;
}

/** Adds the rows of `listPending` to `rows`. */
function addInChunks(
  clock: ClockOffset,
  rows: BulkStrings,
  pages: GroupPages,
  limit: number,
  consumer?: number,
): ReadSteps<void> {
  let count = 0;
  const take: TakePending = (entry, owner) => {
    appendReply(rows, pendingRow(clock, entry, consumer === undefined ? owner : undefined));
    return ++count === limit;
  };
  return pages.byId({ ...allPending, consumer }, take, limit);
}

function fullConsumer(
  clock: ClockOffset,
  { name, seenMs, activeMs }: Consumer,
  count: number,
  pending: Reply,
): MapReply {
  return mapReplyOf({
    name,
    "seen-time": toUnixMs(clock, seenMs),
    "active-time": activeMs === 0 ? -1 : toUnixMs(clock, activeMs),
    "pel-count": count,
    pending,
  });
}

function groupFacts(group: StreamGroup, lagOf: LagOf) {
  return { ...progressOf(group, lagOf), "pel-count": group.pendingCount() };
}

function fullGroup(clock: ClockOffset, group: StreamGroup, lagOf: LagOf, limit: number): Reply {
  const consumers = group.consumers();
  const names = new Map(consumers.map(({ name, number }) => [number, name]));
  names.set(noConsumer, emptyBytes);
  return mapReplyOf({
    ...groupFacts(group, lagOf),
    pending: listPending(clock, group, limit, undefined, names),
    consumers: consumers.map((each) =>
      fullConsumer(
        clock,
        each,
        group.pendingCount(each.number),
        listPending(clock, group, limit, each.number),
      ),
    ),
  });
}

/** The short lists of many consumers share a chunk. */
function* consumersInChunks(
  clock: ClockOffset,
  pages: GroupPages,
  limit: number,
): ReadSteps<Reply> {
  const reply = new BulkStrings("array");
  yield* pages.consumers(
    (group, consumer) => {
      const count = group.pendingCount(consumer.number);
      const isShort = Math.min(count, limit) <= shortListMax;
      return {
        consumer,
        count,
        rows: isShort ? listPending(clock, group, limit, consumer.number) : null,
      };
    },
    ({ consumer, count, rows }) => {
      const facts = fullConsumer(clock, consumer, count, rows);
      if (rows !== null) {
        return appendReply(reply, facts);
      }
      // The list stands last.
      reply.beginMap(facts.items.length);
      facts.items.slice(0, -1).forEach((item) => appendReply(reply, item));
      reply.beginArray(Math.min(count, limit));
      return addInChunks(clock, reply, pages, limit, consumer.number);
    },
  );
  return reply;
}

/** How many entries FULL shows; undefined without it. */
function parseFull(args: Args): number | undefined {
  const [, , full, option, value] = args;
  if (full === undefined) {
    return undefined;
  }
  const isKnown =
    optionOf(full) === "FULL" &&
    (args.length === 3 || (args.length === 5 && optionOf(option) === "COUNT"));
  if (!isKnown) {
    throw subcommandSyntaxError("XINFO", args);
  }
  const count = value === undefined ? shownDefault : parseCount(value);
  return count < 0 ? shownDefault : count === 0 ? Number.MAX_SAFE_INTEGER : count;
}

function streamFacts(context: CommandContext, stream: Stream, args: Args): Reply {
  const { entries, groups } = stream;
  const shown = parseFull(args);
  const { lastId, maxDeletedId, added } = entries.state;
  const { length } = entries;
  const nodes = Math.ceil(length / nodeEntries);
  const common = {
    length,
    "radix-tree-keys": nodes,
    "radix-tree-nodes": nodes + 1,
    "last-generated-id": idReply(lastId),
    "max-deleted-entry-id": idReply(maxDeletedId),
    "entries-added": added,
    "recorded-first-entry-id": idReply(entries.firstId),
    ...producerFacts(context, stream),
  };
  if (shown === undefined) {
    const [first, last] = [false, true].map((isLast) =>
      entries.list(0n, streamIdMax, 1, isLast).map(entryReply),
    );
    return mapReplyOf({
      ...common,
      groups: groups.size,
      "first-entry": first?.[0] ?? null,
      "last-entry": last?.[0] ?? null,
    });
  }
  const lagOf = lagsIn(entries);
  const { reply, visits } = listEntries(context, entries, 0n, streamIdMax, shown, false);
  const all = groups.all();
  const { deferring, keySpace: clock } = context;
  const rowCount = deferring === undefined ? 0 : shownRowCount(all, shown);
  if (deferring === undefined || rowCount <= deferring.elementsAtOnceMax) {
    const full = all.map((group) => fullGroup(clock, group, lagOf, shown));
    return filledBy(context, visits, mapReplyOf({ ...common, entries: reply, groups: full }));
  }
  const facts = all.map((group) => groupFacts(group, lagOf));
  return deferring.defer({
    elementCount: visits.reduce((sum, visit) => sum + visit.elementCount, rowCount),
    *chunks(snapshot) {
      for (const visit of visits) {
        yield* visit.inSteps(snapshot.pinned);
      }
      const full: Reply[] = [];
      for (const group of facts) {
        const pages = new GroupPages(deferring, snapshot, args[1] as Uint8Array, group.name);
        const pending = new BulkStrings("array");
        yield* addInChunks(clock, pending, pages, shown);
        full.push(
          mapReplyOf({
            ...group,
            pending,
            consumers: yield* consumersInChunks(clock, pages, shown),
          }),
        );
      }
      return mapReplyOf({ ...common, entries: reply, groups: full });
    },
  });
}

/** The consumers, and the pending entries that stand in their lists at most. */
function shownRowCount(groups: readonly StreamGroup[], limit: number): number {
  return groups.reduce(
    (sum, group) =>
      sum +
      group.consumerCount +
      Math.min(group.pendingCount(), limit * Math.max(1, group.consumerCount)),
    0,
  );
}

function onStream(
  describe: (context: CommandContext, stream: Stream, args: Args) => Reply,
): Command["execute"] {
  return (context, args) => {
    const stream = streamOf(context.database, args[1] as Uint8Array);
    if (!stream.entries.exists) {
      throw new ErrorReply(noSuchKey);
    }
    return describe(context, stream, args);
  };
}

export const infoCommand: Command = defineContainer(
  "stream",
  { name: "xinfo", flags: ["readonly"], keys: [keyAt(2, "RO access")] },
  [
    {
      name: "consumers",
      arity: 4,
      tips: ["nondeterministic_output"],
      usage: "<key> <group>",
      doc: "Show the consumers of a group.",
      execute: onStream((context, stream, args) => {
        const [, key, name] = args as [Uint8Array, Uint8Array, Uint8Array];
        return consumersOf(context, key, groupIn(stream, key, name));
      }),
    },
    {
      name: "groups",
      arity: 3,
      usage: "<key>",
      doc: "Show the consumer groups of a stream.",
      execute: onStream((_, stream) => groupsOf(stream)),
    },
    {
      name: "stream",
      arity: -3,
      usage: "<key> [FULL [COUNT <count>]]",
      doc: "Show what a stream is.",
      execute: onStream(streamFacts),
    },
  ],
);
