// XREAD and XREADGROUP. They never block here: one that finds nothing answers as after its timeout,
// and `waits` tells the client's member how to execute it again.

import { fromUtf8, release03Level, utf8 } from "../../../../base/index.ts";
import {
  type Consumer,
  GroupCosts,
  type StreamEntries,
  type StreamEntry,
  type StreamGroup,
  type StreamId,
  streamIdMax,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, KeyedReply, MapReply, nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, noSuchKey, optionOf } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  countOption,
  defineCommands,
  type Reading,
  type Wait,
} from "../command.ts";
import { keysAfter } from "../key-specs.ts";
import { replyOf } from "../long-reads.ts";
import { Release02ReadCounter } from "../release-0-2/entries-read.ts";
import { entryReply, idReply, listEntries, parseStreamId, streamOf, withCount } from "./access.ts";
import { ReadBudget } from "./read-budget.ts";
import { limitOf, parseStreamRead, type StreamRead } from "./read-options.ts";
import { ReadCounter } from "./lag.ts";
import { claimIdle, type DeliveryRequest } from "./redelivery.ts";

const onlyNew =
  "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

function meaningless(sign: string): string {
  return (
    `ERR The ${sign} ID is meaningless in the context of XREADGROUP: you want to read the history ` +
    "of this consumer by specifying a proper ID, or use the > ID to get new messages. " +
    `The ${sign} ID would just return an empty result set.`
  );
}

/** The character of an id such as "$" or ">"; empty for a longer one. */
function signOf(id: Uint8Array): string {
  return id.length === 1 ? String.fromCharCode(id[0] as number) : "";
}

/** The id that a client of XREAD has already. Throws ErrorReply. */
function knownId(entries: StreamEntries, id: Uint8Array): StreamId {
  switch (signOf(id)) {
    case "$":
      return entries.state.lastId;
    case "+": {
      const last = entries.lastPresentId;
      return last === 0n ? entries.state.lastId : last - 1n;
    }
    case ">":
      throw new ErrorReply(onlyNew);
    default:
      return parseStreamId(id);
  }
}

function budgetOf(read: StreamRead): ReadBudget {
  return new ReadBudget(limitOf(read), read.totalCountMax, read.totalBytesMax);
}

function* xread(context: CommandContext, args: Args): Reading {
  const { database } = context;
  const read = parseStreamRead(args, false);
  const parts = read.keys.map((key, at) => {
    const { entries } = streamOf(database, key);
    return { key, entries, known: knownId(entries, read.ids[at] as Uint8Array) };
  });
  const items: Reply[] = [];
  const budget = budgetOf(read);
  for (const { key, entries, known } of parts) {
    if (budget.isSpent) {
      break;
    }
    const found = yield* listWithin(context, budget, entries, known, budget.beginStream(key));
    if (found.count > 0) {
      budget.endStream(found.count);
      items.push(key, found.reply);
    }
  }
  return keyedReply(items);
}

function* listWithin(
  context: CommandContext,
  budget: ReadBudget,
  entries: StreamEntries,
  known: StreamId,
  limit: number,
): ReturnType<typeof listEntries> {
  if (budget.isSized) {
    const reply = budget.take(entries, known, limit, entryReply).map(entryReply);
    return { reply, count: reply.length };
  }
  const found = yield* listEntries(context, entries, known + 1n, streamIdMax, limit, false);
  budget.count(found.count);
  return found;
}

function keyedReply(items: readonly Reply[]): Reply {
  return items.length === 0 ? nullArray : new KeyedReply(items);
}

interface GroupPart {
  readonly key: Uint8Array;
  readonly entries: StreamEntries;
  readonly group: StreamGroup;
  /** Undefined for new entries. */
  readonly historyFrom: StreamId | undefined;
  readonly Counter: typeof ReadCounter;
}

export function noGroupToRead(key: Uint8Array, groupName: Uint8Array): ErrorReply {
  return new ErrorReply(
    `NOGROUP No such key '${fromUtf8(key)}' or consumer group '${fromUtf8(groupName)}' ` +
      "in XREADGROUP with GROUP option",
  );
}

function groupPartOf(
  { database, featureLevel }: CommandContext,
  key: Uint8Array,
  groupName: Uint8Array,
  id: Uint8Array,
): GroupPart {
  const { entries, groups } = streamOf(database, key);
  const group = groups.get(groupName);
  if (group === undefined) {
    throw noGroupToRead(key, groupName);
  }
  const sign = signOf(id);
  if (sign === "$" || sign === "+") {
    throw new ErrorReply(meaningless(sign));
  }
  const historyFrom = sign === ">" ? undefined : parseStreamId(id) + 1n;
  const Counter = featureLevel < release03Level ? Release02ReadCounter : ReadCounter;
  return { key, entries, group, historyFrom, Counter };
}

