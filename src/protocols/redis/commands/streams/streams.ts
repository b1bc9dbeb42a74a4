// XADD, XTRIM, XDEL, XSETID, XRANGE and XLEN.

import { emptyBytes } from "../../../../base/index.ts";
import {
  streamId,
  type StreamId,
  streamIdMax,
  StreamProducers,
  type StreamState,
  timeOfId,
  toUnixMs,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import {
  type Args,
  latin1,
  mayBeOption,
  noSuchKey,
  optionOf,
  parseCount,
  syntaxError,
} from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands, type Reading } from "../command.ts";
import { replyOf } from "../long-reads.ts";
import {
  idReply,
  listEntries,
  parseStreamBound,
  parseStreamId,
  type Stream,
  streamOf,
} from "./access.ts";
import { type Idempotency, messageOf, parseIdempotency } from "./idempotency.ts";
import { parseTrimming, type Trimming, TrimmingParser, trimStream } from "./trimming.ts";

const idZero = "ERR The ID specified in XADD must be greater than 0-0";
const idTooLow = "ERR The ID specified in XADD is equal or smaller than the target stream top item";
const exhausted = "ERR The stream has exhausted the last possible ID, unable to add more items";

const star = 0x2a;

interface NewId {
  readonly id: StreamId;
  /** The number behind the time is the next free one. */
  readonly isNumberOpen: boolean;
}

interface Addition {
  /** Undefined for the time of the command. */
  readonly newId: NewId | undefined;
  readonly fields: Args;
  readonly trimming: Trimming | undefined;
  readonly mayCreate: boolean;
  readonly idempotency: Idempotency | undefined;
}

/** "*", an id, or a time with "-*". Throws ErrorReply. */
function parseNewId(arg: Uint8Array): NewId | undefined {
  if (arg.length === 1 && arg[0] === star) {
    return undefined;
  }
  const text = latin1(arg.subarray(0, 64));
  const isNumberOpen = text.indexOf("-") > 0 && text.indexOf("-") === text.length - 2;
  return text.endsWith("*") && isNumberOpen
    ? { id: parseStreamId(arg.subarray(0, -2)), isNumberOpen }
    : { id: parseStreamId(arg), isNumberOpen: false };
}

/** Not above `lastId` when there is none. */
function idAfter(lastId: StreamId, newId: NewId | undefined, nowMs: number): StreamId {
  if (newId === undefined) {
    const id = streamId(BigInt(nowMs), 0n);
    return id > lastId ? id : lastId + 1n;
  }
  const time = timeOfId(newId.id);
  const isNext = newId.isNumberOpen && timeOfId(lastId) === time;
  return isNext && timeOfId(lastId + 1n) === time ? lastId + 1n : newId.id;
}

function parseAddition(args: Args, isReplicated: boolean): Addition {
  const parser = new TrimmingParser();
  let idempotency: Idempotency | undefined;
  let at = 1;
  let mayCreate = true;
  for (let next = at; mayBeOption(args[at]); at = next) {
    next = parser.take(args, at);
    if (next === at && optionOf(args[at]) === "NOMKSTREAM") {
      mayCreate = false;
      next++;
    }
    if (next === at) {
      const found = parseIdempotency(args, at, idempotency !== undefined);
      if (found === undefined) {
        break;
      }
      idempotency = found;
      next += found.idempotentId === undefined ? 2 : 3;
    }
  }
  const newId = parseNewId(args[at] ?? emptyBytes);
  if (idempotency !== undefined && newId !== undefined && !isReplicated) {
    throw new ErrorReply(`${syntaxError}, IDMP/IDMPAUTO can be used only with auto-generated IDs`);
  }
  const trimming = parser.finish(false);
  const fields = args.slice(at + 1);
  if (fields.length < 2 || fields.length % 2 === 1) {
    throw new ErrorReply("ERR wrong number of arguments for 'xadd' command");
  }
  if (newId?.id === 0n && !newId.isNumberOpen) {
    throw new ErrorReply(idZero);
  }
  return { newId, fields, trimming, mayCreate, idempotency };
}

function xadd(context: CommandContext, args: Args): Reply {
  const key = args[0] as Uint8Array;
  const addition = parseAddition(args, context.isReplicated);
  const stream = streamOf(context.database, key);
  if (!stream.entries.exists && !addition.mayCreate) {
    return null;
  }
  if (addition.idempotency === undefined) {
    return idReply(addEntry(context, key, stream, addition));
  }
  const message = messageOf(context, addition.idempotency, addition.fields);
  const producers = new StreamProducers(stream.collection, context.nowMs);
  let id = context.isReplicated ? undefined : producers.recognize(message);
  if (id === undefined) {
    id = addEntry(context, key, stream, addition);
    producers.remember(message, id);
  }
  return idReply(id);
}

function addEntry(
  context: CommandContext,
  key: Uint8Array,
  stream: Stream,
  { newId, fields, trimming }: Addition,
): StreamId {
  const { nowMs, notify } = context;
  const { entries } = stream;
  const { lastId } = entries.state;
  if (lastId === streamIdMax) {
    throw new ErrorReply(exhausted);
  }
  const id = idAfter(lastId, newId, toUnixMs(context.keySpace, nowMs));
  if (id <= lastId) {
    throw new ErrorReply(idTooLow);
  }
  entries.add({ id, fields });
  notify("t", "xadd", key);
  if (trimming !== undefined && trimStream(context, stream, trimming, fields) > 0) {
    notify("t", "xtrim", key);
  }
  return id;
}

