// OBJECT: reports the encoding that Redis would use for a value. Tools ask for it; here it decides
// nothing.

import { utf8 } from "../../../../base/index.ts";
import {
  type Database,
  type DataType,
  ListElements,
  ScoredMembers,
  SetMembers,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { integerOf } from "../arguments/arguments.ts";
import { type Command, type CommandDefinition, defineContainer } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { integersMax, isInteger } from "../sets/integer-sets.ts";

export const noFrequency: string =
  "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that " +
  "when switching between policies at runtime LRU and LFU data will take some time to adjust.";

/** The longest string that Redis keeps beside its length. */
const embeddedBytesMax = 44;
/** The longest element of a collection that Redis packs, and how many elements it has. */
const packedBytesMax = 64;
const packedFieldsMax = 512;
const packedMembersMax = 128;

/** What a list may have that Redis packs, with the two bytes or more that it adds to an element. */
const packedListBytesMax = 8 * 1024;

function isPackedList(list: ListElements): boolean {
  let sizeBytes = 0;
  for (const { value } of list.rows(false)) {
    sizeBytes += value.length + 2;
    if (sizeBytes > packedListBytesMax) {
      return false;
    }
  }
  return true;
}

/** What Redis 7.4 would choose for a value that was written at once. */
function encodingOf(database: Database, key: Uint8Array): string {
  const type = database.typeOf(key) as DataType;
  const isShort = (element: Uint8Array) => element.length <= packedBytesMax;
  switch (type) {
    case "string": {
      if ((database.stringLength(key) as number) > embeddedBytesMax) {
        return "raw";
      }
      return integerOf(database.string(key) as Uint8Array) === undefined ? "embstr" : "int";
    }
    case "list":
      return isPackedList(new ListElements(database.collection(key, type)))
        ? "listpack"
        : "quicklist";
    case "hash": {
      const hash = database.hash(key);
      const isPacked =
        hash.size <= packedFieldsMax &&
        hash.all().every(({ field, value }) => isShort(field) && isShort(value));
      return isPacked ? "listpack" : "hashtable";
    }
    case "set": {
      const set = new SetMembers(database.collection(key, type));
      if (set.size > integersMax) {
        return "hashtable";
      }
      const members = set.all();
      if (members.every(isInteger)) {
        return "intset";
      }
      return set.size <= packedMembersMax && members.every(isShort) ? "listpack" : "hashtable";
    }
    case "zset": {
      const zset = new ScoredMembers(database.collection(key, type));
      const isPacked =
        zset.size <= packedMembersMax && [...zset.walk()].every(({ member }) => isShort(member));
      return isPacked ? "listpack" : "skiplist";
    }
    default:
      return type === "stream" ? type : "raw";
  }
}

function onKey(
  name: string,
  doc: string,
  replyOf: (database: Database, key: Uint8Array) => Reply,
): CommandDefinition {
  return {
    name,
    arity: 3,
    usage: "<key>",
    doc,
    tips: ["nondeterministic_output"],
    execute: ({ database }, [, key]) =>
      database.has(key as Uint8Array) ? replyOf(database, key as Uint8Array) : null,
  };
}

export const objectCommand: Command = defineContainer(
  "generic",
  { name: "object", flags: ["readonly"], keys: [keyAt(2, "RO")], keyUse: "silentLookup" },
  [
    onKey(
      "encoding",
      "Return the name of the encoding that Redis would use for the value of <key>.",
      (database, key) => utf8(encodingOf(database, key)),
    ),
    // Members know different figures (../../admin/key-use.ts), and must all answer the same here.
    onKey(
      "freq",
      "Return how often <key> is used, under an LFU policy; not in transactions and scripts.",
      () => {
        throw new ErrorReply(noFrequency);
      },
    ),
    onKey(
      "idletime",
      "Return the seconds since the last use of <key>; 0 in transactions and scripts.",
      () => 0,
    ),
    onKey("refcount", "Return the number of references to the value of <key>: always 1.", () => 1),
  ],
);
