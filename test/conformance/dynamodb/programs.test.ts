// Debian's aws command and boto3 against the client port of a follower, with no flag for DynamoDB.

import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "../../../src/testing/index.ts";
import { available } from "../../support/programs.ts";
import { awsEnvironment } from "./environment.ts";

const timeout = 180_000;
let cluster: TestCluster;
let url: string;

beforeAll(async () => {
  cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  url = cluster.members.find((member) => member !== leader)?.clientUrl ?? "";
});
afterAll(() => cluster.close());

function run(command: string, ...args: string[]): Promise<{ stdout: string; stderr: string }> {
  const env = { ...awsEnvironment, PATH: "/usr/bin:/bin", AWS_ENDPOINT_URL: url };
  return promisify(execFile)(command, args, { env, timeout });
}

describe.skipIf(!available("/usr/bin/aws", "--version"))("the aws command", { timeout }, () => {
  async function aws(...args: string[]): Promise<unknown> {
    const { stdout } = await run("aws", "dynamodb", "--endpoint-url", url, ...args);
    return stdout === "" ? undefined : JSON.parse(stdout);
  }

  it("runs the commands of the README and of the guide", async () => {
    const commands = ["README.md", "docs/dynamodb.md"]
      .map((path) => readFileSync(join(import.meta.dirname, "../../..", path), "utf8"))
      .flatMap((page) => page.replaceAll("\\\n", "").match(/^aws dynamodb .*:2379.*/gm) ?? []);
    let printed = "";
    for (const command of new Set(commands)) {
      printed += (await run("sh", "-c", command.replace("http://127.0.0.1:2379", url))).stdout;
    }
    expect(printed).toContain('"TableName": "Notes"');
    expect(printed).toContain('"S": "hello"');
  });

  it("waits for a table, pages through it, and reports errors", async () => {
    const table = "--table-name=Scores";
    await aws(
      ...["create-table", table, "--key-schema=AttributeName=id,KeyType=HASH"],
      "--attribute-definitions=AttributeName=id,AttributeType=N",
      "--provisioned-throughput=ReadCapacityUnits=1,WriteCapacityUnits=1",
    );
    await aws("wait", "table-exists", table);
    const Scores = [1, 2, 3, 4, 5].map((id) => ({ PutRequest: { Item: { id: { N: `${id}` } } } }));
    await aws("batch-write-item", `--request-items=${JSON.stringify({ Scores })}`);
    expect(await aws("scan", table, "--page-size=2", "--query=sort(Items[].id.N)")).toEqual([
      "1",
      "2",
      "3",
      "4",
      "5",
    ]);
    const statement = "UPDATE Scores SET best = 1e3 WHERE id = 2 RETURNING ALL NEW *";
    expect(await aws("execute-statement", `--statement=${statement}`)).toMatchObject({
      Items: [{ id: { N: "2" }, best: { N: "1000" } }],
    });
    await expect(aws("get-item", table, '--key={"id":{"S":"2"}}')).rejects.toThrow(
      "(ValidationException) when calling the GetItem operation: The provided key element",
    );
    await aws("delete-table", table);
    await aws("wait", "table-not-exists", table);
  });
});

describe.skipIf(!available("/usr/bin/python3", "-c", "import boto3"))("boto3", { timeout }, () => {
  it("passes its cases", async () => {
    const { stderr } = await run("python3", "-B", join(import.meta.dirname, "boto3_cases.py"), url);
    expect(stderr).toMatch(/^Ran 5 tests .*\n\nOK$/m);
  });
});
