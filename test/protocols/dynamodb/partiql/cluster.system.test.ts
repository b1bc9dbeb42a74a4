// PartiQL on three members with users: any of them continues a SELECT, and roles hold.

import {
  BatchExecuteStatementCommand,
  CreateTableCommand,
  type CreateTableCommandInput,
  DescribeTableCommand,
  DynamoDBClient,
  ExecuteStatementCommand,
  ExecuteTransactionCommand,
} from "@aws-sdk/client-dynamodb";
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect, keyBytes } from "../../../../src/client/transport/index.ts";
import { startTestCluster, type TestCluster } from "../../../../src/testing/index.ts";
import { PermissionType } from "../../../../src/wire/index.ts";
import { tableOf } from "./support.ts";

process.env["AWS_EC2_METADATA_DISABLED"] = "true";

let cluster: TestCluster;
/** For each user a client of each member. */
const clients = new Map<string, DynamoDBClient[]>();

const clientOf = (user: string, member = 0) => clients.get(user)?.[member % 3] as DynamoDBClient;

beforeAll(async () => {
  cluster = await startTestCluster(3, { electionTimeoutMs: 2_000 });
  await using admin = connect({ endpoints: [(await cluster.leader()).endpoint] });
  const { READ, WRITE } = PermissionType;
  for (const [name, permType] of [
    ["root"],
    ["reader", READ],
    ["writer", WRITE],
    ["other"],
  ] as const) {
    await admin.userAdd({ name, password: "password" });
    await admin.roleAdd({ name });
    await admin.userGrantRole({ user: name, role: name });
    if (permType !== undefined) {
      const perm = { permType, key: keyBytes("dynamodb/log"), rangeEnd: new Uint8Array() };
      await admin.roleGrantPermission({ name, perm });
    }
    const { id: accessKeyId, secret: secretAccessKey } = await admin.accessKeyCreate({
      user: name,
    });
    const credentials = { accessKeyId, secretAccessKey };
    const configs = cluster.members.map(({ dynamoDbConfig }) => ({
      ...dynamoDbConfig,
      credentials,
    }));
    clients.set(
      name,
      configs.map((config) => new DynamoDBClient(config)),
    );
  }
  await admin.authEnable();
  const table = tableOf("log", { topic: "S", n: "N" }, 2) as CreateTableCommandInput;
  await clientOf("root").send(new CreateTableCommand(table));
  await clientOf("root").send(new DescribeTableCommand({ TableName: "log" }));
}, 60_000);

afterAll(async () => {
  [...clients.values()].flat().forEach((client) => client.destroy());
  await cluster.close();
});

it("continues a SELECT on any member", async () => {
  const numbers = [1, 2, 3, 4, 5, 6];
  for (const n of numbers) {
    const Statement = `INSERT INTO log VALUE {'topic': '${n <= 3 ? "a" : "b"}', 'n': ${n}}`;
    await clientOf("writer", n).send(new ExecuteStatementCommand({ Statement }));
  }
  const Statement = "SELECT n FROM log WHERE topic IN ['b', 'a']";
  const read: number[] = [];
  let NextToken: string | undefined;
  do {
    const command = new ExecuteStatementCommand({ Statement, Limit: 1, NextToken });
    const page = await clientOf("reader", read.length).send(command);
    read.push(...(page.Items ?? []).map(({ n }) => Number(n?.N)));
    NextToken = page.NextToken;
  } while (NextToken !== undefined);
  expect(read).toEqual(numbers);
}, 60_000);

const item = "topic = 'c' AND n = 1";

it.each([
  [`SELECT * FROM log WHERE ${item}`, ["reader"]],
  [`DELETE FROM log WHERE ${item}`, ["writer"]],
  [`DELETE FROM log WHERE ${item} AND x = 1`, []],
  // Nobody learns from an error which tables there are, or what their keys are.
  ["DELETE FROM log WHERE x = 1", ["writer"]],
  ["DELETE FROM absent WHERE x = 1", []],
  [`DELETE FROM log WHERE ${item} RETURNING ALL OLD *`, [], "no transaction"],
  [`EXISTS(SELECT * FROM log WHERE ${item} AND x = 1)`, ["reader"], "transaction"],
])(
  "permits %s to %j",
  async (Statement, permitted: string[], only?: string) => {
    const list = [{ Statement }];
    for (const user of ["reader", "writer", "other"]) {
      const client = clientOf(user, 1);
      const outcomes = await Promise.allSettled([
        ...(only === "transaction"
          ? []
          : [
              client.send(new ExecuteStatementCommand({ Statement })),
              client.send(new BatchExecuteStatementCommand({ Statements: list })),
            ]),
        ...(only === "no transaction"
          ? []
          : [client.send(new ExecuteTransactionCommand({ TransactStatements: list }))]),
      ]);
      for (const outcome of outcomes) {
        const error = outcome.status === "rejected" ? (outcome.reason as Error).name : "none";
        expect(error !== "AccessDeniedException", `${user}: ${error}`).toBe(
          permitted.includes(user),
        );
      }
    }
  },
  60_000,
);
