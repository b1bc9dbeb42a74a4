// Query, Scan and SearchVectors through the API: their replies, their prices and their errors.

import { beforeAll, describe, expect, it } from "vitest";
import { type Json, sharedDynamoDb } from "./support.ts";

const member = sharedDynamoDb();

const TableName = "orders";
const orderCount = 700;

interface PageReply {
  readonly Items: Json[];
  readonly LastEvaluatedKey?: Json;
}

function keysOf(hash: readonly string[], range: readonly string[]): Json[] {
  return [
    ...hash.map((AttributeName) => ({ AttributeName, KeyType: "HASH" })),
    ...range.map((AttributeName) => ({ AttributeName, KeyType: "RANGE" })),
  ];
}

function orderOf(number: number): Json {
  return {
    buyer: { S: "ann" },
    id: { N: `${number}` },
    price: { N: `${number % 10}` },
    shop: { S: number % 2 === 0 ? "even" : "odd" },
    ["__proto__"]: { S: `"é${number}"` },
    ...(number < 6 && { taste: { L: [{ N: `${number}` }, { N: "0.5" }] } }),
  };
}

beforeAll(async () => {
  const types = { buyer: "S", id: "N", price: "N", shop: "S" };
  const Projection = { ProjectionType: "KEYS_ONLY" };
  await member().call("CreateTable", {
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: Object.entries(types).map(([AttributeName, AttributeType]) => ({
      AttributeName,
      AttributeType,
    })),
    KeySchema: keysOf(["buyer"], ["id"]),
    LocalSecondaryIndexes: [
      { IndexName: "by-price", KeySchema: keysOf(["buyer"], ["price"]), Projection },
    ],
    GlobalSecondaryIndexes: [
      { IndexName: "by-shop", KeySchema: keysOf(["shop"], ["price", "id"]), Projection },
    ],
    VectorIndexes: [
      {
        IndexName: "by-taste",
        VectorAttribute: { AttributeName: "taste" },
        Dimensions: 2,
        DistanceFunction: "EUCLIDEAN",
        Projection,
        SearchSchema: [
          { AttributeName: "shop", SearchSchemaElementType: "HASH" },
          { AttributeName: "price", SearchSchemaElementType: "INLINE_FILTER" },
        ],
      },
    ],
  });
  await member().call("DescribeTable", { TableName });
  for (let first = 0; first < orderCount; first += 25) {
    const puts = Array.from({ length: 25 }, (_, at) => ({
      PutRequest: { Item: orderOf(first + at) },
    }));
    await member().call("BatchWriteItem", { RequestItems: { [TableName]: puts } });
  }
});

const values: Readonly<Record<string, Json>> = {
  ":ann": { S: "ann" },
  ":even": { S: "even" },
  ":empty": { S: "" },
  ":two": { N: "2" },
  ":nearlyTwo": { N: "2.00000000000000001" },
};

/** With the values that its expressions name. */
function requestOf(members: Json): Json {
  const used = Object.entries(values).filter(([name]) => JSON.stringify(members).includes(name));
  const ExpressionAttributeValues = used.length === 0 ? undefined : Object.fromEntries(used);
  return { TableName, ExpressionAttributeValues, ...members };
}

const ofAnn = { KeyConditionExpression: "buyer = :ann" };
const ofShop = { IndexName: "by-shop", KeyConditionExpression: "shop = :even" };

