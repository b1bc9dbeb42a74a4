// Converts a large result into the rows of a collection, in parts that fit an entry of the log.
//
// The rows come roughly in key order. In any other order each row of a collection that exceeds the
// memory budget would load and dirty a page of the index.

import { emptyBytes } from "../../../../base/index.ts";
import {
  ByteRun,
  type CollectionRow,
  positionAfter,
  rowOfSetMember,
  rowsOfScoredMember,
} from "../../../../state/keyspace/index.ts";
import { parseDouble } from "../../commands/arguments/floats.ts";
import type { StoredResult } from "../../commands/command.ts";
import { BulkStrings } from "../../resp/bulk-strings.ts";
import { doubleBytes } from "../../resp/doubles.ts";
import { DoubleReply, PairsReply, type Reply, SetReply } from "../../resp/reply.ts";

const partRowsMax = 4_000;
/** What a row takes in the log beside its bytes, at most. */
const rowOverheadBytes = 12;

/** A part has the keys and values of rows, interleaved. Only a single row may exceed `bytesMax`. */
export function* partsOf(result: StoredResult, bytesMax: number): Iterable<Uint8Array[]> {
  let part: Uint8Array[] = [];
  let partBytes = 0;
  for (const [key, value] of rowsOf(result)) {
    const rowBytes = key.length + value.length + rowOverheadBytes;
    if (part.length === 2 * partRowsMax || (part.length > 0 && partBytes + rowBytes > bytesMax)) {
      yield part;
      [part, partBytes] = [[], 0];
    }
    part.push(key, value);
    partBytes += rowBytes;
  }
  if (part.length > 0) {
    yield part;
  }
}

function* rowsOf({ type, elements, copied }: StoredResult): Iterable<CollectionRow> {
  const words = wordsOf(elements);
  if (copied !== undefined) {
    yield* pairsOf(words);
  } else if (type === "zset") {
    yield* rowsOfSortedSet(pairsOf(words));
  } else if (type === "set") {
    for (const member of words) {
      yield rowOfSetMember(member);
    }
  } else {
    let position: Uint8Array | undefined;
    for (const value of words) {
      position = positionAfter(position);
      yield [position, value];
    }
  }
}

/** Members come by score. The rows that find them by name are held back, and grouped by hash. */
function* rowsOfSortedSet(members: Iterable<CollectionRow>): Iterable<CollectionRow> {
  const groups: (ByteRun | undefined)[] = [];
  for (const [member, score] of members) {
    const { byScore, byName, hashPrefix } = rowsOfScoredMember(member, parseDouble(score));
    const group = (groups[hashPrefix] ??= new ByteRun());
    byName.forEach((bytes) => group.add(bytes, 0, bytes.length));
    yield byScore;
  }
  for (const group of groups.filter((each) => each !== undefined)) {
    for (let at = 0; at < group.count; at += 2) {
      yield [group.at(at), group.at(at + 1)];
    }
  }
}

function* pairsOf(words: Iterable<Uint8Array>): Iterable<CollectionRow> {
  let first: Uint8Array | undefined;
  for (const word of words) {
    if (first === undefined) {
      first = word;
    } else {
      yield [first, word];
      first = undefined;
    }
  }
}

/** The strings and doubles in a reply; null stands for an empty string. */
function* wordsOf(reply: Reply): Iterable<Uint8Array> {
  if (reply instanceof BulkStrings) {
    yield* reply.strings();
  } else if (reply instanceof DoubleReply) {
    yield doubleBytes(reply.value);
  } else if (reply instanceof Uint8Array || reply === null) {
    yield reply ?? emptyBytes;
  } else {
    const hasItems = reply instanceof PairsReply || reply instanceof SetReply;
    for (const item of hasItems ? reply.items : (reply as readonly Reply[])) {
      yield* wordsOf(item);
    }
  }
}
