// XINFO: describes a stream, its groups and their consumers.

import { emptyBytes } from "../../../../base/index.ts";
import {
  type ClockOffset,
  deliveredMsOf,
  deliveriesOf,
  noConsumer,
  type PendingEntry,
  type StreamGroup,
  streamIdMax,
  toUnixMs,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, mapReplyOf, type Reply } from "../../resp/reply.ts";
import { type Args, noSuchKey, optionOf, parseCount } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineContainer, type Reading } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { replyOf } from "../long-reads.ts";
import { subcommandSyntaxError } from "../spec.ts";
import { entryReply, groupIn, idReply, listEntries, type Stream, streamOf } from "./access.ts";
import { producerFacts } from "./idempotency.ts";
import { type LagOf, lagsIn } from "./lag.ts";

/** Entries that FULL shows unless told. */
const shownDefault = 10;
/** Redis keeps about so many entries together. */
const nodeEntries = 100;

function consumersOf({ nowMs }: CommandContext, group: StreamGroup): Reply {
  return group.consumers().map(({ name, number, seenMs, activeMs }) =>
    mapReplyOf({
      name,
      pending: group.pendingCount(number),
      idle: Math.max(0, nowMs - seenMs),
      inactive: activeMs === 0 ? -1 : Math.max(0, nowMs - activeMs),
    }),
  );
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

function fullGroup(clock: ClockOffset, group: StreamGroup, lagOf: LagOf, limit: number): Reply {
  const consumers = group.consumers();
  const names = new Map(consumers.map(({ name, number }) => [number, name]));
  names.set(noConsumer, emptyBytes);
  return mapReplyOf({
    ...progressOf(group, lagOf),
    "pel-count": group.pendingCount(),
    pending: listPending(clock, group, limit, undefined, names),
    consumers: consumers.map(({ name, number, seenMs, activeMs }) =>
      mapReplyOf({
        name,
        "seen-time": toUnixMs(clock, seenMs),
        "active-time": activeMs === 0 ? -1 : toUnixMs(clock, activeMs),
        "pel-count": group.pendingCount(number),
        pending: listPending(clock, group, limit, number),
      }),
    ),
  });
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

function* streamFacts(context: CommandContext, stream: Stream, args: Args): Reading {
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
  const full = groups.all().map((group) => fullGroup(context.keySpace, group, lagOf, shown));
  const { reply } = yield* listEntries(context, entries, 0n, streamIdMax, shown, false);
  return mapReplyOf({ ...common, entries: reply, groups: full });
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
        return consumersOf(context, groupIn(stream, key, name));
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
      execute: onStream((context, stream, args) =>
        replyOf(context, streamFacts(context, stream, args)),
      ),
    },
  ],
);
