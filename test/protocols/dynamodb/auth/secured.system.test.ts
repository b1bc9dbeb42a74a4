// Access keys outlive a restart and a backup, never reach the log, and work for AWS's other clients
// over TLS.

import { execFile } from "node:child_process";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { DynamoDBClient, ListTablesCommand } from "@aws-sdk/client-dynamodb";
import { expect, it } from "vitest";
import { connect } from "../../../../src/client/transport/index.ts";
import { type EmbeddedNode, startNode } from "../../../../src/server/index.ts";
import { dynamoDbConfigOf } from "../../../../src/testing/dynamodb.ts";
import { CertificateFolder } from "../../../support/certificates.ts";
import { printed } from "../../../support/control.ts";
import { freePorts } from "../../../support/ports.ts";
import { overHttp2 } from "../front-end/wire.ts";

const target = { "x-amz-target": "DynamoDB_20120810.ListTables" };

async function enableUsers(node: EmbeddedNode) {
  await using client = connect({ endpoints: [node.clientUrl] });
  await client.userAdd({ name: "root", password: "rootpass" });
  await client.userGrantRole({ user: "root", role: "root" });
  const { id, secret } = await client.accessKeyCreate({ user: "root" });
  await client.authEnable();
  return { accessKeyId: id, secretAccessKey: secret };
}

it("keeps access keys through a restart and in a backup, and out of the log", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-keys-"));
  const [dataDir = "", restored = "", backup = ""] = ["data", "restored", "backup.db"].map((name) =>
    join(folder.path, name),
  );
  const lines: string[] = [];
  const write = (...parts: unknown[]): void =>
    void lines.push(JSON.stringify(parts, (_, value) => (typeof value === "bigint" ? 0 : value)));
  const logger = { debug: write, info: write, warn: write, error: write };
  await using first = await startNode({ dataDir, logger });
  const credentials = await enableUsers(first);
  await printed([
    `--endpoints=${first.clientUrl}`,
    "--user=root:rootpass",
    "snapshot",
    "save",
    backup,
  ]);
  await first.close();
  const peerUrls = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const place = [
    `--initial-advertise-peer-urls=${peerUrls}`,
    `--initial-cluster=default=${peerUrls}`,
  ];
  await printed(["snapshot", "restore", backup, `--data-dir=${restored}`, ...place]);
  for (const options of [{ dataDir }, { dataDir: restored, peerUrls }]) {
    await using node = await startNode({ ...options, logger });
    const client = new DynamoDBClient({ ...dynamoDbConfigOf(node.clientUrl), credentials });
    expect((await client.send(new ListTablesCommand())).TableNames).toEqual([]);
    client.destroy();
    expect((await overHttp2(node.clientUrl, target, "{}")).status).toBe(400);
  }
  expect(lines.join()).not.toContain(credentials.secretAccessKey);
}, 60_000);

it("verifies the signatures of boto3 over TLS, on an address of its own", async () => {
  using folder = new CertificateFolder();
  const authority = folder.authority("ca");
  const { certFile, keyFile } = authority.leaf("server");
  await using node = await startNode({
    memory: true,
    dynamoDbUrls: "https://127.0.0.1:0",
    tls: { client: { certFile, keyFile } },
  });
  const { accessKeyId, secretAccessKey } = await enableUsers(node);
  const [url = ""] = node.dynamoDbUrls;
  const script =
    "import boto3, sys\n" +
    "client = boto3.client('dynamodb', 'eu-west-1', endpoint_url=sys.argv[1], verify=sys.argv[2])\n" +
    "print(client.list_tables()['TableNames'])";
  const env = {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const args = ["-c", script, url, authority.caFile];
  expect((await promisify(execFile)("/usr/bin/python3", args, { env })).stdout).toBe("[]\n");
  const unsigned = await overHttp2(url, target, "{}", { ca: authority.cert });
  expect(unsigned.body).toContain("MissingAuthenticationTokenException");
}, 60_000);

it("takes no certificate for a user, since a proxy would lend it to anybody", async () => {
  using folder = new CertificateFolder();
  const authority = folder.authority("ca");
  const { certFile, keyFile } = authority.leaf("server");
  await using node = await startNode({
    memory: true,
    dynamoDbUrls: "https://127.0.0.1:0",
    tls: { client: { certFile, keyFile, trustedCaFile: authority.caFile } },
  });
  const { cert, key } = authority.leaf("root", { commonName: "root" });
  const list = () =>
    overHttp2(node.dynamoDbUrls[0] ?? "", target, "{}", { ca: authority.cert, cert, key });
  expect((await list()).status).toBe(200);
  await enableUsers(node);
  expect((await list()).body).toContain("MissingAuthenticationTokenException");
}, 60_000);
