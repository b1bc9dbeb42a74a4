// A member with a diverged store is detected and named, and only writes stop.

import { Redis } from "ioredis";
import { expect, test } from "vitest";
import { toMemberId } from "../../src/base/index.ts";
import { suspectsOf } from "../../src/node/integrity/corruption-check.ts";
import { AlarmRequestAlarmAction, AlarmType } from "../../src/wire/index.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { Calls } from "./calls.ts";
import { tamper } from "./tamper.ts";

const [a, b, c] = [toMemberId(1n), toMemberId(2n), toMemberId(3n)] as const;

test("a majority of all members says whose hash is wrong; without one it is nobody's", () => {
  const vote = (...hashes: number[]): (readonly [typeof a, { hash: number }])[] =>
    hashes.map((hash, i) => [[a, b, c][i] ?? a, { hash }] as const);
  expect(suspectsOf(vote(7, 7, 7), 3)).toEqual([]);
  expect(suspectsOf(vote(7, 7, 8), 3)).toEqual([c]);
  expect(suspectsOf(vote(8, 7, 7), 3)).toEqual([a]);
  expect(suspectsOf(vote(7, 8), 3)).toEqual([0n]);
  expect(suspectsOf(vote(7, 8), 2)).toEqual([0n]);
  expect(suspectsOf(vote(7), 3)).toEqual([]);
  expect(suspectsOf(vote(1, 2, 3), 3)).toEqual([0n]);
});

test("names the member whose store differs and refuses writes, not reads", async () => {
  await using cluster = await ClusterProcesses.start(3, ["--compact-hash-check-time=1s"]);
  const clients = cluster.members.map(({ endpoint }) => new Calls(endpoint));
  const statuses = await Promise.all(clients.map((client) => client.status()));
  const at = statuses.findIndex(({ header, leader }) => header?.memberId !== leader);
  const follower = cluster.members[at] as MemberProcess;
  const client = clients[(at + 1) % 3] as Calls;
  for (let i = 0; i < 50; i++) {
    await client.put(`k${i}`, `value-${i}-original`);
  }
  const redis = new Redis(Number(cluster.endpoints[(at + 1) % 3]?.split(":").at(-1)), "127.0.0.1");
  await redis.hset("user", { name: "the original name", age: 25 });
  await client.compact(20);
  const isLogged = (pattern: RegExp): boolean =>
    cluster.members.some(({ log }) => log.split("\n").some((line) => pattern.test(line)));
  const patience = { timeout: 20_000 };
  for (const store of ["keys of etcd clients", "data of Redis, Memcached and DynamoDB clients"]) {
    const agrees = new RegExp(`(?=.*${store})(?=.*"members":3).*stores: they agree`);
    await expect.poll(() => isLogged(agrees), patience).toBe(true);
  }
  expect((await client.alarm()).alarms).toEqual([]);

  await follower.stop();
  const { dataDirectory } = follower.options;
  expect(await tamper(dataDirectory, "value-45-original", "value-45-ORIGINAL")).toBeGreaterThan(0);
  expect(await tamper(dataDirectory, "the original name", "the ORIGINAL name")).toBeGreaterThan(0);
  await follower.start();
  const memberId = statuses[at]?.header?.memberId ?? 0n;
  const alarm = { memberId, alarm: AlarmType.CORRUPT };
  await redis.set("more", "data");
  await expect.poll(async () => (await client.alarm()).alarms, patience).toEqual([alarm]);
  expect(
    isLogged(/data of Redis, Memcached and DynamoDB clients differ.*remove each suspect/),
  ).toBe(true);
  expect(isLogged(/keys of etcd clients differ/)).toBe(false);
  expect(await redis.hget("user", "age")).toBe("25");
  await expect(redis.set("more", "data")).rejects.toThrow(
    "MISCONF Members of the cluster have different data",
  );
  redis.disconnect();

  await client.alarm({ ...alarm, action: AlarmRequestAlarmAction.DEACTIVATE });
  await client.compact(30);
  await expect.poll(() => isLogged(/keys of etcd clients differ/), patience).toBe(true);
  await expect.poll(async () => (await client.alarm()).alarms, patience).toEqual([alarm]);
  await expect(client.put("more", "v")).rejects.toThrow(
    "15 DATA_LOSS: etcdserver: corrupt cluster",
  );
  await expect(client.compact(40)).rejects.toThrow("corrupt cluster");
  expect((await client.range({ key: Buffer.from("k45") })).count).toBe(1);
  for (const each of clients) {
    each.close();
  }
}, 90_000);
