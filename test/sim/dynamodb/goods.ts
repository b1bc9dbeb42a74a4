// A table with indexes, a stream and a time to live, whose items clients put, update and delete.

import type { Rng } from "../../../src/base/index.ts";
import { stepRecordsMax } from "../../../src/state/tables/maintenance/job.ts";
import type { Marks } from "../marks.ts";
import { pick } from "../options.ts";
import { wallClockStartMs } from "../process.ts";
import { demand } from "../violation.ts";
import type { DynamoDbClient } from "./client.ts";
import {
  faultOfIndex,
  faultOfStream,
  type Good,
  placeOf,
  type StreamRecord,
  type Write,
} from "./goods-check.ts";
import { goodsTable, indexPlans } from "./tables.ts";

/** Longer than any run, and than any error of a clock in it. */
const longLifeSeconds = 30 * 24 * 3600;

const shelfCount = 3;
const batchItemsMax = 25;

function keyOf(rng: Rng, shelf = rng.below(shelfCount), slot = rng.below(5)): Good {
  return { shelf: { S: `shelf${shelf}` }, slot: { N: String(slot) } };
}

/** Few values, so that a write often gives an attribute the value that it has. */
function attributesOf({ rng, nowMs }: DynamoDbClient): Good {
  const lifeSeconds = pick(rng, [-1, 1, 4, longLifeSeconds]);
  const all = {
    colour: { S: pick(rng, ["red", "blue"]) },
    maker: { S: pick(rng, ["acme", "zenith"]) },
    price: { N: pick(rng, ["-1", "2.5", "30"]) },
    expires: { N: String(Math.round((wallClockStartMs + nowMs) / 1000) + lifeSeconds) },
  };
  return Object.fromEntries(
    Object.entries(all).filter(([name]) => rng.below(4) < (name === "expires" ? 1 : 3)),
  );
}

function isShortLived(good: Good): boolean {
  return Number(good["expires"]?.N) < wallClockStartMs / 1000 + longLifeSeconds;
}

export class Goods {
  readonly #marks: Marks;
  readonly #writes: Write[] = [];
  /** Items that are yet to be put once, in front of those that change. */
  #stockCount: number;

  /** A large table takes a job more than one step, so writes and faults fall between them. */
  constructor(marks: Marks, isLarge: boolean) {
    this.#marks = marks;
    this.#stockCount = isLarge ? stepRecordsMax + 2 * batchItemsMax : 0;
  }

  play(client: DynamoDbClient): Promise<void> {
    const { rng } = client;
    if (this.#stockCount > 0) {
      const keys = Array.from({ length: batchItemsMax }, (_, at) => this.#stockCount + at);
      this.#stockCount -= batchItemsMax;
      return this.#putAll(
        client,
        keys.map((at) => keyOf(rng, at % shelfCount, -at)),
      );
    }
    const kind = rng.below(8);
    if (kind < 2) {
      return this.#put(client);
    }
    if (kind < 6) {
      return this.#update(client);
    }
    return kind === 6 ? this.#delete(client) : this.#putAll(client, [keyOf(rng, 0), keyOf(rng, 1)]);
  }

  /** Its outcome is unknown until the call ends. */
  #begin(client: DynamoDbClient, key: Good, kind: "write" | "delete" | "batch"): Write {
    const write: Write = {
      place: placeOf(key),
      stamp: kind === "delete" ? undefined : `write${this.#writes.length}`,
      call: { callMs: client.nowMs, returnMs: Infinity },
      returnsOld: kind !== "batch",
    };
    this.#writes.push(write);
    return write;
  }

  async #put(client: DynamoDbClient): Promise<void> {
    const key = keyOf(client.rng);
    const write = this.#begin(client, key, "write");
    const Item = { ...key, ...attributesOf(client), stamp: { S: write.stamp } };
    const input = { TableName: goodsTable, Item, ReturnValues: "ALL_OLD" };
    write.call = await client.call("PutItem", input);
  }

  async #update(client: DynamoDbClient): Promise<void> {
    const { rng } = client;
    const Key = keyOf(rng);
    const write = this.#begin(client, Key, "write");
    const values = Object.entries({ ...attributesOf(client), stamp: { S: write.stamp } });
    const removed = pick(rng, ["colour", "maker", "price", "expires"]);
    const set = values.filter(([name]) => name === "stamp" || (name !== removed && rng.below(2)));
    const assignments = set.map(([name]) => `${name} = :${name}`).join(", ");
    const input = {
      TableName: goodsTable,
      Key,
      UpdateExpression: `SET ${assignments}${rng.below(2) ? ` REMOVE ${removed}` : ""}`,
      ConditionExpression: rng.below(4) === 0 ? "attribute_exists(colour)" : undefined,
      ExpressionAttributeValues: Object.fromEntries(set.map(([name, it]) => [`:${name}`, it])),
      ReturnValues: "ALL_OLD",
    };
    const expected = input.ConditionExpression ? /^ConditionalCheckFailed/ : undefined;
    write.call = await client.call("UpdateItem", input, expected);
  }

  async #delete(client: DynamoDbClient): Promise<void> {
    const Key = keyOf(client.rng);
    const write = this.#begin(client, Key, "delete");
    const input = { TableName: goodsTable, Key, ReturnValues: "ALL_OLD" };
    write.call = await client.call("DeleteItem", input);
  }

  async #putAll(client: DynamoDbClient, keys: readonly Good[]): Promise<void> {
    const writes = keys.map((key) => this.#begin(client, key, "batch"));
    const requests = keys.map((key, at) => ({
      PutRequest: { Item: { ...key, ...attributesOf(client), stamp: { S: writes[at]!.stamp } } },
    }));
    const call = await client.call<object>("BatchWriteItem", {
      RequestItems: { [goodsTable]: requests },
    });
    for (const write of writes) {
      write.call = call;
    }
  }

  /** The items, once those that were to expire have gone and nothing changes any more. */
  async settledItems(client: DynamoDbClient): Promise<readonly Good[]> {
    return client.until("the end of expired items", async () => {
      const goods = await client.scan<Good>({ TableName: goodsTable });
      return !goods.some(isShortLived) && goods;
    });
  }

  async checkIndexes(client: DynamoDbClient, goods: readonly Good[]): Promise<void> {
    for (const plan of indexPlans) {
      const entries = await client.scan<Good>({ TableName: goodsTable, IndexName: plan.name });
      const fault = faultOfIndex(plan, entries, goods);
      demand(fault === undefined, () => fault!);
      this.#marks.count("dynamodb index entry compared", entries.length);
    }
  }

  checkStream(records: readonly StreamRecord[], goods: readonly Good[]): void {
    const fault = faultOfStream(records, this.#writes, goods);
    demand(fault === undefined, () => fault!);
    this.#marks.count("dynamodb stream record compared", records.length);
    this.#marks.count("dynamodb item expired", records.filter((it) => it.userIdentity).length);
  }
}
