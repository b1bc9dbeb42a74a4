// Opens streams and groups, parses entry ids, and builds the replies for entries.

import { fromUtf8, utf8 } from "../../../../base/index.ts";
import {
  type Collection,
  type Database,
  formatStreamId,
  type StreamEntry,
  StreamEntries,
  type StreamGroup,
  StreamGroups,
  type StreamId,
  streamId,
  streamIdMax,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, parseCount } from "../arguments/arguments.ts";
import { listingOf } from "../collections/listing.ts";
import type { CommandContext, Reading } from "../command.ts";

const invalidId = "ERR Invalid stream ID specified as stream command argument";
const idBytesMax = 127;
const partMax = 2n ** 64n - 1n;

export interface Stream {
  readonly collection: Collection;
  readonly entries: StreamEntries;
  readonly groups: StreamGroups;
}

/** For a missing key, a stream whose `entries.exists` is false. Throws WrongTypeError. */
export function streamOf(database: Database, key: Uint8Array): Stream {
  const collection = database.collection(key, "stream");
  const entries = StreamEntries.of(collection);
  return { collection, entries, groups: new StreamGroups(collection, entries) };
}

/** Throws ErrorReply. */
export function groupOf(database: Database, key: Uint8Array, name: Uint8Array): StreamGroup {
  const group = streamOf(database, key).groups.get(name);
  if (group === undefined) {
    throw new ErrorReply(
      `NOGROUP No such key '${fromUtf8(key)}' or consumer group '${fromUtf8(name)}'`,
    );
  }
  return group;
}

/** The same with the error of XGROUP and XINFO, for the stream of `key`. */
export function groupIn({ groups }: Stream, key: Uint8Array, name: Uint8Array): StreamGroup {
  const group = groups.get(name);
  if (group === undefined) {
    throw new ErrorReply(
      `NOGROUP No such consumer group '${fromUtf8(name)}' for key name '${fromUtf8(key)}'`,
    );
  }
  return group;
}

function partOf(text: string): bigint {
  if (/^\d{1,15}$/.test(text)) {
    // Much faster than from the text.
    return BigInt(Number(text));
  }
  const value = /^\s*\+?\d+$/.test(text) ? BigInt(text.trim().replace("+", "")) : -1n;
  if (value < 0n || value > partMax) {
    throw new ErrorReply(invalidId);
  }
  return value;
}

/** "5-3", or "5" with the number that it lacks. Throws ErrorReply. */
export function parseStreamId(arg: Uint8Array, missingNumber = 0n): StreamId {
  const text = arg.length > idBytesMax ? "" : latin1(arg);
  const dash = text.indexOf("-");
  return dash < 0
    ? streamId(partOf(text), missingNumber)
    : streamId(partOf(text.slice(0, dash)), partOf(text.slice(dash + 1)));
}

/** One end of a range: "-", "+", an id, or "(" and an id that does not belong to it. */
export function parseStreamBound(arg: Uint8Array, isEnd: boolean): StreamId {
  const text = latin1(arg.subarray(0, 2));
  if (text === "-" || text === "+") {
    return text === "-" ? 0n : streamIdMax;
  }
  const isExclusive = text.length > 1 && text.startsWith("(");
  const id = parseStreamId(isExclusive ? arg.subarray(1) : arg, isEnd ? partMax : 0n);
  if (!isExclusive) {
    return id;
  }
  if (id === (isEnd ? 0n : streamIdMax)) {
    throw new ErrorReply(`ERR invalid ${isEnd ? "end" : "start"} ID for the interval`);
  }
  return isEnd ? id - 1n : id + 1n;
}

/** A number at `at`, and as many ids behind it, which are not parsed yet. Throws ErrorReply. */
export function parseIdList(
  args: readonly Uint8Array[],
  at: number,
  faults: { readonly count: string; readonly tooFew: string },
): readonly Uint8Array[] {
  const count = parseCount(args[at] as Uint8Array, faults.count);
  if (count < 1 || at + count >= args.length) {
    throw new ErrorReply(count < 1 ? faults.count : faults.tooFew);
  }
  return args.slice(at + 1, at + 1 + count);
}

export function idReply(id: StreamId): Uint8Array {
  return utf8(formatStreamId(id));
}

export function entryReply({ id, fields }: StreamEntry): Reply {
  return [idReply(id), fields];
}

/** The arguments behind the stream are those of its `list`. */
export function* listEntries(
  context: CommandContext,
  entries: StreamEntries,
  ...part: [first: StreamId, last: StreamId, limit: number, isReverse: boolean]
): Reading<{ readonly reply: Reply; readonly count: number }> {
  const listing = listingOf(context, "array");
  let count = 0;
  yield entries.visitOf(...part, ({ id, fields }) => {
    listing.addEntry(formatStreamId(id), fields);
    count++;
  });
  return { reply: listing.reply, count };
}

/** With a further COUNT at `at`: the last one holds. */
export function withCount(args: Args, at: number, count: number): Args {
  return args.toSpliced(at, 0, utf8("COUNT"), utf8(`${Math.ceil(count)}`));
}
