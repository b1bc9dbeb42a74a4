// Members are replaced one by one with the next release while clients write: every acknowledged
// write is there once, and all members hold the same.

import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { askRedis, levelOf } from "./ask-member.ts";
import { newestFeatureLevel } from "../../src/base/index.ts";
import { connect, keyBytes } from "../../src/client/transport/index.ts";
import { RawDynamoDb } from "../protocols/dynamodb/support.ts";
import { KvClient } from "../support/kv-client.ts";
import { ClusterProcesses, type MemberProcess, serverCommand } from "../support/processes.ts";
import { buildRelease, firstRelease, lastRelease } from "../support/released.ts";
import { DataLoad } from "./data-load.ts";
import { eventually } from "./growing-cluster.ts";
import { WriteLoad } from "./write-load.ts";

let firstCommand: string;
let lastCommand: string;

// Each is some 15 s of work for one core, unless it was built before.
beforeAll(async () => {
  firstCommand = join(await buildRelease(firstRelease), "bin/quorate");
  lastCommand = join(await buildRelease(lastRelease), "bin/quorate");
}, 300_000);

/** The hash of each member's store at the oldest of their newest revisions. */
async function hashesOf(members: readonly MemberProcess[]): Promise<string[]> {
  const clients = members.map((member) => new KvClient(member.endpoint));
  const newest = await Promise.all(clients.map((client) => client.range({ key: keyBytes("a") })));
  const revision = Math.min(...newest.map(({ header }) => header?.revision ?? 0));
  const replies = await Promise.all(clients.map((client) => client.hashKv(revision)));
  for (const client of clients) {
    client.close();
  }
  return replies.map(({ hash, compactRevision }) => `${hash} since ${compactRevision}`);
}

it("refuses peers of 0.1.0, and upgrades their cluster by way of 0.2.0", async () => {
  await using cluster = await ClusterProcesses.create(3);
  await Promise.all(cluster.members.map((member) => member.start({ command: firstCommand })));
  const client = connect({ endpoints: cluster.endpoints });
  const { id } = await client.leaseGrant({ ttl: 30 });
  await client.put({ key: keyBytes("leased"), value: keyBytes("1"), lease: id });
  const load = new WriteLoad(cluster.endpoints, 2);
  const [early, other] = cluster.members as [MemberProcess, MemberProcess];
  await early.stop();
  const starting = early.start().then(
    () => "serves",
    () => "has never served",
  );
  await expect.poll(() => early.log).toContain("refused a member of Quorate 0.1.0");
  await expect.poll(() => other.log).toContain("protocolVersion");
  await load.progress(20, 10_000);
  await early.stop();
  expect(await starting).toBe("has never served");
  for (const command of [lastCommand, serverCommand]) {
    for (const member of cluster.members) {
      await member.stop();
      await load.progress(20, 10_000);
      await member.start({ command });
      await load.progress(20, 10_000);
      expect((await eventually(() => client.leaseKeepAliveOnce(id))).ttl).toBe(30);
    }
  }
  await load.stop();
  const reader = new KvClient(cluster.endpoints[0] ?? "");
  expect(await load.problems(reader)).toEqual([]);
  reader.close();
  expect(new Set(await hashesOf(cluster.members)).size).toBe(1);
  expect((await client.range({ key: keyBytes("leased") })).count).toBe(1);
  client.close();
}, 120_000);

it("upgrades 0.2.0 under writes of Redis, Lua, ACL, Memcached and etcd's clients", async () => {
  await using cluster = await ClusterProcesses.create(3);
  const { members, endpoints } = cluster;
  const [first, second, third] = members as [MemberProcess, MemberProcess, MemberProcess];
  await Promise.all(members.map((member) => member.start({ command: lastCommand })));
  const levels = (): Promise<number[]> => Promise.all(members.map(levelOf));
  await expect.poll(levels).toEqual([31, 31, 31]);
  const ports = members.map(({ options }) => options.clientPort);
  const [keys, data] = [new WriteLoad(endpoints, 1), new DataLoad(ports)];
  const replace = async (member: MemberProcess, command: string, signal: NodeJS.Signals) => {
    await member.stop(signal);
    await Promise.all([keys.progress(20, 20_000), data.progress(5)]);
    await member.start({ command });
    await Promise.all([keys.progress(20, 20_000), data.progress(10)]);
  };
  await replace(first, serverCommand, "SIGKILL");
  await replace(second, serverCommand, "SIGTERM");
  // Until the last one is upgraded, there is a way back.
  await replace(first, lastCommand, "SIGKILL");
  await replace(first, serverCommand, "SIGTERM");
  const tables = new RawDynamoDb(`http://${first.endpoint}`);
  expect(await tables.refusal("ListTables")).toEqual({
    type: "ServiceUnavailable",
    message: expect.stringContaining("once all members run Quorate 0.3.0"),
  });
  await using client = connect({ endpoints: [first.endpoint] });
  await expect(client.accessKeyCreate({ user: "root" })).rejects.toThrow("being upgraded");
  expect(await levels()).toEqual([31, 31, 31]);
  await replace(third, serverCommand, "SIGKILL");
  await expect.poll(levels).toEqual(members.map(() => newestFeatureLevel));
  expect(await tables.call("ListTables")).toEqual({ TableNames: [] });
  await Promise.all([keys.stop(), data.stop()]);

  const reader = new KvClient(first.endpoint);
  expect(await keys.problems(reader)).toEqual([]);
  reader.close();
  expect(new Set(await hashesOf(members)).size).toBe(1);
  const found = await Promise.all(ports.map((port) => data.inspect(port)));
  expect(found.flatMap(({ problems }) => problems)).toEqual([]);
  expect(new Set(found.map((each) => each.data)).size).toBe(1);
}, 180_000);

it("founds a cluster together with members of 0.2.0, at their level", async () => {
  await using cluster = await ClusterProcesses.create(2);
  const [older, newer] = cluster.members as [MemberProcess, MemberProcess];
  await Promise.all([older.start({ command: lastCommand }), newer.start()]);
  await expect.poll(() => Promise.all(cluster.members.map(levelOf))).toEqual([31, 31]);
  expect(await askRedis(newer, "INCR", "n")).toBe(1);
  expect(await askRedis(older, "INCR", "n")).toBe(2);
}, 60_000);
