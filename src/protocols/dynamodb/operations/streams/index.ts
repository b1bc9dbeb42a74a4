// The operations of DynamoDB Streams.

import type { Handlers } from "../../context.ts";
import { describeStream, listStreams } from "./describe-streams.ts";
import { getRecords, getShardIterator } from "./read-streams.ts";

export const streamOperations: Handlers = {
  ListStreams: listStreams,
  DescribeStream: describeStream,
  GetShardIterator: getShardIterator,
  GetRecords: getRecords,
};