describe("Query", () => {
  it("returns the items as they were put, on a page of several chunks", async () => {
    const reply = await member().call("Query", requestOf(ofAnn));
    const Items = Array.from({ length: orderCount }, (_, at) => orderOf(at));
    expect(JSON.stringify(reply)).toBe(
      JSON.stringify({ Items, Count: orderCount, ScannedCount: orderCount }),
    );
  });

  it("limits before it filters, and filters before it projects", async () => {
    const members = { FilterExpression: "shop = :even", ProjectionExpression: "id", Limit: 3 };
    const request = requestOf({ ...ofAnn, ...members, ScanIndexForward: false });
    expect(await member().call("Query", request)).toEqual({
      Items: [{ id: { N: "698" } }],
      Count: 1,
      ScannedCount: 3,
      LastEvaluatedKey: { buyer: { S: "ann" }, id: { N: "697" } },
    });
  });

  it("counts without items", async () => {
    const KeyConditionExpression = "shop = :even AND price = :two AND id > :two";
    const request = requestOf({ ...ofShop, KeyConditionExpression, Select: "COUNT" });
    expect(await member().call("Query", request)).toEqual({ Count: 69, ScannedCount: 69 });
  });

  it("fetches what a local index lacks, and charges each item to the table", async () => {
    const members = { IndexName: "by-price", ProjectionExpression: "shop", Limit: 4 };
    const request = requestOf({ ...ofAnn, ...members, ReturnConsumedCapacity: "INDEXES" });
    expect(await member().call("Query", request)).toMatchObject({
      Items: Array.from({ length: 4 }, () => ({ shop: { S: "even" } })),
      ConsumedCapacity: {
        CapacityUnits: 2.5,
        Table: { CapacityUnits: 2 },
        LocalSecondaryIndexes: { "by-price": { CapacityUnits: 0.5 } },
      },
    });
  });

  const startAt = (buyer: string): Json => ({ buyer: { S: buyer }, id: { N: "1" } });
  it.each<[Json, string]>([
    [{ KeyConditionExpression: "id = :two" }, "missed key schema element: buyer"],
    [{ KeyConditionExpression: "buyer = :ann AND price = :two" }, "missed key schema element: id"],
    [{ KeyConditionExpression: "buyer > :ann" }, "Query key condition not supported"],
    [{ KeyConditionExpression: "buyer = :two" }, "type does not match schema type"],
    [{ KeyConditionExpression: "buyer = :empty" }, "cannot contain an empty string value"],
    [{ ...ofShop, KeyConditionExpression: "shop = :even AND id = :two" }, "attributes price must"],
    [{ ...ofAnn, FilterExpression: "id = :two" }, "Primary key attribute: id"],
    [{ ...ofAnn, IndexName: "by-nothing" }, "does not have the specified index: by-nothing"],
    [{ ...ofAnn, IndexName: "by-taste" }, "Query operation not supported on this index type"],
    [{ ...ofAnn, ExclusiveStartKey: { buyer: { S: "ann" } } }, "starting key is invalid"],
    [{ ...ofAnn, ExclusiveStartKey: startAt("bob") }, "outside query boundaries"],
    [
      { KeyConditionExpression: "buyer = :ann AND id > :two", ExclusiveStartKey: startAt("ann") },
      "does not match the range key predicate",
    ],
    [{ ...ofShop, ConsistentRead: true }, "Consistent reads are not supported"],
    [{ ...ofShop, Select: "ALL_ATTRIBUTES" }, "its projection type is not ALL"],
    [{ ...ofShop, ProjectionExpression: "id, taste" }, "does not project [taste]"],
    [{ ...ofShop, FilterExpression: "attribute_exists(taste)" }, "filter attributes: [taste]"],
    [{ ...ofAnn, Select: "COUNT", ProjectionExpression: "id" }, "only the Count"],
    [{ ...ofAnn, Limit: 0 }, "Value at 'Limit' failed"],
  ])("refuses %j", async (members, text) => {
    expect(await member().refusal("Query", requestOf(members))).toEqual({
      type: "ValidationException",
      message: expect.stringContaining(text) as string,
    });
  });
});

