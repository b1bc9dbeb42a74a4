// DynamoDB's requests over HTTP/1.1 and HTTP/2: headers, connections, sizes and addresses.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import type { Socket } from "node:net";
import { crc32 } from "node:zlib";
import { DynamoDBClient, ListTablesCommand } from "@aws-sdk/client-dynamodb";
import { describe, expect, it } from "vitest";
import { MetricsText, silentLogger } from "../../../../src/base/index.ts";
import { startNode } from "../../../../src/server/index.ts";
import { startTestNode } from "../../../../src/testing/index.ts";
import { RawDynamoDb, refusalOf, sharedDynamoDb, startDynamoDb } from "../support.ts";
import { overHttp2, requestText, Wire } from "./wire.ts";

const page = "https://console.example";
const member = sharedDynamoDb({ corsOrigins: [page] });
const target = { "x-amz-target": "DynamoDB_20120810.DescribeEndpoints" };
const describeEndpoints = requestText("DescribeEndpoints");
const bytesMax = 16 * 1024 * 1024;

async function createTable(db: RawDynamoDb, TableName: string): Promise<void> {
  await db.call("CreateTable", {
    TableName,
    AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
    KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
    BillingMode: "PAY_PER_REQUEST",
  });
  await db.call("DescribeTable", { TableName });
}

function bodyOfSize(sizeBytes: number): string {
  return `{"a":"${"x".repeat(sizeBytes - 8)}"}`;
}

describe("replies", () => {
  it.each(["{}", "{", bodyOfSize(100_000)])("have a checksum and an id (%#)", async (body) => {
    const replies = await Promise.all([1, 2].map(() => member().send("DescribeEndpoints", body)));
    for (const reply of replies) {
      expect(reply.headers.get("x-amz-crc32")).toBe(String(crc32(await reply.bytes())));
      expect(reply.headers.get("content-type")).toBe("application/x-amz-json-1.0");
      expect(reply.headers.get("x-amzn-requestid")).toMatch(/^[A-Z0-9]{52}$/);
      expect(reply.headers.get("keep-alive")).toBe("timeout=65");
      expect(Date.parse(reply.headers.get("date") ?? "")).not.toBeNaN();
    }
    expect(new Set(replies.map(({ headers }) => headers.get("x-amzn-requestid"))).size).toBe(2);
  });

  it.each([
    "CreateGlobalTable",
    "EnableKinesisStreamingDestination",
    "ImportTable",
    "ExportTableToPointInTime",
    "PutResourcePolicy",
    "DescribeContributorInsights",
    "constructor",
  ])("refuse %s as unknown", async (operation) => {
    const reply = await member().send(operation);
    expect([reply.status, await reply.json()]).toMatchObject([
      400,
      { __type: "com.amazon.coral.service#UnknownOperationException" },
    ]);
  });

  it("refuse a signature that does not parse, and take none", async () => {
    for (const authorization of ["Basic abc", "AWS4-HMAC-SHA256 Credential=a/b/c/d/e"]) {
      const reply = await member().send("DescribeEndpoints", {}, { authorization });
      expect((await refusalOf(reply)).type).toBe("IncompleteSignatureException");
    }
    expect(await new Wire(member().url).send(describeEndpoints).statuses(1)).toEqual([200]);
  });
});

