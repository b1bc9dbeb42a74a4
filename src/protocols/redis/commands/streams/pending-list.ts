// XPENDING: lists the entries that the consumers of a group have not acknowledged.

import { utf8 } from "../../../../base/index.ts";
import {
  type Consumer,
  deliveriesOf,
  noConsumer,
  type PendingEntry,
  type StreamGroup,
  type StreamId,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import type { CommandContext } from "../command.ts";
import { groupOf, idReply, parseStreamBound } from "./access.ts";

/** Undefined for one that has nothing pending. */
function shareOf(group: StreamGroup, { name, number }: Consumer): Reply | undefined {
  const pending = group.pendingCount(number);
  return pending === 0 ? undefined : [name, utf8(String(pending))];
}

function summary({ database }: CommandContext, key: Uint8Array, name: Uint8Array): Reply {
  const group = groupOf(database, key, name);
  const count = group.pendingCount();
  if (count === 0) {
    return [0, null, null, nullArray];
  }
  const edges = [false, true].map((isLast) => idReply(group.edgeOfPending(isLast) as StreamId));
  const shares = group.consumers().map((consumer) => shareOf(group, consumer));
  return [count, ...edges, shares.filter((share) => share !== undefined)];
}

interface PendingQuery {
  readonly first: StreamId;
  readonly last: StreamId;
  readonly count: number;
  readonly consumer: Uint8Array | undefined;
  readonly idleMsMin: number;
}

function parseQuery(options: Args): PendingQuery {
  const isIdle = optionOf(options[0]) === "IDLE";
  const idleMsMin = isIdle ? parseCount(options[1] as Uint8Array) : 0;
  const [first, last, count, consumer] = options.slice(isIdle ? 2 : 0) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    Uint8Array?,
  ];
  if (count === undefined) {
    throw new ErrorReply(syntaxError);
  }
  return {
    count: Math.max(0, parseCount(count)),
    first: parseStreamBound(first, false),
    last: parseStreamBound(last, true),
    consumer,
    idleMsMin,
  };
}

/** A query with what it names. */
interface Search extends Omit<PendingQuery, "consumer"> {
  /** Its number; undefined for all. */
  readonly consumer: number | undefined;
  readonly nowMs: number;
  /** How many are idle, if it is shorter to go through these than through the range of ids. */
  readonly idleCount: number | undefined;
}

function idleCountOf(group: StreamGroup, query: PendingQuery, nowMs: number): number | undefined {
  if (query.idleMsMin <= 0) {
    return undefined;
  }
  const idle = group.countIdle(nowMs - query.idleMsMin);
  return idle * idle <= query.count * group.pendingCount() ? idle : undefined;
}

function isWanted(search: Search, { id, consumer, deliveredMs }: PendingEntry): boolean {
  return (
    id >= search.first &&
    id <= search.last &&
    (search.consumer === undefined || consumer === search.consumer) &&
    search.nowMs - deliveredMs >= search.idleMsMin
  );
}

function byId(a: PendingEntry, b: PendingEntry): number {
  return a.id < b.id ? -1 : 1;
}

function rowOf(entry: PendingEntry, owner: Uint8Array, nowMs: number): Reply {
  const idleMs = entry.consumer === noConsumer ? -1 : Math.max(0, nowMs - entry.deliveredMs);
  return [idReply(entry.id), owner, idleMs, deliveriesOf(entry)];
}

function list(group: StreamGroup, search: Search): Reply {
  const { first, last, consumer, idleCount, nowMs } = search;
  const candidates =
    idleCount === undefined
      ? group.walkPending(first, consumer, last)
      : group.listIdle(nowMs - search.idleMsMin).sort(byId);
  const names = new Map<number, Uint8Array>();
  const rows: Reply[] = [];
  for (const entry of candidates) {
    if (isWanted(search, entry)) {
      const owner = names.get(entry.consumer) ?? group.nameOfConsumer(entry.consumer);
      names.set(entry.consumer, owner);
      if (rows.push(rowOf(entry, group.repeated(owner), nowMs)) === search.count) {
        break;
      }
    }
  }
  return rows;
}

export function xpending(context: CommandContext, args: Args): Reply {
  const { database, nowMs } = context;
  const [key, name, ...options] = args as [Uint8Array, Uint8Array, ...Uint8Array[]];
  if (options.length > 0 && (options.length < 3 || options.length > 6)) {
    throw new ErrorReply(syntaxError);
  }
  if (options.length === 0) {
    return summary(context, key, name);
  }
  const query = parseQuery(options);
  const group = groupOf(database, key, name);
  const consumer = query.consumer && group.consumer(query.consumer);
  if (query.count === 0 || (query.consumer !== undefined && consumer === undefined)) {
    return [];
  }
  const idleCount = idleCountOf(group, query, nowMs);
  return list(group, { ...query, consumer: consumer?.number, nowMs, idleCount });
}
