// What DUMP makes of a large collection, written while that is read. The bytes are those of
// `rdbValueBytes`.

import { concatBytes } from "../../base/index.ts";
import {
  allScores,
  type Database,
  ListElements,
  ScoredMembers,
  SetMembers,
} from "../../types/index.ts";
import { ByteWriter } from "../rdb/byte-writer.ts";
import { lengthBytes } from "../rdb/strings.ts";
import { kinds } from "../rdb/value.ts";

const all = Number.MAX_SAFE_INTEGER;

/** For who only reads. Undefined for other values, whose elements must be listed. */
export function largeValueBytes(database: Database, key: Uint8Array): Uint8Array | undefined {
  const type = database.typeOf(key);
  if (type === undefined || type === "string" || type === "stream") {
    return undefined;
  }
  const collection = database.collection(key, type);
  // Fields with deadlines have another form.
  if (!collection.isVisitable || collection.dueMs !== 0) {
    return undefined;
  }
  const elements = new ByteWriter();
  let count = 0;
  const add = (bytes: Uint8Array, start: number, end: number): void => {
    count++;
    elements.string(bytes, start, end);
  };
  if (type === "list") {
    new ListElements(collection).visit(0, all, add);
  } else if (type === "set") {
    new SetMembers(collection).visit(add);
  } else if (type === "zset") {
    new ScoredMembers(collection).visit(allScores, 0, all, false, (bytes, start, end, score) => {
      add(bytes, start, end);
      elements.double(score);
    });
  } else if (database.hash(key).isVisitable) {
    database.hash(key).visit(add, elements.string);
  } else {
    return undefined;
  }
  return concatBytes([Uint8Array.of(kinds[type]), lengthBytes(count), elements.written]);
}
