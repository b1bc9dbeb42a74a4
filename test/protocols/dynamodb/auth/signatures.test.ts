// With users, a request must be signed with an access key, and its user's roles must permit it.

import { createHash, createHmac } from "node:crypto";
import {
  CreateTableCommand,
  DeleteTableCommand,
  DescribeTableCommand,
  DynamoDBClient,
  GetItemCommand,
  ListTablesCommand,
  PutItemCommand,
} from "@aws-sdk/client-dynamodb";
import { SignatureV4 } from "@smithy/signature-v4";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Client, connect, keyBytes } from "../../../../src/client/transport/index.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { PermissionType } from "../../../../src/wire/index.ts";
import { control, printed } from "../../../support/control.ts";
import { overHttp2 } from "../front-end/wire.ts";
import { refusalOf } from "../support.ts";

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

let cluster: TestCluster;
let leader: TestMember;
let follower: TestMember;
let root: Client;
let rootKey: Credentials;

const Key = { pk: { S: "a" } };
const listTables = "DynamoDB_20120810.ListTables";

async function keyOf(user: string): Promise<Credentials> {
  const { id, secret } = await root.accessKeyCreate({ user });
  return { accessKeyId: id, secretAccessKey: secret };
}

function sdk(credentials: Credentials, member = follower): DynamoDBClient {
  const client = new DynamoDBClient({ ...member.dynamoDbConfig, credentials });
  onTestFinished(() => client.destroy());
  return client;
}

async function addUser(name: string, grants: Record<string, number> = {}): Promise<Credentials> {
  await root.userAdd({ name, options: { noPassword: true } });
  await root.roleAdd({ name });
  await root.userGrantRole({ user: name, role: name });
  for (const [table, permType] of Object.entries(grants)) {
    const perm = { permType, key: keyBytes(`dynamodb/${table}`), rangeEnd: new Uint8Array() };
    await root.roleGrantPermission({ name, perm });
  }
  return keyOf(name);
}

function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "ok",
    (error: Error) => error.name,
  );
}

beforeAll(async () => {
  cluster = await startTestCluster(3, { electionTimeoutMs: 2_000 });
  leader = await cluster.leader();
  follower = cluster.members.find((member) => member !== leader) as TestMember;
  await using anybody = connect({ endpoints: [leader.endpoint] });
  await anybody.userAdd({ name: "root", password: "rootpass" });
  await anybody.userGrantRole({ user: "root", role: "root" });
  await anybody.authEnable();
  root = connect({
    endpoints: [leader.endpoint],
    auth: { username: "root", password: "rootpass" },
  });
  rootKey = await keyOf("root");
  const client = new DynamoDBClient({ ...leader.dynamoDbConfig, credentials: rootKey });
  for (const TableName of ["orders", "prices", "secrets"]) {
    await client.send(
      new CreateTableCommand({
        TableName,
        AttributeDefinitions: [{ AttributeName: "pk", AttributeType: "S" }],
        KeySchema: [{ AttributeName: "pk", KeyType: "HASH" }],
        BillingMode: "PAY_PER_REQUEST",
      }),
    );
    await client.send(new DescribeTableCommand({ TableName }));
  }
  client.destroy();
});

afterAll(async () => {
  root.close();
  await cluster.close();
});

class Sha256 {
  readonly #hash;

  constructor(key?: unknown) {
    this.#hash = key === undefined ? createHash("sha256") : createHmac("sha256", key as string);
  }

  update(data: unknown): void {
    this.#hash.update(data as string);
  }

  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }
}