function xtrim(context: CommandContext, args: Args): Reply {
  const { database, notify } = context;
  const key = args[0] as Uint8Array;
  const trimming = parseTrimming(args);
  const deleted = trimStream(context, streamOf(database, key), trimming);
  if (deleted > 0) {
    notify("t", "xtrim", key);
  }
  return deleted;
}

/** Undefined when it is not given. */
function parseRangeCount(options: Args): number | undefined {
  let count: number | undefined;
  for (let at = 0; at < options.length; at += 2) {
    const value = options[at + 1];
    if (optionOf(options[at]) !== "COUNT" || value === undefined) {
      throw new ErrorReply(syntaxError);
    }
    count = Math.max(0, parseCount(value));
  }
  return count;
}

function* range(context: CommandContext, args: Args, isReverse: boolean): Reading {
  const [key, one, other, ...options] = args as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    ...Uint8Array[],
  ];
  const first = parseStreamBound(isReverse ? other : one, false);
  const last = parseStreamBound(isReverse ? one : other, true);
  const count = parseRangeCount(options);
  const { entries } = streamOf(context.database, key);
  if (!entries.exists) {
    return [];
  }
  if (count === 0) {
    return nullArray;
  }
  const limit = count ?? Number.MAX_SAFE_INTEGER;
  return (yield* listEntries(context, entries, first, last, limit, isReverse)).reply;
}

function xdel({ database, notify }: CommandContext, [key, ...names]: Args): Reply {
  const { entries } = streamOf(database, key as Uint8Array);
  if (!entries.exists) {
    return 0;
  }
  const ids = names.map((name) => parseStreamId(name));
  const deleted = ids.filter((id) => entries.delete(id)).length;
  if (deleted > 0) {
    notify("t", "xdel", key as Uint8Array);
  }
  return deleted;
}

function parseState(args: Args): Partial<StreamState> & { lastId: StreamId } {
  const lastId = parseStreamId(args[1] as Uint8Array);
  let changes: Partial<StreamState> = {};
  for (let at = 2; at < args.length; at += 2) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (value === undefined || (option !== "ENTRIESADDED" && option !== "MAXDELETEDID")) {
      throw new ErrorReply(syntaxError);
    }
    if (option === "ENTRIESADDED") {
      const added = parseCount(value);
      if (added < 0) {
        throw new ErrorReply("ERR entries_added must be positive");
      }
      changes = { ...changes, added };
    } else {
      const maxDeletedId = parseStreamId(value);
      if (lastId < maxDeletedId) {
        throw new ErrorReply(
          "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id",
        );
      }
      changes = maxDeletedId === 0n ? changes : { ...changes, maxDeletedId };
    }
  }
  return { ...changes, lastId };
}

function xsetid({ database, notify }: CommandContext, args: Args): Reply {
  const key = args[0] as Uint8Array;
  const changes = parseState(args);
  const { entries } = streamOf(database, key);
  if (!entries.exists) {
    throw new ErrorReply(noSuchKey);
  }
  const smaller = "ERR The ID specified in XSETID is smaller than";
  if (changes.lastId < entries.state.maxDeletedId) {
    throw new ErrorReply(`${smaller} current max_deleted_entry_id`);
  }
  if (changes.lastId < entries.lastPresentId) {
    throw new ErrorReply(`${smaller} the target stream top item`);
  }
  if (changes.lastId < entries.trimmedId) {
    throw new ErrorReply(`${smaller} entries that were trimmed`);
  }
  if (changes.added !== undefined && changes.added < entries.length) {
    throw new ErrorReply(
      "ERR The entries_added specified in XSETID is smaller than the target stream length",
    );
  }
  entries.update(changes);
  notify("t", "xsetid", key);
  return "OK";
}

export const streamCommands: readonly Command[] = defineCommands("stream", [
  {
    name: "xadd",
    arity: -5,
    flags: ["write", "denyoom", "fast"],
    tips: ["nondeterministic_output"],
    addedCount: () => 1,
    execute: xadd,
  },
  {
    name: "xtrim",
    arity: -4,
    flags: ["write"],
    keys: "RW delete",
    tips: ["nondeterministic_output"],
    execute: xtrim,
  },
  { name: "xdel", arity: -3, flags: ["write", "fast"], keys: "RW delete", execute: xdel },
  { name: "xsetid", arity: -3, flags: ["write", "denyoom", "fast"], execute: xsetid },
  {
    name: "xrange",
    arity: -4,
    flags: ["readonly"],
    execute: (context, args) => replyOf(context, range(context, args, false)),
  },
  {
    name: "xrevrange",
    arity: -4,
    flags: ["readonly"],
    execute: (context, args) => replyOf(context, range(context, args, true)),
  },
  {
    name: "xlen",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: "RO",
    execute: ({ database }, [key]) => streamOf(database, key as Uint8Array).entries.length,
  },
]);
