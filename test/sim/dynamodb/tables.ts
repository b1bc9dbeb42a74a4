// The tables of a run, and the client that makes them. It also builds an index while others write,
// drops it, and builds it anew.

import type { Marks } from "../marks.ts";
import type { DynamoDbClient } from "./client.ts";

export const bankTable = "bank";
export const goodsTable = "goods";
export const goodsKey = ["shelf", "slot"];

export interface IndexPlan {
  readonly name: string;
  readonly key: readonly string[];
  /** Beside the keys; undefined for all. */
  readonly projected?: readonly string[];
}

const localIndex: IndexPlan = { name: "by-price", key: ["shelf", "price"], projected: [] };
const globalIndex: IndexPlan = { name: "by-colour", key: ["colour"] };
const onlineIndex: IndexPlan = { name: "by-maker", key: ["maker", "price"], projected: ["stamp"] };
export const indexPlans = [localIndex, globalIndex, onlineIndex];

function attributesOf(names: readonly string[]): object[] {
  return names.map((AttributeName) => ({
    AttributeName,
    AttributeType: ["slot", "price"].includes(AttributeName) ? "N" : "S",
  }));
}

function keySchemaOf(names: readonly string[]): object[] {
  return names.map((AttributeName, at) => ({ AttributeName, KeyType: at ? "RANGE" : "HASH" }));
}

function definitionOf({ name, key, projected }: IndexPlan): object {
  const Projection = projected?.length
    ? { ProjectionType: "INCLUDE", NonKeyAttributes: projected }
    : { ProjectionType: projected ? "KEYS_ONLY" : "ALL" };
  return { IndexName: name, KeySchema: keySchemaOf(key), Projection };
}

const definitions = [
  {
    TableName: bankTable,
    AttributeDefinitions: attributesOf(["id"]),
    KeySchema: keySchemaOf(["id"]),
  },
  {
    TableName: goodsTable,
    AttributeDefinitions: attributesOf([...goodsKey, "price", "colour"]),
    KeySchema: keySchemaOf(goodsKey),
    LocalSecondaryIndexes: [definitionOf(localIndex)],
    GlobalSecondaryIndexes: [definitionOf(globalIndex)],
    StreamSpecification: { StreamEnabled: true, StreamViewType: "NEW_AND_OLD_IMAGES" },
  },
];

interface Description {
  readonly TableStatus: string;
  readonly LatestStreamArn?: string;
  readonly GlobalSecondaryIndexes?: readonly { IndexName: string; IndexStatus: string }[];
}

/** An earlier call of unknown outcome may have done the same, or be doing it just now. */
const overtaken = /^(?:ResourceInUse|ResourceNotFound|LimitExceeded)|already/;

export class Tables {
  readonly #marks: Marks;
  #activeCount = 0;
  #hasTimeToLive = false;
  streamArn: string | undefined;

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  get areActive(): boolean {
    return this.#activeCount === definitions.length;
  }

  async play(client: DynamoDbClient): Promise<void> {
    await this.#create(client);
    if (this.areActive && client.rng.below(3) === 0) {
      await this.#enableTimeToLive(client);
      await this.#changeIndex(client, client.rng.below(4) === 0);
    }
  }

  /** Does what the run has not got to. */
  async settle(client: DynamoDbClient): Promise<void> {
    await client.until("the tables", () => this.#create(client));
    await client.until("the time to live", () => this.#enableTimeToLive(client));
    await client.until("the online index", () => this.#changeIndex(client, false));
  }

  async #describe(client: DynamoDbClient, TableName: string): Promise<Description | undefined> {
    const missing = this.areActive ? undefined : /^ResourceNotFound/;
    const call = await client.call<{ Table: Description }>("DescribeTable", { TableName }, missing);
    return call.reply?.Table;
  }

  async #create(client: DynamoDbClient): Promise<boolean> {
    for (const definition of definitions.slice(this.#activeCount)) {
      const input = { ...definition, BillingMode: "PAY_PER_REQUEST" };
      await client.call("CreateTable", input, /^ResourceInUse/);
      const table = await this.#describe(client, definition.TableName);
      if (table?.TableStatus !== "ACTIVE") {
        return false;
      }
      this.streamArn = table.LatestStreamArn;
      this.#activeCount = definitions.indexOf(definition) + 1;
    }
    return true;
  }

  /** Items are there by then, so some deadlines are found by a job and others by their writes. */
  async #enableTimeToLive(client: DynamoDbClient): Promise<boolean> {
    if (!this.#hasTimeToLive) {
      const TimeToLiveSpecification = { Enabled: true, AttributeName: "expires" };
      const input = { TableName: goodsTable, TimeToLiveSpecification };
      const { reply, refusal } = await client.call("UpdateTimeToLive", input, overtaken);
      this.#hasTimeToLive ||= reply !== undefined || /already enabled/.test(refusal ?? "");
    }
    return this.#hasTimeToLive;
  }

  /** Returns whether the online index was seen to be active. */
  async #changeIndex(client: DynamoDbClient, mayDrop: boolean): Promise<boolean> {
    const table = await this.#describe(client, goodsTable);
    const index = table?.GlobalSecondaryIndexes?.find((it) => it.IndexName === onlineIndex.name);
    const isActive = index?.IndexStatus === "ACTIVE";
    if (table !== undefined && (index === undefined || (isActive && mayDrop))) {
      const change = isActive
        ? { GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: onlineIndex.name } }] }
        : {
            AttributeDefinitions: attributesOf(onlineIndex.key),
            GlobalSecondaryIndexUpdates: [{ Create: definitionOf(onlineIndex) }],
          };
      const input = { TableName: goodsTable, ...change };
      const { reply } = await client.call("UpdateTable", input, overtaken);
      this.#marks.count(`dynamodb index ${isActive ? "dropped" : "added"}`, reply ? 1 : 0);
    }
    return isActive;
  }
}
