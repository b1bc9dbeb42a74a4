// The records of tables in the data store. A key is the byte 0x10, the kind of record, and what is
// listed for that kind. Ids take four bytes and times eight, big endian; `key` stands for the
// values of key attributes (values/key-encoding.ts), behind the digest of their partition.

import {
  assert,
  prefixEnd,
  putBytes,
  totalLength,
  writeU32,
  writeU64,
} from "../../../base/index.ts";

const tablesMark = 0x10;

export const recordKinds = {
  /** name -> schema */
  table: 0x01,
  /** table id -> name */
  tableName: 0x02,
  /** -> the counter of the ids of tables, indexes and streams */
  nextId: 0x03,
  /** table id, index id (0 for the table itself) -> items and bytes */
  counts: 0x04,
  /** table id -> tags */
  tags: 0x05,
  /** Background work, by its kind and id. */
  job: 0x06,
  /** The same in the order in which it is due. */
  jobQueue: 0x07,
  /** id in the trash -> the schema of a deleted table */
  trash: 0x08,

  /** table id, key -> StoredItem */
  item: 0x10,
  /**
   * table id, index id, the index's key, digest for ties, the table's key -> StoredItem. A vector
   * index has its partition before the table's key, and a value of its own.
   */
  indexEntry: 0x11,
  /** table id, id of its time to live, Unix time, the table's key -> nothing */
  expiry: 0x12,

  /** token -> when it expires, the digest of its request */
  token: 0x20,
  /** when it expires, token -> nothing */
  tokenExpiry: 0x21,

  /** table name, 0, time of its creation inverted -> Stream */
  stream: 0x40,
  /** stream id, position -> a change; the id alone -> the bounds (changes/change-log.ts) */
  streamRecord: 0x41,

  /** table id -> the settings of its point-in-time recovery */
  recovery: 0x50,
  /** table id, key, position -> the StoredItem that was replaced there, or nothing */
  beforeImage: 0x51,
  /** table id, position -> its counts before, the key that changed; the id alone -> the bounds */
  historyOrder: 0x52,
  /** table name, 0, the backup's id as in its ARN -> Backup */
  backup: 0x53,
  /** backup id, key -> StoredItem */
  backupItem: 0x54,
  /** id of its source, id of its target -> Copy */
  copy: 0x55,
  /** time of the monotonic clock -> the Unix time that was corrected then */
  dateCorrection: 0x56,
} as const;

export type RecordKind = keyof typeof recordKinds;

export const idBytes = 4;
/** The mark and the kind. */
export const kindBytes = 2;

/** The key of a record, or the prefix of several: its kind, ids, then any further parts. */
export function recordKey(
  kind: RecordKind,
  ids: readonly number[] = [],
  parts: readonly Uint8Array[] = [],
): Uint8Array {
  let at = kindBytes;
  const key = new Uint8Array(at + idBytes * ids.length + totalLength(parts));
  key[0] = tablesMark;
  key[1] = recordKinds[kind];
  for (const id of ids) {
    writeU32(key, at, id);
    at += idBytes;
  }
  for (const part of parts) {
    putBytes(key, at, part);
    at += part.length;
  }
  return key;
}

export const timeBytes = 8;

/** As a part of a key. */
export function encodeTime(timeMs: number): Uint8Array {
  const bytes = new Uint8Array(timeBytes);
  writeU64(bytes, 0, timeMs);
  return bytes;
}

/** From `start` on, and below `end`. */
export interface RecordRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** All records whose keys begin with `prefix`, which `recordKey` has made. */
export function rangeOfPrefix(prefix: Uint8Array): RecordRange {
  const end = prefixEnd(prefix);
  assert(end !== undefined, "the keys of tables begin with their mark");
  return { start: prefix, end };
}

/** The records of all tables. */
export const tableRecords: RecordRange = rangeOfPrefix(Uint8Array.of(tablesMark));
