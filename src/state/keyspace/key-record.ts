// The record of a key: the type with four flags (1 byte), the deadline (8 bytes, if flagged), when
// elements expire (the same), the metadata of a string (strings/string-metadata.ts, if flagged),
// then the value of a string, the elements of a small collection, or the id of a large one (8
// bytes, flagged) and its counter (varint). A string in chunks (strings/long-string.ts) has the id
// and the counter of these.

import { numberMark } from "../records/index.ts";

/** Redis names these two after the modules that have them. */
export const jsonType = "ReJSON-RL";
export const bloomType = "MBbloom--";

/** As stored. */
export const dataTypes = [
  "string",
  "hash",
  "list",
  "set",
  "zset",
  "stream",
  jsonType,
  bloomType,
] as const;
export type DataType = (typeof dataTypes)[number];
export type CollectionType = Exclude<DataType, "string">;

/** A string that has only a deadline begins with this byte, and the store knows the deadline. */
export const deadlineFlag = numberMark;
export const largeFlag = 0x20;
export const dueFlag = 0x40;
export const metadataFlag = 0x80;