function xreadgroup(context: CommandContext, args: Args): Reply {
  const { nowMs, notify } = context;
  const read = parseStreamRead(args, true);
  const { name, consumer } = read.group as NonNullable<StreamRead["group"]>;
  // A stream may be named twice: the second time finds what the first one has left.
  const groups = new Map<string, StreamGroup>();
  const parts = read.keys.map((key, at) => {
    const part = groupPartOf(context, key, name, read.ids[at] as Uint8Array);
    const stream = latin1(key);
    const group = groups.get(stream) ?? part.group;
    groups.set(stream, group);
    return { ...part, group };
  });
  const items: Reply[] = [];
  const budget = budgetOf(read);
  for (const part of parts) {
    if (budget.isSpent) {
      break;
    }
    const { key, historyFrom } = part;
    const reader = seenConsumer(part.group, consumer, nowMs, () =>
      notify("t", "xgroup-createconsumer", key),
    );
    const request = { consumer: reader, budget, limit: budget.beginStream(key), nowMs };
    const found =
      historyFrom === undefined
        ? claimAndDeliver(part, request, read)
        : history(part, historyFrom, request);
    if (found.length > 0 || historyFrom !== undefined) {
      budget.endStream(found.length);
      items.push(key, found);
    }
  }
  return keyedReply(items);
}

/** Makes the consumer if there is none, and remembers that it has asked for something. */
export function seenConsumer(
  group: StreamGroup,
  name: Uint8Array,
  nowMs: number,
  onCreated: () => void,
): Consumer {
  const known = group.consumer(name);
  if (known === undefined) {
    onCreated();
    return group.addConsumer(name, nowMs);
  }
  const seen = { ...known, seenMs: nowMs };
  group.updateConsumer(seen);
  return seen;
}

/** What the consumer got before and has not acknowledged. */
function history(
  { entries, group }: GroupPart,
  from: StreamId,
  { consumer, budget, limit, nowMs }: DeliveryRequest,
): Reply[] {
  if (!budget.isSized) {
    new GroupCosts(group).expectHistory({ first: from, limit, consumer: consumer.number, nowMs });
  }
  const replies: Reply[] = [];
  for (const entry of group.walkPending(from, consumer.number)) {
    const fields = entries.fieldsOf(entry.id);
    if (fields !== undefined) {
      group.setPending({ ...entry, deliveredMs: nowMs, deliveries: entry.deliveries + 1 }, entry);
    }
    const reply = [idReply(entry.id), fields ?? nullArray];
    budget.add(reply);
    if (replies.push(reply) === limit || budget.isSpent) {
      break;
    }
  }
  return replies;
}

/** With CLAIM. It was neither idle nor delivered before. */
function freshEntryReply({ id, fields }: StreamEntry): Reply {
  return [idReply(id), fields, 0, 0];
}

function claimAndDeliver(part: GroupPart, request: DeliveryRequest, read: StreamRead): Reply[] {
  const { idleMsMin, isAcknowledged } = read;
  if (idleMsMin === undefined) {
    return deliver(part, request, isAcknowledged, entryReply);
  }
  const claimed = claimIdle(part.entries, part.group, request, idleMsMin);
  const limit = request.limit - claimed.length;
  return limit === 0
    ? claimed
    : [...claimed, ...deliver(part, { ...request, limit }, isAcknowledged, freshEntryReply)];
}

/** Entries that no consumer of the group has got. */
function deliver(
  { entries, group, Counter }: GroupPart,
  { consumer, budget, limit, nowMs }: DeliveryRequest,
  isAcknowledged: boolean,
  rowOf: (entry: StreamEntry) => Reply,
): Reply[] {
  if (!isAcknowledged && !budget.isSized) {
    new GroupCosts(group).expectDeliveries(limit);
  }
  const found = budget.take(entries, group.position.lastId, limit, rowOf);
  if (found.length === 0) {
    return [];
  }
  const counter = new Counter(entries);
  group.position = found.reduce((position, { id }) => counter.next(position, id), group.position);
  if (!isAcknowledged) {
    for (const { id } of found) {
      // It may be pending already, when the group was set back.
      const entry = { id, consumer: consumer.number, deliveredMs: nowMs, deliveries: 1 };
      group.setPending(entry, group.pending(id));
    }
    group.updateConsumer({ ...consumer, activeMs: nowMs });
  }
  return found.map(rowOf);
}

