// ListStreams and DescribeStream.

import type { DataReader } from "../../../../state/keyspace/index.ts";
import { findTable, type Stream, streamLogOf, streams } from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { DynamoDbError, validationError } from "../../errors.ts";
import { parseStreamArn, streamArn, streamLabel } from "../../resource-arns.ts";
import { isValidName } from "../../table-names.ts";
import {
  readInteger,
  readString,
  readStructure,
  type Structure,
  Violations,
} from "../../validation/index.ts";
import { listResources, pageResourcesMax } from "../list-resources.ts";
import { describeKeys, secondsOf } from "../tables/description.ts";
import { sequenceNumberOf, shardIdOf, startOf } from "./positions.ts";

export function notFound(detail: string): DynamoDbError {
  return new DynamoDbError("ResourceNotFoundException", `Requested resource not found: ${detail}`);
}

export function readStreamArn(input: Structure, violations: Violations): string {
  const arn = violations.required(readString(input, "StreamArn"), "streamArn");
  violations.length(arn, "streamArn", 37, 1024);
  return arn;
}

function summaryOf({ tableName, createdUnixMs }: Stream, region: string) {
  return {
    StreamArn: streamArn(region, tableName, createdUnixMs),
    StreamLabel: streamLabel(createdUnixMs),
    TableName: tableName,
  };
}

export const listStreams: Handler = async (input, context) => {
  const { region } = context;
  const violations = new Violations();
  const tableName = readString(input, "TableName");
  const limit = readInteger(input, "Limit") ?? pageResourcesMax;
  const start = readString(input, "ExclusiveStartStreamArn");
  if (tableName !== undefined && !isValidName(tableName)) {
    throw validationError(
      "TableName must be at least 3 characters long and at most 255 characters long",
    );
  }
  violations.range(limit, "limit", 1);
  violations.length(start, "exclusiveStartStreamArn", 37, 1024);
  violations.throwIfAny();
  const { found, last } = await listResources(context, streams, {
    tableName,
    after: start === undefined ? undefined : parseStreamArn(start, region),
    limit: Math.min(limit, pageResourcesMax),
  });
  return {
    Streams: found.map((stream) => summaryOf(stream, region)),
    LastEvaluatedStreamArn: last && summaryOf(last, region).StreamArn,
  };
};

function statusOf(data: DataReader, stream: Stream): string {
  if (stream.closedUnixMs !== undefined) {
    return "DISABLED";
  }
  const table = findTable(data, stream.tableName);
  return table?.transition === "CREATING" ? "ENABLING" : "ENABLED";
}

function describeShard(data: DataReader, stream: Stream): object {
  const isClosed = stream.closedUnixMs !== undefined;
  return {
    ShardId: shardIdOf(stream),
    SequenceNumberRange: {
      StartingSequenceNumber: sequenceNumberOf(startOf(stream)),
      EndingSequenceNumber: isClosed
        ? sequenceNumberOf(streamLogOf(stream.id).bounds(data).end)
        : undefined,
    },
  };
}

/** Whether only the children of a shard are asked for. The one shard never has any. */
function readShardFilter(input: Structure, violations: Violations): boolean {
  const filter = readStructure(input, "ShardFilter");
  if (filter !== undefined) {
    const type = violations.required(readString(filter, "Type"), "shardFilter.type");
    violations.oneOf(type, "shardFilter.type", ["CHILD_SHARDS"]);
    const shardId = violations.required(readString(filter, "ShardId"), "shardFilter.shardId");
    violations.length(shardId, "shardFilter.shardId", 28, 65);
  }
  return filter !== undefined;
}

export const describeStream: Handler = (input, { executor, caller, region }) => {
  const violations = new Violations();
  const arn = readStreamArn(input, violations);
  const start = readString(input, "ExclusiveStartShardId");
  const wantsChildren = readShardFilter(input, violations);
  violations.range(readInteger(input, "Limit"), "limit", 1);
  violations.length(start, "exclusiveStartShardId", 28, 65);
  violations.throwIfAny();
  const name = parseStreamArn(arn, region);
  return executor.read(caller, [name.tableName], (data) => {
    const stream = streams.find(data, name);
    if (stream === undefined) {
      throw notFound(`Stream: ${arn} not found`);
    }
    const status = statusOf(data, stream);
    const hasShard = status !== "ENABLING" && !wantsChildren && shardIdOf(stream) > (start ?? "");
    return {
      StreamDescription: {
        ...summaryOf(stream, region),
        StreamStatus: status,
        StreamViewType: stream.viewType,
        CreationRequestDateTime: secondsOf(stream.createdUnixMs),
        KeySchema: describeKeys(stream),
        Shards: hasShard ? [describeShard(data, stream)] : [],
      },
    };
  });
};