describe("a connection", () => {
  it("answers a pipeline in order, whatever else is in it", async () => {
    const chunked = describeEndpoints.replace(
      /Content-Length.*/s,
      "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
    );
    const absent = "GET /absent HTTP/1.1\r\nHost: a\r\n\r\n";
    const pair = describeEndpoints + requestText("Absent");
    const wire = new Wire(member().url).send(pair.repeat(20) + absent + chunked + pair);
    const pairs = Array.from({ length: 20 }, () => [200, 400]).flat();
    expect(await wire.statuses(44)).toEqual([...pairs, 404, 200, 200, 400]);
  });

  it("takes a request that is split at any byte, or arrives byte by byte", async () => {
    const [wire, witness] = [new Wire(member().url), new Wire(member().url)];
    let witnessed = 0;
    const sendAlone = async (part: string): Promise<void> => {
      wire.send(part);
      witnessed++;
      await once(witness.send(describeEndpoints).socket, "data");
    };
    for (let at = 1; at < describeEndpoints.length; at++) {
      await sendAlone(describeEndpoints.slice(0, at));
      await sendAlone(describeEndpoints.slice(at));
    }
    for (const byte of describeEndpoints) {
      await sendAlone(byte);
    }
    expect(new Set(await wire.statuses(describeEndpoints.length))).toEqual(new Set([200]));
    await witness.statuses(witnessed);
  });

  it.each([
    "Content-Length: 2\r\n",
    "Transfer-Encoding: chunked\r\n",
    "Content-Length : 0\r\n",
    "A: b\nContent-Length: 0\r\n",
  ])("refuses an ambiguous length: %j", async (header) => {
    const wire = new Wire(member().url).send(requestText("DescribeEndpoints", "{}", header));
    expect(await wire.statuses(1)).toEqual([400]);
  });

  it("changes nothing by half a request", async () => {
    const TableName = "halves";
    await createTable(member(), TableName);
    const Item = { pk: { S: "a" } };
    const put = requestText("PutItem", `${JSON.stringify({ TableName, Item })} `);
    await once(new Wire(member().url).socket.end(put.slice(0, -1)), "close");
    expect(await member().call("GetItem", { TableName, Key: Item })).toEqual({});
  });

  it("executes no further request while its client does not read", async () => {
    const TableName = "unread";
    await createTable(member(), TableName);
    const Key = { pk: { S: "a" } };
    await member().call("PutItem", { TableName, Item: { ...Key, v: { S: "x".repeat(400_000) } } });
    const wire = new Wire(member().url);
    const get = requestText("GetItem", JSON.stringify({ TableName, Key }));
    const remove = requestText("DeleteItem", JSON.stringify({ TableName, Key }));
    wire.send(get.repeat(60) + remove).socket.pause();
    const isThere = async () =>
      "Item" in (await member().call("GetItem", { TableName, Key, ProjectionExpression: "pk" }));
    for (let round = 0; round < 100; round++) {
      expect(await isThere()).toBe(true);
    }
    wire.socket.resume();
    await expect.poll(isThere).toBe(false);
    expect(new Set(await wire.statuses(61))).toEqual(new Set([200]));
    expect(wire.received.length).toBeGreaterThan(60 * 400_000);
  });

  it("is closed if its client asks for that, and when the member stops", async () => {
    const db = await startDynamoDb();
    const closing = requestText("DescribeEndpoints", "{}", "Connection: close\r\n");
    await once(new Wire(db.url).send(closing).socket, "close");
    const idle = new Wire(db.url).send(describeEndpoints);
    await idle.statuses(1);
    await Promise.all([once(idle.socket, "close"), db[Symbol.asyncDispose]()]);
  });
});

describe("a body", () => {
  it("may have 16 MiB over HTTP/1.1, and that of other paths may not", async () => {
    expect((await member().send("DescribeEndpoints", bodyOfSize(bytesMax))).status).toBe(200);
    const refused = await member().send("DescribeEndpoints", bodyOfSize(bytesMax + 1));
    expect(refused.status).toBe(413);
    expect((await refusalOf(refused)).type).toBe("RequestEntityTooLargeException");
    const put = { ":path": "/v3/kv/put" };
    expect((await overHttp2(member().url, put, bodyOfSize(3_000_000))).status).toBe(413);
  });

  it("may have 16 MiB over HTTP/2", async () => {
    expect((await overHttp2(member().url, target, bodyOfSize(bytesMax))).status).toBe(200);
    const refused = await overHttp2(member().url, target, bodyOfSize(bytesMax + 1));
    expect(refused).toEqual({ status: 413, body: expect.stringContaining("TooLarge") });
  });
});

describe("web pages", () => {
  const preflight = (origin: string) =>
    fetch(member().url, {
      method: "OPTIONS",
      headers: { origin, "access-control-request-headers": "authorization,x-amz-target" },
    });

  it("are served if their origin is listed", async () => {
    const { headers } = await preflight(page);
    expect(headers.get("access-control-allow-headers")).toBe("authorization,x-amz-target");
    const reply = await member().send("DescribeEndpoints", {}, { origin: page });
    expect([reply.status, reply.headers.get("access-control-allow-origin")]).toEqual([200, page]);
  });

  it("are refused otherwise", async () => {
    const origin = "https://other.example";
    expect((await preflight(origin)).status).toBe(403);
    expect((await member().send("DescribeEndpoints", {}, { origin })).status).toBe(403);
  });
});

