// A consumer of a stream. It takes its iterator from member to member, and now and then asks for a
// new one from its last sequence number, as after a restart.

import { demand } from "../violation.ts";
import type { DynamoDbClient } from "./client.ts";
import type { StreamRecord } from "./goods-check.ts";

interface Page {
  readonly Records: readonly StreamRecord[];
  readonly NextShardIterator?: string;
}

export class StreamReader {
  readonly records: StreamRecord[] = [];
  #shardId: string | undefined;
  #iterator: string | undefined;

  /** Returns whether it has reached the end. */
  async read(client: DynamoDbClient, StreamArn: string): Promise<boolean> {
    if (this.#iterator === undefined || client.rng.below(4) === 0) {
      this.#iterator = await this.#newIterator(client, StreamArn);
    }
    const ShardIterator = this.#iterator;
    if (ShardIterator === undefined) {
      return false;
    }
    const input = { ShardIterator, Limit: 1 + client.rng.below(100) };
    // Wall clocks jump by an hour.
    const { reply } = await client.call<Page>("GetRecords", input, /^ExpiredIterator/);
    if (reply === undefined) {
      return false;
    }
    demand(reply.NextShardIterator !== undefined, "the shard of an enabled stream was closed");
    this.#iterator = reply.NextShardIterator;
    this.records.push(...reply.Records);
    return reply.Records.length === 0;
  }

  async #newIterator(client: DynamoDbClient, StreamArn: string): Promise<string | undefined> {
    type Description = { StreamDescription: { Shards: { ShardId: string }[] } };
    this.#shardId ??= (
      await client.call<Description>("DescribeStream", { StreamArn })
    ).reply?.StreamDescription.Shards[0]?.ShardId;
    if (this.#shardId === undefined) {
      return undefined;
    }
    const SequenceNumber = this.records.at(-1)?.dynamodb.SequenceNumber;
    const { reply } = await client.call<{ ShardIterator: string }>("GetShardIterator", {
      StreamArn,
      ShardId: this.#shardId,
      ShardIteratorType: SequenceNumber === undefined ? "TRIM_HORIZON" : "AFTER_SEQUENCE_NUMBER",
      SequenceNumber,
    });
    return reply?.ShardIterator;
  }
}
