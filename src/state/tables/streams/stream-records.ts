// The records of a stream: one for each change of an item, in the order of the changes.
//
// A record is its event, its size as AWS counts it, and the lengths of its key and its new image,
// then these two and the old image as JSON, which replies take as it is.

import { ByteReader, concatBytes, emptyBytes, utf8, varints } from "../../../base/index.ts";
import type { DataReader } from "../../records/contract.ts";
import { keyAttributesOf, type TableSchema, type TableStream } from "../catalog/schema.ts";
import { ChangeLog, type Position, positionOfKey } from "../changes/change-log.ts";
import type { ItemChange } from "../changes/item-change.ts";
import { recordKey } from "../items/records.ts";
import type { TableTransaction } from "../maintenance/job.ts";
import { pickAttributes, sizeOfItem, type StoredItem } from "../values/index.ts";

/** Their indexes are stored. */
const events = ["insert", "modify", "remove", "expire"] as const;
export type StreamEvent = (typeof events)[number];

export interface StreamRecord {
  readonly position: Position;
  readonly event: StreamEvent;
  readonly sizeBytes: number;
  /** JSON, as are the images. Those that the record lacks are empty. */
  readonly keys: Uint8Array;
  readonly newImage: Uint8Array;
  readonly oldImage: Uint8Array;
}

/** @limit dynamodb: Size of a page of GetRecords. The record that crosses it is the last. */
const pageBytesMax = 1024 * 1024;

export function streamLogOf(streamId: number): ChangeLog {
  return new ChangeLog(recordKey("streamRecord", [streamId]));
}

function eventOf({ before, after, isExpiry }: ItemChange): StreamEvent {
  if (after !== undefined) {
    return before === undefined ? "insert" : "modify";
  }
  return isExpiry ? "expire" : "remove";
}

export function appendStreamRecord(
  transaction: TableTransaction,
  table: TableSchema,
  { id, viewType }: TableStream,
  change: ItemChange,
  unixMs: number,
): void {
  const hasBoth = viewType === "NEW_AND_OLD_IMAGES";
  const after = hasBoth || viewType === "NEW_IMAGE" ? change.after : undefined;
  const before = hasBoth || viewType === "OLD_IMAGE" ? change.before : undefined;
  const { item } = (change.after ?? change.before) as StoredItem;
  const keys = pickAttributes(
    item,
    keyAttributesOf(table).map(({ name }) => name),
  );
  const keysJson = utf8(JSON.stringify(keys));
  const newImage = after?.json ?? emptyBytes;
  const sizeBytes = sizeOfItem(keys) + (after?.sizeBytes ?? 0) + (before?.sizeBytes ?? 0);

  const event = events.indexOf(eventOf(change));
  const header = varints(event, sizeBytes, keysJson.length, newImage.length);
  const record = concatBytes([header, keysJson, newImage, before?.json ?? emptyBytes]);
  streamLogOf(id).append(transaction, record, unixMs);
}

function decodeRecord(position: Position, record: Uint8Array): StreamRecord {
  const reader = new ByteReader(record);
  const event = events[reader.varint()] as StreamEvent;
  const sizeBytes = reader.varint();
  const keysBytes = reader.varint();
  const newImageBytes = reader.varint();
  const keys = reader.bytes(keysBytes);
  const newImage = reader.bytes(newImageBytes);
  return { position, event, sizeBytes, keys, newImage, oldImage: reader.rest };
}

/** A page of the records from a position on. */
export function readStreamRecords(
  reader: DataReader,
  streamId: number,
  from: Position,
  limit: number,
): StreamRecord[] {
  const records: StreamRecord[] = [];
  let bytes = 0;
  for (const { key, value } of streamLogOf(streamId).entries(reader, from, limit, pageBytesMax)) {
    records.push(decodeRecord(positionOfKey(key), value));
    bytes += value.length;
    if (bytes >= pageBytesMax) {
      break;
    }
  }
  return records;
}