describe("a signature", () => {
  const signer = (service = "dynamodb") =>
    new SignatureV4({ service, region: "localhost", credentials: rootKey, sha256: Sha256 });
  const request = (body = "{}", headers: Record<string, string> = {}) => ({
    method: "POST",
    protocol: "http:",
    hostname: "127.0.0.1",
    path: "/",
    headers: { host: follower.endpoint, "x-amz-target": listTables, ...headers },
    body,
  });
  const inMinutes = (minutes: number) => ({ signingDate: new Date(Date.now() + minutes * 60_000) });

  async function send(signed: {
    readonly headers: Record<string, string>;
    readonly query?: object;
    readonly body?: string;
  }): Promise<string> {
    const query = new URLSearchParams(
      Object.entries(signed.query ?? {}).flatMap(([name, values]: [string, string | string[]]) =>
        [values].flat().map((value): [string, string] => [name, value]),
      ),
    );
    const url = `${follower.clientUrl}/${query.size > 0 ? `?${query.toString()}` : ""}`;
    const reply = await fetch(url, {
      method: "POST",
      headers: signed.headers,
      body: signed.body ?? "",
    });
    const { type, message } = reply.ok ? { type: "ok", message: "" } : await refusalOf(reply);
    return `${type} ${message}`.trim();
  }

  it("holds in a header and in a query string, for a large body, and over HTTP/2", async () => {
    expect(await send(await signer().sign(request()))).toBe("ok");
    expect(await send(await signer().presign(request()))).toBe("ok");
    const unhoistableHeaders = new Set(["x-amz-target"]);
    expect(await send(await signer().presign(request(), { unhoistableHeaders }))).toBe("ok");
    expect(await send(await signer().sign(request(`{${" ".repeat(300_000)}}`)))).toBe("ok");
    const { host: _, ...headers } = (await signer().sign(request())).headers;
    expect((await overHttp2(follower.clientUrl, headers, "{}")).status).toBe(200);
  });

  it("covers each value of a parameter that is repeated", async () => {
    const a = Array.from({ length: 1_000 }, (_, at) => String(at));
    const signed = await signer().sign({ ...request(), query: { a } });
    expect(await send(signed)).toBe("ok");
    expect(await send({ ...signed, query: { a: a.slice(0, -1) } })).toMatch(/^InvalidSignature/);
  });

  it("covers the body and the operation", async () => {
    const mismatch = /^InvalidSignatureException The request signature we calculated/;
    const other = { "x-amz-target": "DynamoDB_20120810.DescribeLimits" };
    const signed = await signer().sign(request());
    expect(await send({ ...signed, body: "{ }" })).toMatch(mismatch);
    expect(await send({ ...signed, headers: { ...signed.headers, ...other } })).toMatch(mismatch);
    const unsignedBody = request("{}", { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" });
    expect(await send(await signer().sign(unsignedBody))).toMatch(mismatch);
    const incomplete = /^IncompleteSignatureException 'X-Amz-Target' must be/;
    const unsignableHeaders = new Set(["x-amz-target"]);
    expect(await send(await signer().sign(request(), { unsignableHeaders }))).toMatch(incomplete);
    expect(await send({ ...(await signer().presign(request())), headers: other })).toMatch(
      incomplete,
    );
  });

  it("is for this service, and valid for 15 minutes or as a presigned URL says", async () => {
    expect(await send(await signer("s3").sign(request()))).toMatch(/scoped to correct service/);
    for (const minutes of [-14, 14]) {
      expect(await send(await signer().sign(request(), inMinutes(minutes)))).toBe("ok");
    }
    expect(await send(await signer().sign(request(), inMinutes(-16)))).toMatch(/Signature expired/);
    expect(await send(await signer().sign(request(), inMinutes(16)))).toMatch(/not yet current/);
    const presigned = (expiresIn: number) =>
      signer().presign(request(), { ...inMinutes(-30), expiresIn });
    expect(await send(await presigned(3_600))).toBe("ok");
    expect(await send(await presigned(60))).toMatch(/Signature expired/);
  });

  it("is required, unless a token takes its place", async () => {
    const withToken = (token: string) => send(request("{}", { authorization: `Bearer ${token}` }));
    expect(await send(request())).toMatch(/^MissingAuthenticationTokenException/);
    expect(await withToken("")).toMatch(/^MissingAuthenticationTokenException/);
    expect(await withToken("abcdefghijklmnop.1")).toMatch(/^UnrecognizedClientException/);
    const { token } = await root.authenticate({ name: "root", password: "rootpass" });
    expect(await withToken(token)).toBe("ok");
  });

  it("needs a known key and its secret", async () => {
    const list = (changed: Partial<Credentials>) =>
      outcomeOf(sdk({ ...rootKey, ...changed }).send(new ListTablesCommand()));
    expect(await list({ accessKeyId: "unknown" })).toBe("UnrecognizedClientException");
    expect(await list({ secretAccessKey: "wrong" })).toBe("InvalidSignatureException");
  });
});

it("grants rights on tables through roles", async () => {
  const grants = { orders: PermissionType.READWRITE, prices: PermissionType.READ };
  const client = sdk(await addUser("shop", grants));
  const rightsOn = async (TableName: string) => [
    await outcomeOf(client.send(new GetItemCommand({ TableName, Key }))),
    await outcomeOf(client.send(new PutItemCommand({ TableName, Item: Key }))),
  ];
  const denied = "AccessDeniedException";
  expect(await rightsOn("orders")).toEqual(["ok", "ok"]);
  expect(await rightsOn("prices")).toEqual(["ok", denied]);
  expect(await rightsOn("secrets")).toEqual([denied, denied]);
  expect(await rightsOn("absent")).toEqual([denied, denied]);
  expect(await outcomeOf(client.send(new DeleteTableCommand({ TableName: "prices" })))).toBe(
    denied,
  );
  expect((await client.send(new ListTablesCommand())).TableNames).toEqual(["orders", "prices"]);
});

describe("an access key", () => {
  const grants = { orders: PermissionType.READWRITE };
  const use = (key: Credentials): Promise<string[]> =>
    Promise.all([
      outcomeOf(sdk(key).send(new GetItemCommand({ TableName: "orders", Key }))),
      outcomeOf(sdk(key).send(new PutItemCommand({ TableName: "orders", Item: Key }))),
    ]);
  const unrecognized = ["UnrecognizedClientException", "UnrecognizedClientException"];

  async function startedCount(): Promise<number> {
    const text = await (await fetch(`${follower.clientUrl}/metrics`)).text();
    const samples = text.matchAll(/^quorate_dynamodb_requests_started_total\S+ (\d+)/gm);
    return samples.reduce((sum, [, count]) => sum + Number(count), 0);
  }

  /** The follower gets requests with the keys before it has heard of the change. */
  async function unheard(change: () => Promise<readonly Credentials[]>): Promise<string[][]> {
    const before = await startedCount();
    await cluster.isolate(follower);
    const keys = await change();
    const outcomes = Promise.all(keys.map(use));
    await expect.poll(startedCount).toBeGreaterThanOrEqual(before + 2 * keys.length);
    cluster.heal();
    return outcomes;
  }

  it("begins and ends at once on a member that lags", async () => {
    const first = await addUser("rotating", grants);
    let second = first;
    expect(await unheard(async () => [(second = await keyOf("rotating"))])).toEqual([["ok", "ok"]]);
    const outcomes = await unheard(async () => {
      await root.accessKeyDelete({ id: first.accessKeyId });
      return [second, first];
    });
    expect(outcomes).toEqual([["ok", "ok"], unrecognized]);
  });

  it("ends with its user, also if the name comes back", async () => {
    const key = await addUser("leaving", grants);
    expect(await use(key)).toEqual(["ok", "ok"]);
    await root.userDelete({ name: "leaving" });
    await root.userAdd({ name: "leaving", options: { noPassword: true } });
    await root.userGrantRole({ user: "leaving", role: "leaving" });
    expect(await use(key)).toEqual(unrecognized);
  });

  it("is created, listed without its secret, and deleted by quoratectl", async () => {
    const { accessKeyId: older } = await addUser("operated", grants);
    const flags = [`--endpoints=${follower.endpoint}`, "--user=root:rootpass", "access-key"];
    const created = await printed([...flags, "create", "operated"]);
    const [, accessKeyId = "", secretAccessKey = ""] =
      /^AWS_ACCESS_KEY_ID=(\w{20})\nAWS_SECRET_ACCESS_KEY=(\S{40})\n$/.exec(created) ?? [];
    expect(await use({ accessKeyId, secretAccessKey })).toEqual(["ok", "ok"]);
    const listed = await printed([...flags, "list", "operated"]);
    expect(listed.match(/^\w+, operated/gm)).toEqual(
      [older, accessKeyId].map((id) => `${id}, operated`),
    );
    expect(await printed([...flags, "list", "-w", "json"])).not.toContain(secretAccessKey);
    await printed([...flags, "delete", accessKeyId]);
    expect(await use({ accessKeyId, secretAccessKey })).toEqual(unrecognized);
    expect((await control([...flags, "delete", accessKeyId])).err).toContain(
      "access key not found",
    );
  });
});
