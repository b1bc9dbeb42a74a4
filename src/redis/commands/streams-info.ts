// XINFO: what a stream, its groups and their consumers are.

import { fromUtf8, utf8 } from "../../base/index.ts";
import {
  type Consumer,
  type PendingEntry,
  type StreamGroup,
  streamIdMax,
} from "../../types/index.ts";
import { BulkStrings } from "../bulk-strings.ts";
import { ErrorReply, MapReply, type Reply } from "../reply.ts";
import { noSuchKey, optionOf, parseCount } from "./arguments.ts";
import type { Command, CommandContext } from "./command.ts";
import { filledBy } from "./long-reads.ts";
import { entryReply, idReply, listEntries, type Stream, streamOf } from "./streams-access.ts";
import { allPending, PendingPages } from "./streams-pending-pages.ts";
import { ReadCounter } from "./streams-reads.ts";
import { parseSubcommand, subcommandSyntaxError } from "./subcommands.ts";

type Args = readonly Uint8Array[];

const help = [
  "XINFO <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
  "CONSUMERS <key> <group>",
  "    Show the consumers of a group.",
  "GROUPS <key>",
  "    Show the consumer groups of a stream.",
  "STREAM <key> [FULL [COUNT <count>]]",
  "    Show what a stream is.",
  "HELP",
  "    Print this help.",
];

const arities = { CONSUMERS: 4, GROUPS: 3, HELP: 2, STREAM: -3 };

/** Entries that FULL shows unless told. */
const shownDefault = 10;
/** Redis keeps about so many entries together. */
const nodeEntries = 100;

function named(facts: Readonly<Record<string, Reply>>): MapReply {
  return new MapReply(Object.entries(facts).flatMap(([name, value]) => [utf8(name), value]));
}

function consumersOf(group: StreamGroup, nowMs: number): Reply {
  return group.consumers().map(({ name, number, seenMs, activeMs }) =>
    named({
      name,
      pending: group.pendingCount(number),
      idle: Math.max(0, nowMs - seenMs),
      inactive: activeMs === 0 ? -1 : Math.max(0, nowMs - activeMs),
    }),
  );
}

/** As all replies on groups begin. */
function progressOf({ name, position }: StreamGroup, counter: ReadCounter) {
  return {
    name,
    "last-delivered-id": idReply(position.lastId),
    "entries-read": position.read ?? null,
    lag: counter.lag(position) ?? null,
  };
}

function groupsOf({ entries, groups }: Stream): Reply {
  const counter = new ReadCounter(entries);
  return groups.all().map((group) => {
    const { name, ...progress } = progressOf(group, counter);
    const [consumers, pending] = [group.consumerCount, group.pendingCount()];
    return named({ name, consumers, pending, ...progress });
  });
}

function pendingRow({ id, deliveredMs, deliveries }: PendingEntry, owner?: Uint8Array): Reply {
  return [idReply(id), ...(owner === undefined ? [] : [owner]), deliveredMs, deliveries];
}

/** The first pending entries of the group, or of the consumer with this number. */
type ListPending = (group: StreamGroup, consumers: readonly Consumer[], number?: number) => Reply;

function listAtOnce(limit: number): ListPending {
  return (group, consumers, number) => {
    const names = new Map(
      number === undefined ? consumers.map((one) => [one.number, one.name]) : [],
    );
    const rows: Reply[] = [];
    for (const entry of group.walkPending(0n, number)) {
      if (rows.push(pendingRow(entry, names.get(entry.consumer))) === limit) {
        break;
      }
    }
    return rows;
  };
}

/** A list of pending entries that is yet to be filled. */
interface LaterList {
  readonly groupName: Uint8Array;
  readonly consumer: number | undefined;
  readonly rows: BulkStrings;
}

function fullGroup(group: StreamGroup, counter: ReadCounter, list: ListPending): Reply {
  const consumers = group.consumers();
  const pendingOf = (number?: number): Reply => list(group, consumers, number);
  return named({
    ...progressOf(group, counter),
    "pel-count": group.pendingCount(),
    pending: pendingOf(),
    consumers: consumers.map(({ name, number, seenMs, activeMs }) =>
      named({
        name,
        "seen-time": seenMs,
        "active-time": activeMs === 0 ? -1 : activeMs,
        "pel-count": group.pendingCount(number),
        pending: pendingOf(number),
      }),
    ),
  });
}

