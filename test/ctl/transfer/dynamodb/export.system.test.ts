// export --dynamodb writes a table of one moment, and import --dynamodb makes the same table of it.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, it, onTestFinished, vi } from "vitest";
import { ClusterTables } from "../../../../src/ctl/transfer/dynamodb/cluster-tables.ts";
import { deleteTable } from "../../../protocols/dynamodb/stream-reader.ts";
import { type Json, sharedDynamoDb, startDynamoDb } from "../../../protocols/dynamodb/support.ts";
import { control, printed } from "../../../support/control.ts";
import {
  attributes,
  createTable,
  describeTable,
  everyType,
  itemsOf,
  keySchema,
  putAll,
  scanAll,
  scratchFolder,
  tableNames,
  tableOf,
  transfer,
  untilActive,
} from "./support.ts";

const member = sharedDynamoDb();
/** Several pages. */
const largeItems = itemsOf(120, { fill: { S: "x".repeat(100_000) } });

/** Calls `work` before each page is asked for. */
function beforePages(work: (page: number) => Promise<unknown>): void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called on the instance below
  const { callOnce } = ClusterTables.prototype;
  let page = 0;
  const spy = vi.spyOn(ClusterTables.prototype, "callOnce");
  spy.mockImplementation(async function (this: ClusterTables, ...args) {
    await work(page++);
    return callOnce.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

it("carries items, indexes, settings and tags, also items that an index refuses", async () => {
  const [db, TableName] = [member(), "Whole"];
  const Projection = { ProjectionType: "INCLUDE", NonKeyAttributes: ["text"] };
  const Tags = [{ Key: "team", Value: "shop" }];
  const vectors = {
    IndexName: "near",
    VectorAttribute: { AttributeName: "place" },
    Dimensions: 2,
    DistanceFunction: "EUCLIDEAN",
    Projection,
  };
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "KEYS_ONLY" };
  await createTable(db, {
    ...tableOf(TableName),
    AttributeDefinitions: attributes({ pk: "S", sk: "N", exact: "N" }),
    LocalSecondaryIndexes: [
      { IndexName: "local", KeySchema: keySchema("pk", "exact"), Projection },
    ],
    VectorIndexes: [vectors],
    ...{ StreamSpecification, Tags, DeletionProtectionEnabled: true },
  });
  const place = { L: [{ N: "1" }, { N: "2" }] };
  const [first, ...others] = itemsOf(30, { ...everyType, place, kind: { S: "good" } });
  const items = [{ ...first, kind: { N: "0" } }, ...others];
  await putAll(db, TableName, items);
  const Create = { IndexName: "late", KeySchema: keySchema("kind"), Projection };
  const AttributeDefinitions = attributes({ kind: "S" });
  const GlobalSecondaryIndexUpdates = [{ Create }];
  await db.call("UpdateTable", { TableName, AttributeDefinitions, GlobalSecondaryIndexUpdates });
  await untilActive(db, TableName);
  const TimeToLiveSpecification = { Enabled: true, AttributeName: "expires" };
  await db.call("UpdateTimeToLive", { TableName, TimeToLiveSpecification });

  const { out: input } = await transfer(db, "export", [TableName]);
  const imported = await transfer(db, "import", ["--dest-table=Copy"], { input });
  expect(imported).toEqual({ exit: 0, out: "30 items imported into Copy\n", err: "" });
  expect(await scanAll(db, "Copy")).toEqual(items);
  const copy = await describeTable(db, "Copy");
  expect(copy).toMatchObject({
    LocalSecondaryIndexes: [{ IndexName: "local", Projection, ItemCount: 30 }],
    GlobalSecondaryIndexes: [{ ...Create, IndexStatus: "ACTIVE", ItemCount: 29 }],
    VectorIndexes: [vectors],
    StreamSpecification,
    DeletionProtectionEnabled: true,
  });
  expect(await db.call("ListTagsOfResource", { ResourceArn: copy["TableArn"] })).toEqual({ Tags });
  expect(await db.call("DescribeTimeToLive", { TableName: "Copy" })).toEqual({
    TimeToLiveDescription: { TimeToLiveStatus: "ENABLED", AttributeName: "expires" },
  });
});

it("is of one moment, although all items change and the table is deleted", async () => {
  const [db, TableName, file] = [member(), "Moving", join(scratchFolder(), "table.jsonl")];
  await createTable(db, tableOf(TableName));
  await putAll(db, TableName, largeItems);
  const changes = [() => putAll(db, TableName, itemsOf(200)), () => deleteTable(db, TableName)];
  beforePages(async (page) => changes[page]?.());
  const { out } = await transfer(db, "export", [TableName, `--output=${file}`]);
  expect(out).toBe(`120 items exported to ${file}\n`);
  expect(await tableNames(db)).not.toContain(TableName);
  writeFileSync(file, gzipSync(readFileSync(file)));
  expect((await transfer(db, "import", [file])).exit).toBe(0);
  expect(await scanAll(db, TableName)).toEqual(largeItems);
});

it("copies an empty table, and takes no file that lacks a line", async () => {
  const db = member();
  await createTable(db, tableOf("Small"));
  const { out: empty } = await transfer(db, "export", ["Small"]);
  const { out } = await transfer(db, "import", ["--dest-table=Empty"], { input: empty });
  expect(out).toBe("0 items imported into Empty\n");
  await putAll(db, "Small", itemsOf(3));
  const lines = (await transfer(db, "export", ["Small"])).out.trimEnd().split("\n");
  for (const [kept, text] of [
    [[], "standard input is empty"],
    [lines.slice(0, -1), "is cut off"],
    [lines.toSpliced(1, 1), "the export had 3 items, and 2 are here"],
    [[...lines, ...lines], "something follows the end"],
  ] as const) {
    const { err } = await transfer(db, "import", ["--dest-table=Cut"], { input: kept.join("\n") });
    expect(err).toContain(text);
  }
  expect(await tableNames(db)).not.toContain("Cut");
  expect((await transfer(db, "export", ["Absent"])).err).toContain("Table: Absent not found");
  expect((await control([`--endpoints=${db.url}`, "export"])).err).toContain("also has tables");
});

it("runs two at a time, and frees the place of one that is cancelled", async () => {
  await using db = await startDynamoDb();
  await createTable(db, tableOf("Busy"));
  const send = async (operation: string, input: Json): Promise<Json> => {
    const reply = await db.send("", input, { "x-amz-target": `Quorate.${operation}` });
    return (await reply.json()) as Json;
  };
  const begin = (): Promise<Json> => send("BeginExport", { TableName: "Busy" });
  const [{ ExportId }] = await Promise.all([begin(), begin()]);
  expect((await begin())["__type"]).toContain("ThrottlingException");
  const waiting = transfer(db, "export", ["Busy"]);
  await send("CancelExport", { ExportId });
  expect((await waiting).exit).toBe(0);
  expect((await send("ContinueExport", { ExportId }))["__type"]).toContain("ExportNotFound");
});

it("works with a user's password, for as long as the user may read the table", async () => {
  await using db = await startDynamoDb();
  await createTable(db, tableOf("Guarded"));
  await putAll(db, "Guarded", largeItems);
  const asRoot = (line: string): Promise<string> =>
    printed([`--endpoints=${db.url}`, "--user=root:secret", ...line.split(" ")]);
  for (const line of [
    ...["user add root:secret", "user grant-role root root", "user add ann:secret"],
    ...["role add shop", "role grant-permission shop read dynamodb/Guarded"],
    ...["user grant-role ann shop", "auth enable"],
  ]) {
    await asRoot(line);
  }
  const file = join(scratchFolder(), "table.jsonl");
  const [ann, root] = ["--user=ann:secret", "--user=root:secret"];
  expect((await transfer(db, "export", ["Guarded"])).err).toContain("give --user");
  expect((await transfer(db, "export", ["Guarded", ann, `--output=${file}`])).exit).toBe(0);
  const args = [file, "--dest-table=Second"];
  expect((await transfer(db, "import", [...args, ann])).err).toContain("AccessDeniedException");
  expect((await transfer(db, "import", [...args, root])).exit).toBe(0);

  beforePages(async (page) => page === 1 && asRoot("role revoke-permission shop dynamodb/Guarded"));
  const { err } = await transfer(db, "export", ["Guarded", ann, `--output=${file}.2`]);
  expect(err).toContain("AccessDeniedException");
  expect([`${file}.2`, `${file}.2.part`].filter((path) => existsSync(path))).toEqual([]);
});
