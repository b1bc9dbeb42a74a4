// Splits a dump into parts that each fit into an entry of the log. A dump of some megabytes may
// unpack to a hundred times as much, so it is unpacked and checked only as parts are asked for.

import { totalLength, utf8 } from "../../../base/index.ts";
import {
  joinedBytesMax,
  stringChunkBytes,
  type StreamState,
  TooMuchWork,
} from "../../../state/keyspace/index.ts";
import { RdbReader, RdbFormatError, type UnpackingMeter } from "./rdb-reader.ts";
import {
  type RdbConsumer,
  type RdbGroup,
  type RdbPending,
  streamKinds,
  StreamReader,
} from "./stream.ts";
import { readStringInChunks } from "./strings.ts";
import {
  dumpOf,
  kindIn,
  kinds,
  type RdbValue,
  rdbValueBytes,
  readRdbValue,
  versions,
} from "./value.ts";

const partElementsMax = 1_000;
/** What an element takes in a dump beside its bytes, at most. */
const elementOverheadBytes = 64;

const meter: UnpackingMeter = {
  isLazy: true,
  unpack(_, bytes) {
    if (bytes > joinedBytesMax) {
      throw new TooMuchWork("an element or a node of a dump is too long");
    }
  },
};

/** Each has more than `bytesMax` only for a single item. */
function* batchesOf<T>(
  items: Iterable<T>,
  bytesOf: (item: T) => number,
  bytesMax: number,
): Generator<T[], void> {
  let [batch, batchBytes] = [[] as T[], 0];
  for (const item of items) {
    const bytes = bytesOf(item) + elementOverheadBytes;
    if (batch.length === partElementsMax || (batch.length > 0 && batchBytes + bytes > bytesMax)) {
      yield batch;
      [batch, batchBytes] = [[], 0];
    }
    batch.push(item);
    batchBytes += bytes;
  }
  if (batch.length > 0) {
    yield batch;
  }
}

/**
 * The arguments of RESTOREPART for `content`, which is a dump without its foot. Throws
 * RdbFormatError and TooMuchWork, also behind some parts.
 */
export function* partsOfDump(
  content: Uint8Array,
  version: number,
  bytesMax: number,
): Generator<readonly Uint8Array[], void> {
  const reader = new RdbReader(content, meter);
  const [kind = -1] = content;
  if (kind === kinds.string) {
    reader.byte();
    yield* partsOfString(readStringInChunks(reader), bytesMax);
  } else if (Object.values(streamKinds).some((each) => each === kindIn(version, kind))) {
    yield* partsOfStream(new StreamReader(reader, reader.byte()), bytesMax).map(dumpOfPart);
  } else {
    const value = readRdbValue(reader, version);
    yield* value.type === "string"
      ? partsOfString([value.text], bytesMax)
      : partsOfCollection(value, bytesMax).map(dumpOfPart);
  }
  if (reader.left > 0) {
    throw new RdbFormatError("something follows the value");
  }
}

function dumpOfPart(part: RdbValue): readonly Uint8Array[] {
  return [dumpOf(rdbValueBytes(part), versions.withFieldDeadlines)];
}

/** Pieces of zeros take no space, and are left out. */
function* partsOfString(
  chunks: Iterable<Uint8Array>,
  bytesMax: number,
): Generator<readonly Uint8Array[], void> {
  let [part, length, last] = [[] as Uint8Array[], 0, 0];
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += stringChunkBytes) {
      const piece = chunk.subarray(at, at + stringChunkBytes);
      if (hasOnes(piece)) {
        part.push(utf8(String(length)), new Uint8Array(piece));
      }
      [length, last] = [length + piece.length, piece.at(-1) as number];
      // Zeros count for a little, so that the member is not held for long.
      const isDue = length % (16 * 1024 * 1024) === 0;
      if (isDue || (part.length / 2 + 2) * (stringChunkBytes + elementOverheadBytes) > bytesMax) {
        yield [...part, utf8(String(length - 1)), Uint8Array.of(last)];
        part = [];
      }
    }
  }
  yield [...part, utf8(String(length - 1)), Uint8Array.of(last)];
}

function hasOnes(bytes: Uint8Array): boolean {
  let ones = 0;
  for (let at = 0; at < bytes.length; at++) {
    ones |= bytes[at] as number;
  }
  return ones !== 0;
}

function* partsOfCollection(value: RdbValue, bytesMax: number): Generator<RdbValue, void> {
  if (value.type === "list" || value.type === "set") {
    const batches = batchesOf(value.elements, ({ length }) => length, bytesMax);
    yield* batches.map((elements) => ({ ...value, elements }));
  } else if (value.type === "hash") {
    const batches = batchesOf(value.fields, (f) => f.field.length + f.value.length, bytesMax);
    yield* batches.map((fields) => ({ ...value, fields }));
  } else if (value.type === "zset") {
    const batches = batchesOf(value.members, ({ member }) => member.length, bytesMax);
    yield* batches.map((members) => ({ ...value, members }));
  }
}

function* partsOfStream(stream: StreamReader, bytesMax: number): Generator<RdbValue, void> {
  const empty = { type: "stream", entries: [], groups: [], hasCounters: true } as const;
  const bytesOf = (fields: readonly Uint8Array[]): number =>
    totalLength(fields) + fields.length * elementOverheadBytes;
  for (const entries of batchesOf(stream.entries(), ({ fields }) => bytesOf(fields), bytesMax)) {
    const state: StreamState = { lastId: entries.at(-1)?.id ?? 0n, maxDeletedId: 0n, added: 0 };
    yield { ...empty, entries, state };
  }
  const { state, groups } = stream.rest();
  yield { ...empty, state };
  const bytesOfRow = ({ group, consumer }: GroupRow): number =>
    group.name.length + (consumer?.name.length ?? 0) + elementOverheadBytes;
  for (const rows of batchesOf(rowsOf(groups), bytesOfRow, bytesMax)) {
    yield { ...empty, state, groups: groupsOf(rows) };
  }
}

/** A group, a consumer of it, or an entry that is pending for this one. */
interface GroupRow {
  readonly group: RdbGroup;
  readonly consumer?: RdbConsumer;
  readonly pending?: RdbPending;
}

function* rowsOf(groups: readonly RdbGroup[]): Generator<GroupRow, void> {
  for (const group of groups) {
    yield { group };
    const entryOf = new Map(group.pending.map((entry) => [String(entry.id), entry]));
    for (const consumer of group.consumers) {
      yield { group, consumer };
      for (const id of consumer.pending) {
        yield { group, consumer, pending: entryOf.get(String(id)) as RdbPending };
      }
    }
  }
}

function groupsOf(rows: readonly GroupRow[]): RdbGroup[] {
  const pendingIn = (some: readonly GroupRow[]): RdbPending[] =>
    some.flatMap(({ pending }) => pending ?? []);
  return Array.from(
    Map.groupBy(rows, ({ group }) => group),
    ([group, own]) => ({
      ...group,
      pending: pendingIn(own),
      consumers: [...Map.groupBy(own, ({ consumer }) => consumer)].flatMap(([consumer, its]) =>
        consumer === undefined ? [] : { ...consumer, pending: pendingIn(its).map(({ id }) => id) },
      ),
    }),
  );
}
