// import --dynamodb copies a table from a running endpoint, which may throttle, fail or change.

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { awsEnvironment } from "../../../conformance/dynamodb/environment.ts";
import {
  type Json,
  RawDynamoDb,
  sharedDynamoDb,
  startDynamoDb,
} from "../../../protocols/dynamodb/support.ts";
import { type Outcome, printed } from "../../../support/control.ts";
import {
  attributes,
  createTable,
  describeTable,
  everyType,
  itemsOf,
  keySchema,
  putAll,
  scanAll,
  tableNames,
  tableOf,
  transfer,
} from "./support.ts";

const [source, member] = [sharedDynamoDb(), sharedDynamoDb()];
const items = itemsOf(100, everyType);
const TableName = "Source";
const Tags = [{ Key: "team", Value: "shop" }];

beforeAll(async () => {
  await createTable(source(), { ...tableOf(TableName), Tags });
  await putAll(source(), TableName, items);
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "expires" };
  await source().call("UpdateTimeToLive", { TableName, TimeToLiveSpecification });
});

beforeEach(() => {
  Object.entries(awsEnvironment).forEach(([name, value]) => vi.stubEnv(name, value));
  return () => void vi.unstubAllEnvs();
});

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

type Fault = readonly [status: number, type: string];

/** The source with pages of five items. `faultOf` gets the number of each request of a scan. */
function proxy(faultOf: (scan: number) => Fault | undefined | Promise<undefined>): Promise<string> {
  let scans = 0;
  const answer = async (operation: string, input: Json): Promise<Response> => {
    const fault = operation === "Scan" ? await faultOf(scans++) : undefined;
    return fault === undefined
      ? source().send(operation, operation === "Scan" ? { ...input, Limit: 5 } : input)
      : Response.json({ __type: `aws#${fault[1]}`, message: "not now" }, { status: fault[0] });
  };
  const server = createServer((request, response) => {
    const operation = String(request.headers["x-amz-target"]).replace(/.*\./, "");
    void text(request)
      .then((body) => answer(operation, JSON.parse(body) as Json))
      .then(async (reply) => response.writeHead(reply.status).end(await reply.text()))
      .catch(() => response.destroy());
  });
  return listen(server);
}

function importFrom(url: string, name: string, ...args: string[]): Promise<Outcome> {
  return transfer(member(), "import", [
    url,
    `--table=${TableName}`,
    `--dest-table=${name}`,
    ...args,
  ]);
}

it("copies items, time to live and tags from a source that throttles and fails", async () => {
  const throttled: Fault = [400, "ProvisionedThroughputExceededException"];
  // More than the SDK repeats by itself.
  const url = await proxy((scan) =>
    scan < 30 ? throttled : scan % 9 === 0 ? [500, "InternalServerError"] : undefined,
  );
  const outcome = await importFrom(url, "Copy");
  expect(outcome).toEqual({ exit: 0, out: "100 items imported into Copy\n", err: "" });
  expect(await scanAll(member(), "Copy")).toEqual(items);
  const ResourceArn = (await describeTable(member(), "Copy"))["TableArn"];
  expect(await member().call("ListTagsOfResource", { ResourceArn })).toEqual({ Tags });
  expect(await member().call("DescribeTimeToLive", { TableName: "Copy" })).toMatchObject({
    TimeToLiveDescription: { AttributeName: "expires" },
  });
});

it("writes nothing if a scan fails, or the table is missing", async () => {
  const url = await proxy((scan) => (scan === 12 ? [400, "AccessDeniedException"] : undefined));
  const { exit, err } = await importFrom(url, "Denied");
  expect({ exit, err }).toEqual({
    exit: 1,
    err: `Error: ${url}: AccessDeniedException: not now\n`,
  });
  const absent = await transfer(member(), "import", [url, "--table=Denied"]);
  expect(absent.err).toContain("ResourceNotFoundException");
  expect(await tableNames(member())).not.toContain("Denied");
});

it("takes a table that is written to only on request", async () => {
  const url = await proxy(async (scan) => {
    await putAll(source(), TableName, [{ ...items[0], scan: { N: String(scan) } }]);
  });
  onTestFinished(() => putAll(source(), TableName, items.slice(0, 1)));
  expect((await importFrom(url, "Stale")).err).toContain("has changed while it was read");
  expect(await tableNames(member())).not.toContain("Stale");
  expect((await importFrom(url, "Stale", "--allow-stale")).exit).toBe(0);
});

it("signs with the credentials of AWS's tools", async () => {
  await using guarded = await startDynamoDb();
  await createTable(guarded, tableOf(TableName));
  await putAll(guarded, TableName, items);
  const asRoot = (line: string): Promise<string> =>
    printed([`--endpoints=${guarded.url}`, "--user=root:secret", ...line.split(" ")]);
  for (const line of ["user add root:secret", "user grant-role root root", "auth enable"]) {
    await asRoot(line);
  }
  expect((await importFrom(guarded.url, "Signed")).err).toContain("UnrecognizedClientException");
  const variables = await asRoot("access-key create root");
  for (const [, name = "", value] of variables.matchAll(/(AWS_\w+)=(\S+)/g)) {
    vi.stubEnv(name, value);
  }
  expect((await importFrom(guarded.url, "Signed")).out).toBe("100 items imported into Signed\n");
});

it("copies from dynalite, with binary keys over several pages and a global index", async () => {
  const dynalite = createRequire(import.meta.url)("dynalite") as (options: Json) => Server;
  const server = dynalite({ createTableMs: 0 });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => new Promise<void>((resolve) => server.close(() => resolve())));
  const other = new RawDynamoDb(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const ProvisionedThroughput = { ReadCapacityUnits: 5, WriteCapacityUnits: 6 };
  const Projection = { ProjectionType: "KEYS_ONLY" };
  const index = {
    IndexName: "ranks",
    KeySchema: keySchema("sk"),
    Projection,
    ProvisionedThroughput,
  };
  await createTable(other, {
    TableName,
    AttributeDefinitions: attributes({ pk: "B", sk: "N" }),
    KeySchema: keySchema("pk", "sk"),
    ProvisionedThroughput,
    GlobalSecondaryIndexes: [index],
  });
  const large = itemsOf(12, { pk: { B: "AP8=" }, fill: { S: "x".repeat(300_000) } });
  await putAll(other, TableName, large);
  expect((await importFrom(other.url, "Other")).err).toBe("");
  expect(await scanAll(member(), "Other")).toEqual(large);
  expect(await describeTable(member(), "Other")).toMatchObject({
    ProvisionedThroughput,
    GlobalSecondaryIndexes: [{ ...index, ItemCount: 12 }],
  });
});

it("goes on at another member when the one that it writes to is killed", async () => {
  const many = itemsOf(5_000);
  await createTable(source(), tableOf("Many"));
  await putAll(source(), "Many", many);
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const urls = [leader, ...cluster.members.filter((each) => each !== leader)].map(
    ({ clientUrl }) => clientUrl,
  );
  const survivor = new RawDynamoDb(urls[1] ?? "");
  const outcome = transfer({ url: urls.join() }, "import", [source().url, "--table=Many"]);
  await expect
    .poll(async () => (await describeTable(survivor, "Many"))["ItemCount"], { interval: 1 })
    .toBeGreaterThan(0);
  await cluster.killLeader();
  expect(await outcome).toEqual({ exit: 0, out: "5000 items imported into Many\n", err: "" });
  expect(await scanAll(survivor, "Many")).toEqual(many);
}, 90_000);
