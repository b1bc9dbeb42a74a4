// Read-only DUMP of a large collection, serialized while it is read in chunks. The bytes are those
// of `rdbValueBytes`.

import { ByteWriter } from "../../../../base/index.ts";
import type { Steps } from "../../../../base/index.ts";
import {
  allScores,
  ListElements,
  ScoredMembers,
  SetMembers,
  toUnixMs,
  type Visit,
} from "../../../../state/keyspace/index.ts";
import { lengthBytes } from "../../rdb/strings.ts";
import { deadlineBytes, dumpInSteps, hashHeadBytes, kinds, versions } from "../../rdb/value.ts";
import type { Reply } from "../../resp/reply.ts";
import type { CommandContext } from "../command.ts";
import { filledBy } from "../long-reads.ts";

const all = Number.MAX_SAFE_INTEGER;

/** Only outside the log. Undefined for other values, whose elements must be listed. */
export function dumpLarge(context: CommandContext, key: Uint8Array): Reply | undefined {
  const { database, keySpace, work } = context;
  const type = database.typeOf(key);
  if (type === undefined || type === "string" || type === "stream") {
    return undefined;
  }
  const collection = database.collection(key, type);
  if (!collection.isVisitable) {
    return undefined;
  }
  const elements = new ByteWriter();
  let count = 0;
  const write = (bytes: Uint8Array, start: number, end: number): void => {
    elements.bytes(lengthBytes(end - start));
    elements.bytes(bytes, start, end);
  };
  const add = (bytes: Uint8Array, start: number, end: number): void => {
    count++;
    write(bytes, start, end);
  };
  const addScored = (bytes: Uint8Array, start: number, end: number, score: number): void => {
    add(bytes, start, end);
    elements.float(score, 8, true);
  };
  let visit: Visit;
  let head: Uint8Array = Uint8Array.of(kinds[type]);
  let version: number = versions.plain;
  if (type === "list") {
    visit = new ListElements(collection).visitOf(0, all, add);
  } else if (type === "set") {
    visit = new SetMembers(collection).visitOf(add);
  } else if (type === "zset") {
    visit = new ScoredMembers(collection).visitOf(allScores, 0, all, false, addScored);
  } else if (database.hash(key).isVisitable) {
    const hash = database.hash(key);
    const firstMs = toUnixMs(keySpace, hash.firstDeadlineMs);
    visit = hash.visitOf(add, write, (deadlineMs) =>
      elements.bytes(deadlineBytes(toUnixMs(keySpace, deadlineMs), firstMs)),
    );
    head = hashHeadBytes(firstMs);
    version = firstMs === 0 ? versions.plain : versions.withFieldDeadlines;
  } else {
    return undefined;
  }
  return filledBy(context, [visit], (): Steps<Reply> => {
    work.keep(0, elements.length);
    return dumpInSteps([head, lengthBytes(count), elements.written], version);
  });
}
