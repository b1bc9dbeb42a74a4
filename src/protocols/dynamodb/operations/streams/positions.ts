// How clients name places in a stream: its shard, sequence numbers and shard iterators. All are
// derived from the replicated state, so they hold on every member and after any restart.

import {
  type Position,
  positionAt,
  type Stream,
  type StreamName,
} from "../../../../state/tables/index.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { isValidName } from "../../table-names.ts";

/** @limit dynamodb: Age of a shard iterator. GetRecords refuses an older one. */
const iteratorAgeMsMax = 15 * 60 * 1000;

const sequenceNumberFormat = /^1(\d{14})(\d{16})$/;
const iteratorFormat = /^([^|]+)\|(\d{1,15})\|(\d{31})\|(\d{1,15})$/;

export interface ShardIterator extends StreamName {
  /** Of the next record. The origin stands for the oldest that is not trimmed by then. */
  readonly position: Position;
  /** By the clock of the data store. */
  readonly issuedMs: number;
}

/** boto3 refuses one of fewer than 28 characters. */
export function shardIdOf({ id, createdUnixMs }: Stream): string {
  return `shardId-${String(createdUnixMs).padStart(20, "0")}-${id.toString(16).padStart(8, "0")}`;
}

/** They sort as the records do, as text and as numbers. */
export function sequenceNumberOf({ timeMs, sequence }: Position): string {
  return `1${String(timeMs).padStart(14, "0")}${String(sequence).padStart(16, "0")}`;
}

/** Undefined for one that no stream has. */
export function parseSequenceNumber(text: string): Position | undefined {
  const [, timeMs, sequence] = sequenceNumberFormat.exec(text) ?? [];
  const position = { timeMs: Number(timeMs), sequence: Number(sequence) };
  return Number.isSafeInteger(position.sequence + 1) ? position : undefined;
}

/** No record of the stream is before it. */
export function startOf({ createdUnixMs }: Stream): Position {
  return positionAt(createdUnixMs);
}

/** It is no secret: whoever uses it must have the permission to read its table. */
export function encodeIterator(iterator: ShardIterator): string {
  const { tableName, createdUnixMs, position, issuedMs } = iterator;
  return [tableName, createdUnixMs, sequenceNumberOf(position), Math.floor(issuedMs)].join("|");
}

export function decodeIterator(text: string): ShardIterator {
  const [, tableName = "", createdUnixMs, number = "", issuedMs] = iteratorFormat.exec(text) ?? [];
  const position = parseSequenceNumber(number);
  if (position === undefined || !isValidName(tableName)) {
    throw validationError("Invalid ShardIterator");
  }
  return { tableName, createdUnixMs: Number(createdUnixMs), position, issuedMs: Number(issuedMs) };
}

export function refuseExpired({ issuedMs }: ShardIterator, nowMs: number): void {
  if (nowMs - issuedMs > iteratorAgeMsMax) {
    const message = "Iterator expired. It was created more than 15 minutes ago.";
    throw new DynamoDbError("ExpiredIteratorException", message);
  }
}