describe("Scan", () => {
  it("pays for each of AWS's four partitions that it passes", async () => {
    const members = { IndexName: "by-price", Select: "COUNT", ReturnConsumedCapacity: "TOTAL" };
    const unitsOf = async (operation: string, more: Json): Promise<number> => {
      const request = requestOf({ ...members, ...more, ConsistentRead: true });
      type Reply = { readonly ConsumedCapacity: { readonly CapacityUnits: number } };
      return (await member().call<Reply>(operation, request)).ConsumedCapacity.CapacityUnits;
    };
    expect(await unitsOf("Scan", {})).toBe((await unitsOf("Query", ofAnn)) + 3);
  });

  it("refuses the start key of another segment", async () => {
    const [first, second] = await Promise.all(
      [0, 1].map((Segment) =>
        member().call<PageReply>("Scan", { TableName, Segment, TotalSegments: 2, Limit: 1 }),
      ),
    );
    const ExclusiveStartKey = first?.LastEvaluatedKey ?? second?.LastEvaluatedKey;
    const Segment = first?.LastEvaluatedKey === undefined ? 0 : 1;
    const request = { TableName, Segment, TotalSegments: 2, ExclusiveStartKey };
    expect((await member().refusal("Scan", request)).message).toContain("with correct Segment");
  });
});

describe("SearchVectors", () => {
  const searchOf = (SearchConditionExpression: string | undefined, more: Json = {}): Json =>
    requestOf({
      IndexName: "by-taste",
      SearchVector: [{ N: "3.5" }, { N: "0.5" }],
      TopK: 2,
      SearchConditionExpression,
      ...more,
    });

  it("returns the nearest items of a partition, with what the index projects", async () => {
    const itemOf = (N: string): Json => ({
      buyer: { S: "ann" },
      id: { N },
      price: { N },
      shop: { S: "even" },
    });
    expect(await member().call("SearchVectors", searchOf("shop = :even"))).toEqual({
      SearchResults: [
        { Item: itemOf("4"), Score: 0.5 },
        { Item: itemOf("2"), Score: 1.5 },
      ],
    });
  });

  it("filters by numbers as doubles, and returns the vector if it is asked for", async () => {
    const more = { ProjectionExpression: "taste", ReturnConsumedCapacity: "TOTAL" };
    const request = searchOf("NOT price <> :nearlyTwo AND shop = :even", more);
    expect(await member().call("SearchVectors", request)).toEqual({
      SearchResults: [{ Item: { taste: { L: [{ N: "2.0" }, { N: "0.5" }] } }, Score: 1.5 }],
      ConsumedCapacity: { VectorSearchRequestBytes: 1024 },
    });
  });

  it.each<[string | undefined, Json, string]>([
    [undefined, {}, "must be provided when SearchSchema has a HASH key"],
    ["price = :two", {}, "must have all HASH attributes"],
    ["shop = :even OR price = :two", {}, "not inside OR or NOT; HASH attribute: shop"],
    ["shop = :even AND shop = :ann", {}, "only one condition on the HASH attribute"],
    ["shop = :two", {}, "(N) does not match type in search schema (S)"],
    ["shop = :even AND id = :two", {}, "Invalid attribute: id"],
    ["shop = :even AND price.net = :two", {}, "conditions on nested attributes"],
    ["shop = :even AND price = id", {}, "Multiple attribute names used in one condition"],
    ["shop = :even", { SearchVector: [{ N: "1" }] }, "dimension 1 does not match"],
    ["shop = :even", { SearchVector: [{ N: "1" }, { N: "1e39" }] }, "contains invalid values"],
    ["shop = :even", { TopK: 101 }, "out of valid range"],
    ["shop = :even", { TopK: undefined }, "missing field `TopK`"],
    ["shop = :even", { IndexName: "by-shop" }, "not supported on this index type"],
  ])("refuses %s with %j", async (condition, more, text) => {
    expect(await member().refusal("SearchVectors", searchOf(condition, more))).toEqual({
      type: "ValidationException",
      message: expect.stringContaining(text) as string,
    });
  });

  it.each<[Json, string]>([
    [{ taste: { L: [{ N: "1" }] } }, "Expected: 2, Actual: 1 IndexName: by-taste"],
    [{ taste: { L: [{ N: "1" }, { N: "1e39" }] } }, "Invalid type for parameter taste[1]"],
    [{ taste: { NS: ["1", "2"] } }, "32-bit floating point number list"],
  ])("has a put of %j refused", async (attributes, text) => {
    const Item = { ...orderOf(0), ...attributes };
    expect((await member().refusal("PutItem", { TableName, Item })).message).toContain(text);
  });
});