describe("addresses", () => {
  it("may be for DynamoDB alone, with the shared one switched off", async () => {
    const options = { memory: true, dynamoDb: false, dynamoDbUrls: "http://127.0.0.1:0" };
    await using node = await startNode(options);
    const [url = ""] = node.dynamoDbUrls;
    expect(await new RawDynamoDb(url).call("DescribeEndpoints")).toEqual({
      Endpoints: [{ Address: new URL(url).host, CachePeriodInMinutes: 1440 }],
    });
    expect((await overHttp2(url, target, "{}")).status).toBe(200);
    expect(await (await fetch(url)).text()).toMatch(/^healthy: dynamodb\./);
    expect((await fetch(`${url}/v3/kv/range`, { method: "POST", body: "{}" })).status).toBe(400);
    expect((await new RawDynamoDb(node.clientUrl).send("DescribeEndpoints")).status).toBe(405);
    expect((await fetch(`${node.clientUrl}/version`)).status).toBe(200);
  });

  it("of a test node come with a configuration for the SDK", async () => {
    await using node = await startTestNode();
    const client = new DynamoDBClient(node.dynamoDbConfig);
    expect((await client.send(new ListTablesCommand())).TableNames).toEqual([]);
    client.destroy();
  });

  it.each([
    [true, 400],
    [false, 200],
  ])("with protectedMode %s answer a remote client with %i", async (protectedMode, status) => {
    await using db = await startDynamoDb({ protectedMode });
    const disguise = (message: unknown): void => {
      const { socket } = message as { readonly socket: Socket };
      Object.defineProperty(socket, "remoteAddress", { value: "192.0.2.7" });
    };
    subscribe("net.server.socket", disguise);
    const direct = await new Wire(db.url).send(describeEndpoints).statuses(1);
    const large = await db.send("DescribeEndpoints", bodyOfSize(100_000));
    const second = await overHttp2(db.url, target, "{}");
    unsubscribe("net.server.socket", disguise);
    expect([...direct, large.status, second.status]).toEqual([status, status, status]);
    expect(second.body.includes("protected mode")).toBe(protectedMode);
  });
});

it("throttles a client beyond its rate, counts requests, and logs slow ones", async () => {
  const lines: object[] = [];
  const logger = { ...silentLogger, warn: (fields: object) => void lines.push(fields) };
  await using db = await startDynamoDb({ requestsPerSecondMax: 1, slowRequestMs: 0 }, logger);
  const statuses = await new Wire(db.url).send(describeEndpoints.repeat(20)).statuses(20);
  const served = statuses.filter((status) => status === 200).length;
  const metrics = new MetricsText(await (await fetch(`${db.url}/metrics`)).text());
  const count = (outcome: string) =>
    metrics.sum("quorate_dynamodb_requests_total", (labels) => labels["outcome"] === outcome);
  expect([count("ok"), count("ThrottlingException")]).toEqual([served, 20 - served]);
  expect(served).toBeGreaterThan(0);
  expect(lines).toContainEqual(expect.objectContaining({ method: "dynamodb DescribeEndpoints" }));
});

it("counts tables, items and their bytes", async () => {
  await using db = await startDynamoDb();
  for (const TableName of ["one", "two"]) {
    await createTable(db, TableName);
    for (const S of ["a", "b"]) {
      await db.call("PutItem", { TableName, Item: { pk: { S }, text: { S: "x".repeat(1_000) } } });
    }
  }
  const metrics = new MetricsText(await (await fetch(`${db.url}/metrics`)).text());
  const gauge = (name: string) => metrics.sum(`quorate_dynamodb_${name}`);
  expect([gauge("tables"), gauge("items")]).toEqual([2, 4]);
  expect(gauge("size_in_use_bytes")).toBeGreaterThan(4_000);
  expect(gauge("quota_bytes")).toBeGreaterThan(0);
});