/** How a command with BLOCK waits; not for what a consumer got before. Throws ErrorReply. */
function waits(isGroupRead: boolean) {
  return (args: Args): Wait | undefined => {
    const read = parseStreamRead(args, isGroupRead);
    const options = args.slice(0, args.length - 2 * read.keys.length);
    const hasHistory = isGroupRead && read.ids.some((id) => signOf(id) !== ">");
    return read.blockMs === undefined || hasHistory
      ? undefined
      : waitOf(read, read.blockMs, options);
  };
}

/** `options` are the arguments up to STREAMS. */
function waitOf(read: StreamRead, blockMs: number, options: Args): Wait {
  const { keys, ids, group: reader } = read;
  const wait: Wait = {
    timeoutMs: blockMs === 0 ? Number.POSITIVE_INFINITY : blockMs,
    keys,
    type: "stream",
    wanted: limitOf(read),
    consumerGroup: reader && latin1(reader.name),
    idleMsMin: read.idleMsMin,
    argsFor: keys.length === 1 ? () => [...options, ...keys, ...ids] : selectorOf(read, options),
  };
  if (reader !== undefined) {
    return wait;
  }
  const relative = keys.filter((_, at) => isRelative(ids[at] as Uint8Array));
  if (relative.length === 0) {
    return wait;
  }
  const fixed = (replies: readonly Reply[]): Wait => {
    const next = replies.values();
    const fixedIds = ids.map((id) =>
      isRelative(id) ? idFrom(next.next().value as Reply, latin1(id)) : id,
    );
    return waitOf({ ...read, ids: fixedIds }, blockMs, options);
  };
  const questions = relative.map((key) => ["xinfo", utf8("STREAM"), key] as const);
  return { fromNow: { questions, fixed }, ...wait };
}

/** Leaves some of several streams in the arguments. */
function selectorOf({ keys, ids, group: reader }: StreamRead, options: Args): Wait["argsFor"] {
  const mentionsOf = new Map<string, number[]>();
  for (const [at, key] of keys.entries()) {
    // XREADGROUP keeps only the last mention: it is in the log, where all versions must agree.
    const earlier = reader === undefined ? mentionsOf.get(latin1(key)) : undefined;
    const mentions = earlier ?? [];
    mentions.push(at);
    mentionsOf.set(latin1(key), mentions);
  }
  return (some) => {
    const mentions = some.flatMap((key) => mentionsOf.get(latin1(key)) as number[]);
    const among = (all: Args): Args => mentions.map((at) => all[at] as Uint8Array);
    return [...options, ...among(keys), ...among(ids)];
  };
}

function isRelative(id: Uint8Array): boolean {
  return ["$", "+"].includes(signOf(id));
}

/** What the client has already, by the answer to XINFO STREAM. "+" asks for the last entry too. */
function idFrom(information: Reply, sign: string): Uint8Array {
  if (!(information instanceof MapReply)) {
    if (information instanceof ErrorReply && information.message !== noSuchKey) {
      throw information;
    }
    return idReply(0n);
  }
  const { items } = information;
  const valueOf = (name: string): Reply =>
    items[items.findIndex((item) => item instanceof Uint8Array && latin1(item) === name) + 1] ??
    null;
  const last = valueOf("last-entry");
  return sign === "+" && Array.isArray(last)
    ? idReply(parseStreamId(last[0] as Uint8Array) - 1n)
    : (valueOf("last-generated-id") as Uint8Array);
}

/** Behind STREAMS, the first half. */
function findKeys(args: Args): Args {
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "STREAMS") {
      const streams = args.slice(at + 1);
      return streams.slice(0, Math.floor(streams.length / 2));
    }
    at += option === "GROUP" ? 2 : option === "BLOCK" || option === "COUNT" ? 1 : 0;
  }
  return [];
}

/** An entry that becomes pending costs as much as so many that are only read. */
const readsPerPending = 8;

function readFewer(args: Args, countMax: number): Args {
  const read = parseStreamRead(args, true);
  const { keys, isAcknowledged } = read;
  const most = (countMax * (isAcknowledged ? readsPerPending : 1)) / keys.length;
  const streamsAt = args.length - 2 * keys.length - 1;
  return withCount(args, streamsAt, Math.min(limitOf(read) / 2, most));
}

export const readCommands: readonly Command[] = defineCommands("stream", [
  {
    name: "xread",
    arity: -4,
    flags: ["readonly"],
    keys: [keysAfter("STREAMS", 1, "half", "RO access")],
    findKeys,
    waits: waits(false),
    execute: (context, args) => replyOf(context, xread(context, args)),
  },
  {
    name: "xreadgroup",
    arity: -7,
    flags: ["write"],
    keys: [keysAfter("STREAMS", 4, "half", "RO access")],
    findKeys,
    cost: countOption,
    withFewer: readFewer,
    waits: waits(true),
    execute: xreadgroup,
  },
]);
