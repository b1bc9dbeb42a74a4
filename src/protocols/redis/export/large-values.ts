// Exports a long string or a large collection in chunks, while it is read.
//
// RDB has the number of elements before them. So they are visited twice: counting a range of a past
// revision at once would load all of it that has changed since.

import { concatBytes } from "../../../base/index.ts";
import type { ReadSteps } from "../../../state/records/contract.ts";
import {
  allScores,
  bloomType,
  jsonType,
  type Database,
  ListElements,
  ScoredMembers,
  SetMembers,
  toUnixMs,
  type Visit,
} from "../../../state/keyspace/index.ts";
import { lengthBytes, stringBytes } from "../rdb/strings.ts";
import { deadlineBytes, hashHeadBytes, kinds } from "../rdb/value.ts";
import { writeStream } from "./large-streams.ts";
import type { LargeValue } from "./pinned-database.ts";
import { BloomFilter } from "../commands/bloom/filter.ts";
import { totalOf } from "../commands/bloom/shape.ts";
import { bloomHeadBytes, layerFrame, moduleEndBytes } from "../rdb/module-values.ts";

export const chunkBytes: number = 1024 * 1024;
/** Up to this size the fields of a hash are buffered, to be written in insertion order. */
const orderedBytesMax = 32 * 1024 * 1024;
const all = Number.MAX_SAFE_INTEGER;

/** Whether the value may be too large for one chunk. */
export function isLarge(database: Database, key: Uint8Array): boolean {
  const type = database.typeOf(key);
  switch (type) {
    case undefined:
    case jsonType:
      // A document is one record.
      return false;
    case "string":
      return (database.stringLength(key) ?? 0) > chunkBytes;
    case bloomType: {
      const filter = BloomFilter.open(database, key);
      return filter !== undefined && totalOf(filter.shape, "sizeBytes") > chunkBytes;
    }
    default:
      return database.collection(key, type).id !== 0;
  }
}

export function* writeLargeValue(value: LargeValue): ReadSteps<void> {
  const { source, key, file } = value;
  const type = yield* source.read(({ database }) => database.typeOf(key));
  switch (type) {
    case "string":
      return yield* writeString(value);
    case "list":
      return yield* writeElements(
        value,
        kinds.list,
        (database, count) => database.collection(key, type).visitKeys(count),
        (database) => new ListElements(database.collection(key, type)).visitOf(0, all, file.string),
      );
    case "set":
      return yield* writeElements(
        value,
        kinds.set,
        (database, count) => new SetMembers(database.collection(key, type)).visitOf(count),
        (database) => new SetMembers(database.collection(key, type)).visitOf(file.string),
      );
    case "zset":
      return yield* writeSortedSet(value);
    case "hash":
      return yield* writeHash(value);
    case bloomType:
      return yield* writeBloomFilter(value);
    default:
      return yield* writeStream(value);
  }
}

function* writeString({ source, key, file, begin }: LargeValue): ReadSteps<void> {
  // It keeps the record of a string that is not in pieces, which would be loaded for each part.
  const [opened, length] = yield* source.read(
    ({ database }) => [database, database.stringLength(key) as number] as const,
  );
  begin(concatBytes([Uint8Array.of(kinds.string), lengthBytes(length)]));
  for (let start = 0; start < length; start += chunkBytes) {
    const end = Math.min(length, start + chunkBytes);
    file.write(yield* source.read(() => opened.stringPart(key, start, end)));
  }
}

function* writeBloomFilter({ source, key, file, begin }: LargeValue): ReadSteps<void> {
  const filter = (yield* source.read(({ database }) =>
    BloomFilter.open(database, key),
  )) as BloomFilter;
  begin(bloomHeadBytes(filter.shape));
  let start = 0;
  for (const layer of filter.shape.layers) {
    const [before, behind] = layerFrame(layer);
    file.write(before);
    for (const layerEnd = start + layer.sizeBytes; start < layerEnd;) {
      const [from, end] = [start, Math.min(layerEnd, start + chunkBytes)];
      file.write(yield* source.read(() => filter.read(from, end)));
      start = end;
    }
    file.write(behind);
  }
  file.write(moduleEndBytes);
}

function* writeElements(
  { source, begin }: LargeValue,
  kind: number,
  counting: (database: Database, count: () => void) => Visit,
  writing: (database: Database) => Visit,
): ReadSteps<void> {
  let count = 0;
  yield* source.visit(({ database }) => counting(database, () => count++));
  begin(concatBytes([Uint8Array.of(kind), lengthBytes(count)]));
  yield* source.visit(({ database }) => writing(database));
}

function writeSortedSet(value: LargeValue): ReadSteps<void> {
  const { key, file } = value;
  const membersIn = (database: Database): ScoredMembers =>
    new ScoredMembers(database.collection(key, "zset"));
  return writeElements(
    value,
    kinds.zset,
    (database, count) => membersIn(database).visitOf(allScores, 0, all, false, count),
    (database) =>
      membersIn(database).visitOf(allScores, 0, all, false, (bytes, start, end, score) => {
        file.string(bytes, start, end);
        file.score(score);
      }),
  );
}

function* writeHash({ source, key, file, begin }: LargeValue): ReadSteps<void> {
  let count = 0;
  yield* source.visit(({ database }) => database.hash(key).visitOf(() => count++));
  if (count === 0) {
    // All have expired.
    return;
  }
  const [firstMs, keepsOrder] = yield* source.read(({ keySpace, database }) => {
    const hash = database.hash(key);
    return [toUnixMs(keySpace, hash.firstDeadlineMs), hash.keepsOrderOf(count)] as const;
  });
  begin(concatBytes([hashHeadBytes(firstMs), lengthBytes(count)]));
  const held: { readonly order: number; readonly parts: Uint8Array[] }[] = [];
  let freeBytes = keepsOrder ? orderedBytesMax : 0;
  let parts: Uint8Array[] | undefined;
  const add = (bytes: Uint8Array, start: number, end: number): void => {
    if (parts === undefined) {
      file.string(bytes, start, end);
    } else {
      parts.push(concatBytes(stringBytes(bytes.subarray(start, end))));
      freeBytes -= end - start;
    }
  };
  yield* source.visit(({ keySpace, database }) =>
    database.hash(key).visitOf(add, add, (deadlineMs, order) => {
      const deadline = deadlineBytes(toUnixMs(keySpace, deadlineMs), firstMs);
      parts = freeBytes > 0 ? [deadline] : undefined;
      if (parts === undefined) {
        file.write(deadline);
      } else {
        held.push({ order, parts });
      }
    }),
  );
  for (const field of held.sort((a, b) => a.order - b.order)) {
    file.write(...field.parts);
    yield;
  }
}
