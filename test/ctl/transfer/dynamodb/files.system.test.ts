// import --dynamodb reads AWS's export files as people save them, and writes nothing of bad ones.

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { type Json, sharedDynamoDb, startDynamoDb } from "../../../protocols/dynamodb/support.ts";
import {
  attributes,
  createTable,
  describeTable,
  everyType,
  itemsOf,
  keySchema,
  scanAll,
  scratchFolder,
  tableNames,
  tableOf,
  transfer,
} from "./support.ts";

const member = sharedDynamoDb();
const items = itemsOf(60, everyType);
const linesOf = (values: readonly unknown[]): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("");

/** As `aws s3 sync` leaves it: two data files with items, and an empty one. */
function awsExport(all: readonly Json[] = items, summary: Json = {}) {
  const root = scratchFolder();
  const key = "AWSDynamoDB/01693685827463-2d8752fd";
  const folder = join(root, key);
  mkdirSync(join(folder, "data"), { recursive: true });
  const files = [all.slice(0, 40), all.slice(40), []].map((part, at) => {
    const bytes = gzipSync(linesOf(part.map((Item) => ({ Item }))));
    writeFileSync(join(folder, `data/part${at}.json.gz`), bytes);
    const md5Checksum = createHash("md5").update(bytes).digest("base64");
    const dataFileS3Key = `nightly/${key}/data/part${at}.json.gz`;
    return { itemCount: part.length, md5Checksum, etag: "0-1", dataFileS3Key };
  });
  writeFileSync(join(folder, "manifest-files.json"), linesOf(files));
  const tableArn = "arn:aws:dynamodb:us-east-1:111122223333:table/Catalog";
  const fields = { version: "2020-06-30", tableArn, outputFormat: "DYNAMODB_JSON", ...summary };
  const at = (name: string): string => join(folder, name);
  writeFileSync(at("manifest-summary.json"), JSON.stringify({ itemCount: all.length, ...fields }));
  const schema = join(root, "table.json");
  writeFileSync(schema, JSON.stringify(tableOf("Catalog")));
  return { root, folder, at, schema, data: at("data/part1.json.gz") };
}
type Files = ReturnType<typeof awsExport>;

describe("an export of AWS", () => {
  it("fills an empty table, and no other", async () => {
    const { root } = awsExport();
    expect((await transfer(member(), "import", [root])).err).toContain("give --schema");
    await createTable(member(), tableOf("Catalog"));
    const dry = await transfer(member(), "import", [root, "--dry-run"]);
    expect(dry.out).toBe("60 items would be imported into Catalog\n");
    expect(await transfer(member(), "import", [root])).toEqual({
      exit: 0,
      out: "60 items imported into Catalog, which keeps its own indexes and settings\n",
      err: "",
    });
    expect(await scanAll(member(), "Catalog")).toEqual(items);
    expect((await transfer(member(), "import", [root])).err).toContain("has 60 items already");
  });

  it("is read from files that a browser and PowerShell have saved", async () => {
    const { at, schema, data } = awsExport();
    const utf16 = (text: string): Buffer =>
      Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le");
    writeFileSync(at("part1.json"), utf16(gunzipSync(readFileSync(data)).toString()));
    writeFileSync(at("part0.json.gz"), gunzipSync(readFileSync(at("data/part0.json.gz"))));
    rmSync(at("data"), { recursive: true });
    const Table = {
      ...tableOf("Catalog"),
      BillingMode: undefined,
      ProvisionedThroughput: { ReadCapacityUnits: 3, WriteCapacityUnits: 4 },
    };
    writeFileSync(schema, utf16(JSON.stringify({ Table }, undefined, 2)));
    const args = [at("manifest-summary.json"), `--schema=${schema}`, "--dest-table=Saved"];
    expect((await transfer(member(), "import", args)).out).toBe("60 items imported into Saved\n");
    expect(await scanAll(member(), "Saved")).toEqual(items);
    expect(await describeTable(member(), "Saved")).toMatchObject({
      ProvisionedThroughput: Table.ProvisionedThroughput,
    });
  });

  it("is read without its manifest only on request", async () => {
    const { data, schema } = awsExport();
    const args = [data, `--schema=${schema}`, "--dest-table=Part"];
    expect((await transfer(member(), "import", args)).err).toContain("may be one of several files");
    const { out } = await transfer(member(), "import", [...args, "--no-manifest"]);
    expect(out).toBe("20 items imported into Part\n");
  });

  it("says that the table is incomplete when the quota is reached", async () => {
    await using small = await startDynamoDb({ tableQuotaBytes: 1_000_000 });
    const { root, schema } = awsExport(itemsOf(200, { fill: { S: "x".repeat(50_000) } }));
    const { exit, out, err } = await transfer(small, "import", [root, `--schema=${schema}`]);
    expect({ exit, out }).toEqual({ exit: 1, out: "" });
    expect(err).toMatch(/quota.*; Catalog is incomplete: \d+ of 200 items/);
  });
});

