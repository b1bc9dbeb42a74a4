// GetShardIterator and GetRecords.

import { type DataReader, readClock, toUnixMs } from "../../../../state/keyspace/index.ts";
import {
  clockSkewMsMax,
  comparePositions,
  earlierOf,
  invalidParameter,
  origin,
  type Position,
  positionAfter,
  positionAt,
  readStreamRecords,
  type Stream,
  streamLogOf,
  type StreamName,
  type StreamRecord,
  streams,
} from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { closingJson, joinJson, type JsonPart, spliceJson } from "../../json-splice.ts";
import { parseStreamArn } from "../../resource-arns.ts";
import {
  readInteger,
  readString,
  readUnixMs,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { notFound, readStreamArn } from "./describe-streams.ts";
import {
  decodeIterator,
  encodeIterator,
  parseSequenceNumber,
  refuseExpired,
  sequenceNumberOf,
  shardIdOf,
  startOf,
} from "./positions.ts";

/** @limit dynamodb: Records in a reply of GetRecords. A higher `Limit` is refused. */
const pageRecordsMax = 1_000;

const iteratorTypes = [
  "AFTER_SEQUENCE_NUMBER",
  "LATEST",
  "AT_SEQUENCE_NUMBER",
  "TRIM_HORIZON",
  "AT_TIMESTAMP",
] as const;

const eventNames = { insert: "INSERT", modify: "MODIFY", remove: "REMOVE", expire: "REMOVE" };
const expiryIdentity = { PrincipalId: "dynamodb.amazonaws.com", Type: "Service" };

interface Start {
  readonly type: (typeof iteratorTypes)[number];
  readonly sequenceNumber: string | undefined;
  readonly unixMs: number | undefined;
}

function readStart(input: Structure, violations: Violations): Start {
  const path = "shardIteratorType";
  const type = violations.oneOf(readString(input, "ShardIteratorType"), path, iteratorTypes);
  const sequenceNumber = readString(input, "SequenceNumber");
  violations.length(sequenceNumber, "sequenceNumber", 21, 40);
  const unixMs = readUnixMs(input, "Timestamp");
  return { type: violations.required(type, path), sequenceNumber, unixMs };
}

function checkStart({ type, sequenceNumber, unixMs }: Start): void {
  const isByNumber = type === "AT_SEQUENCE_NUMBER" || type === "AFTER_SEQUENCE_NUMBER";
  if (isByNumber !== (sequenceNumber !== undefined)) {
    const must = isByNumber ? "must be" : "should not be";
    throw invalidParameter(`SequenceNumber ${must} passed for this iterator type`);
  }
  if (type === "AT_TIMESTAMP" && (unixMs ?? 0) <= 0) {
    throw invalidParameter(
      "Valid timestamp must be provided when the iterator type is AT_TIMESTAMP",
    );
  }
  if (type !== "AT_TIMESTAMP" && unixMs !== undefined) {
    throw invalidParameter("Timestamp should not be passed for this iterator type");
  }
}

function existingStream(data: DataReader, name: StreamName): Stream {
  const stream = streams.find(data, name);
  if (stream === undefined) {
    throw notFound("Stream does not exist");
  }
  return stream;
}

function refuseTrimmed(position: Position, horizon: Position): void {
  if (comparePositions(position, horizon) < 0) {
    const message = "The operation attempted to read past the oldest stream record in a shard";
    throw new DynamoDbError("TrimmedDataAccessException", message);
  }
}

function positionOf(data: DataReader, stream: Stream, start: Start, nowMs: number): Position {
  const { type, sequenceNumber, unixMs } = start;
  const { horizon, end } = streamLogOf(stream.id).bounds(data);
  if (unixMs !== undefined) {
    if (unixMs > toUnixMs(readClock(data), nowMs) + clockSkewMsMax) {
      throw invalidParameter("Timestamp parameter cannot be greater than the current timestamp");
    }
    const position = earlierOf(end, positionAt(unixMs));
    return comparePositions(position, horizon) < 0 ? origin : position;
  }
  if (sequenceNumber === undefined) {
    return type === "LATEST" ? end : origin;
  }
  const at = parseSequenceNumber(sequenceNumber);
  if (!at || comparePositions(at, startOf(stream)) < 0 || comparePositions(at, end) > 0) {
    const shardId = shardIdOf(stream);
    throw validationError(`Invalid SequenceNumber ${sequenceNumber} for ShardId ${shardId}`);
  }
  const position = type === "AT_SEQUENCE_NUMBER" ? at : earlierOf(end, positionAfter(at));
  refuseTrimmed(position, horizon);
  return position;
}

export const getShardIterator: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const arn = readStreamArn(input, violations);
  const shardId = violations.required(readString(input, "ShardId"), "shardId");
  violations.length(shardId, "shardId", 28, 65);
  const start = readStart(input, violations);
  violations.throwIfAny();
  checkStart(start);
  const name = parseStreamArn(arn, region);
  return executor.read(caller, [name.tableName], (data, nowMs) => {
    const stream = existingStream(data, name);
    if (shardId !== shardIdOf(stream)) {
      throw notFound("Shard does not exist");
    }
    const position = positionOf(data, stream, start, nowMs);
    return { ShardIterator: encodeIterator({ ...name, position, issuedMs: nowMs }) };
  });
};

function recordJson(stream: Stream, record: StreamRecord, region: string): JsonPart[] {
  const { position, event, keys, newImage, oldImage } = record;
  const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");
  const outer = JSON.stringify({
    eventID: hex(position.timeMs, 12) + hex(stream.id, 8) + hex(position.sequence, 12),
    eventName: eventNames[event],
    eventVersion: "1.1",
    eventSource: "aws:dynamodb",
    awsRegion: region,
    userIdentity: event === "expire" ? expiryIdentity : undefined,
  });
  const rest = closingJson({
    ApproximateCreationDateTime: Math.floor(position.timeMs / 1000),
    SequenceNumber: sequenceNumberOf(position),
    SizeBytes: record.sizeBytes,
    StreamViewType: stream.viewType,
  });
  return [
    `${outer.slice(0, -1)},"dynamodb":{"Keys":`,
    keys,
    ...(newImage.length > 0 ? [',"NewImage":', newImage] : []),
    ...(oldImage.length > 0 ? [',"OldImage":', oldImage] : []),
    `${rest}}`,
  ];
}

export const getRecords: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const text = violations.required(readString(input, "ShardIterator"), "shardIterator");
  const limit = readInteger(input, "Limit") ?? pageRecordsMax;
  violations.length(text, "shardIterator", 1, 2048);
  violations.range(limit, "limit", 1, pageRecordsMax);
  violations.throwIfAny();
  const iterator = decodeIterator(text);
  return executor.read(caller, [iterator.tableName], (data, nowMs) => {
    refuseExpired(iterator, nowMs);
    const stream = existingStream(data, iterator);
    const { horizon, end } = streamLogOf(stream.id).bounds(data);
    const from = comparePositions(iterator.position, origin) === 0 ? horizon : iterator.position;
    refuseTrimmed(from, horizon);
    const records = readStreamRecords(data, stream.id, from, limit);
    const last = records.at(-1);
    const position = last === undefined ? end : positionAfter(last.position);
    const isOver = stream.closedUnixMs !== undefined && comparePositions(position, end) >= 0;
    const next = isOver ? undefined : encodeIterator({ ...iterator, position, issuedMs: nowMs });
    return spliceJson([
      '{"Records":[',
      ...joinJson(records.map((record) => recordJson(stream, record, region))),
      `]${closingJson({ NextShardIterator: next })}`,
    ]);
  });
};