/** How many entries FULL shows; undefined without it. */
function parseFull(args: Args): number | undefined {
  const [subcommand, , full, option, value] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  if (full === undefined) {
    return undefined;
  }
  const isKnown =
    optionOf(full) === "FULL" &&
    (args.length === 3 || (args.length === 5 && optionOf(option) === "COUNT"));
  if (!isKnown) {
    throw subcommandSyntaxError("XINFO", subcommand);
  }
  const count = value === undefined ? shownDefault : parseCount(value);
  return count < 0 ? shownDefault : count === 0 ? Number.MAX_SAFE_INTEGER : count;
}

function streamFacts(context: CommandContext, { entries, groups }: Stream, args: Args): Reply {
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
  };
  if (shown === undefined) {
    const [first, last] = [false, true].map((isLast) =>
      entries.list(0n, streamIdMax, 1, isLast).map(entryReply),
    );
    return named({
      ...common,
      groups: groups.size,
      "first-entry": first?.[0] ?? null,
      "last-entry": last?.[0] ?? null,
    });
  }
  const counter = new ReadCounter(entries);
  const { reply, visits } = listEntries(context, entries, 0n, streamIdMax, shown, false);
  const all = groups.all();
  const withPending = (list: ListPending): Reply =>
    named({ ...common, entries: reply, groups: all.map((one) => fullGroup(one, counter, list)) });
  const { deferring } = context;
  const pendingCount = deferring === undefined ? 0 : shownPendingCount(all, shown);
  if (deferring === undefined || pendingCount <= deferring.elementsAtOnceMax) {
    return filledBy(context, visits, withPending(listAtOnce(shown)));
  }
  const lists: LaterList[] = [];
  const facts = withPending((group, _, consumer) => {
    const rows = new BulkStrings("array");
    lists.push({ groupName: group.name, consumer, rows });
    return rows;
  });
  return deferring.defer({
    elementCount: visits.reduce((sum, visit) => sum + visit.elementCount, pendingCount),
    *steps(moment) {
      for (const visit of visits) {
        yield* visit.inSteps(moment.pinned);
      }
      for (const { groupName, consumer, rows } of lists) {
        const pages = new PendingPages(deferring, moment, args[1] as Uint8Array, groupName);
        yield* pages.byId({ ...allPending, consumer }, (entry, owner) => {
          rows.addReply(pendingRow(entry, consumer === undefined ? owner : undefined));
          return rows.count === shown;
        });
      }
      return facts;
    },
  });
}

/** At most so many stand in the lists of the consumers, and as many in those of their groups. */
function shownPendingCount(groups: readonly StreamGroup[], limit: number): number {
  return groups.reduce(
    (sum, group) => sum + Math.min(group.pendingCount(), limit * group.consumerCount),
    0,
  );
}

function xinfo(context: CommandContext, args: Args): Reply {
  const { database, nowMs } = context;
  const subcommand = parseSubcommand("XINFO", args, arities);
  if (subcommand === "HELP") {
    return help;
  }
  const [, key, name] = args as [Uint8Array, Uint8Array, Uint8Array];
  const stream = streamOf(database, key);
  if (!stream.entries.exists) {
    throw new ErrorReply(noSuchKey);
  }
  if (subcommand === "STREAM") {
    return streamFacts(context, stream, args);
  }
  if (subcommand === "GROUPS") {
    return groupsOf(stream);
  }
  const group = stream.groups.get(name);
  if (group === undefined) {
    throw new ErrorReply(
      `NOGROUP No such consumer group '${fromUtf8(name)}' for key name '${fromUtf8(key)}'`,
    );
  }
  return consumersOf(group, nowMs);
}

export const infoCommand: Command = {
  name: "xinfo",
  arity: -2,
  group: "stream",
  flags: ["readonly"],
  keys: [2, 2, 1],
  subcommands: arities,
  execute: xinfo,
};