describe("nothing is written", () => {
  const changed = (change: (files: Files) => void) => (): Files => {
    const files = awsExport();
    change(files);
    return files;
  };
  const withLast = (item: Json) => () => awsExport([...items, item]);
  const key = { pk: { S: "last" }, sk: { N: "1" } };
  const withSchema = (schema: Json) =>
    changed((files) => writeFileSync(files.schema, JSON.stringify(schema)));
  const withData = (text: string) => changed(({ data }) => writeFileSync(data, text));

  it.each<[string, () => Files, string]>([
    ["Ion", () => awsExport(items, { outputFormat: "ION" }), "--export-format DYNAMODB_JSON"],
    [
      "an incremental export",
      () => awsExport(items, { exportType: "INCREMENTAL_EXPORT" }),
      "only the changes of a period",
    ],
    ["a missing data file", changed(({ data }) => rmSync(data)), "part1.json.gz is missing"],
    [
      "an unfinished export",
      changed(({ at }) => rmSync(at("manifest-summary.json"))),
      "AWS writes it last",
    ],
    [
      "two exports",
      changed(({ root, schema }) => {
        mkdirSync(join(root, "AWSDynamoDB/2"));
        writeFileSync(join(root, "AWSDynamoDB/2/manifest-summary.json"), readFileSync(schema));
      }),
      "has 2 exports",
    ],
    ["a short list of files", () => awsExport(items, { itemCount: 61 }), "counts 61 items"],
    [
      "another file in the place of one",
      changed(({ at, data }) => renameSync(at("data/part2.json.gz"), data)),
      "does not have the checksum",
    ],
    ["an unpacked file that is cut off", withData(""), "has 0 items, and its manifest counts 20"],
    ["half a line", withData('{"Item":{"pk":'), "part1.json.gz, line 1: it is not JSON"],
    ["an endless line", withData("x".repeat(17 * 2 ** 20)), "longer than any item"],
    ["an item without its key", withLast({ pk: key.pk }), "line 21: One or more parameter"],
    ["a number out of range", withLast({ ...key, n: { N: "1e200" } }), "Number overflow"],
    ["half a character", withLast({ ...key, s: { S: "\ud800" } }), "line 21"],
    ["a large item", withLast({ ...key, s: { S: "x".repeat(409_600) } }), "Item size has exceeded"],
    [
      "a schema that lacks the sort key",
      withSchema({
        ...tableOf("Catalog"),
        AttributeDefinitions: attributes({ pk: "S" }),
        KeySchema: keySchema("pk"),
      }),
      "line 8: it has the same key as line 1",
    ],
    ["a schema that is none", withSchema({ TableNames: [] }), "neither a reply of DescribeTable"],
    [
      "a schema that the cluster would refuse",
      withSchema({ ...tableOf("Catalog"), KeySchema: keySchema("pk", "pk") }),
      "the table cannot be created",
    ],
  ])("for %s", async (_, make, text) => {
    const { root, schema } = make();
    const args = [root, `--schema=${schema}`, "--dest-table=Refused"];
    const { exit, out, err } = await transfer(member(), "import", args);
    expect(err).toContain(text);
    expect({ exit, out }).toEqual({ exit: 3, out: "" });
    expect(await tableNames(member())).not.toContain("Refused");
  });

  it.each([
    [["s3://bucket/export"], "download the export first"],
    [["http://127.0.0.1:1"], "needs --table"],
    [["--table=Orders", "file"], "--dest-table names the new table"],
    [["--prefix=a", "file"], "--prefix cannot be used with --dynamodb"],
  ])("for the arguments %j", async (args, text) => {
    const { exit, err } = await transfer(member(), "import", args);
    expect(err).toContain(text);
    expect(exit).toBe(128);
  });
});
