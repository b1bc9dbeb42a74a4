// The health data that operators and dashboards query follows the cluster's state.

import { once } from "node:events";
import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../../../src/base/index.ts";
import { Samples } from "../../../../src/protocols/redis/statistics/samples.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { startTestCluster, type TestMember } from "../../../../src/testing/index.ts";
import { RawClient } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

const portOf = (url: string): number => Number(new URL(url).port);

async function clientOf(url: string): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(url));
  onTestFinished(() => client.close());
  return client;
}

async function field(client: Resp3Client, section: string, name: string): Promise<string> {
  const text = String(await client.send(`INFO ${section}`));
  return RegExp(`^${name}:(.*)\\r$`, "m").exec(text)?.[1] ?? "missing";
}

async function startOne(connectionsMax: number): Promise<string> {
  const server = await startServer({ ...configOf({ memory: true }), connectionsMax }, silentLogger);
  onTestFinished(() => server.stop());
  return server.clientUrls[0] ?? "";
}

it("tells of a member that is gone, and of a lost majority", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
  const leader = await cluster.leader();
  const [first, second] = cluster.members.filter((each) => each !== leader) as [
    TestMember,
    TestMember,
  ];
  const [leading, following] = [await clientOf(leader.clientUrl), await clientOf(second.clientUrl)];
  const checkQuorum = () => expect.poll(() => following.send("SENTINEL CKQUORUM mymaster"));
  await expect.poll(() => field(leading, "replication", "connected_slaves")).toBe("2");
  await checkQuorum().toMatch(/^OK 3 usable/);

  await first.kill();
  await expect.poll(() => field(leading, "replication", "connected_slaves")).toBe("1");
  await checkQuorum().toMatch(/^OK 2 usable/);
  await leading.send("SET a 1");
  const [, offset, rows] = (await leading.send("ROLE")) as [string, number, string[][]];
  expect(rows.map(([, port]) => Number(port))).toEqual([portOf(second.clientUrl)]);
  await leading.send("SET a 2");
  const replicas = JSON.stringify(await leading.send("SENTINEL REPLICAS mymaster"));
  const offsets = [...replicas.matchAll(/slave-repl-offset\D+(\d+)/g)].map(([, at]) => Number(at));
  expect(Math.min(...offsets)).toBeLessThan(offset);
  expect(Math.max(...offsets)).toBeGreaterThan(offset);
  expect(await following.send("CLUSTER INFO")).toContain("cluster_state:ok");
  expect(await field(following, "replication", "master_link_status")).toBe("up");

  await leader.kill();
  await checkQuorum().toMatch(/^NOQUORUM 1 usable/);
  expect(await following.send("CLUSTER INFO")).toContain("cluster_state:fail");
  expect(await following.send("INFO replication")).toMatch(
    /master_link_status:down|role:master\r\nconnected_slaves:0/,
  );
});

it("counts the connections that were refused, for Redis and Memcached clients", async () => {
  const url = await startOne(2);
  const client = await clientOf(url);
  const memcached = new RawClient(portOf(url)).send("version\r\n");
  onTestFinished(() => void memcached.socket.destroy());
  await memcached.line();
  await client.send("CONFIG SET maxclients 50");
  expect(await client.send("CONFIG GET maxclients")).toContain("2");
  expect(await field(client, "clients", "maxclients")).toBe("2");
  await once(connect(portOf(url), "127.0.0.1").resume(), "close");
  expect(await field(client, "stats", "rejected_connections")).toBe("1");
  memcached.send("stats\r\n");
  const lines = [await memcached.line()];
  while (lines.at(-1) !== "END") {
    lines.push(await memcached.line());
  }
  expect(lines).toContain("STAT rejected_connections 1");
  await client.send("CONFIG RESETSTAT");
  expect(await field(client, "stats", "rejected_connections")).toBe("0");
});

it("keeps the largest size of the data, and counts expired keys anew when told", async () => {
  const client = await clientOf(await startOne(10));
  await client.send(["SET", "large", "x".repeat(1_000_000), "PX", "600000"]);
  const usedBytes = Number(await field(client, "memory", "used_memory"));
  await client.send("PEXPIRE large 1");
  await expect.poll(() => field(client, "stats", "expired_keys")).toBe("1");
  expect(Number(await field(client, "memory", "used_memory_peak"))).toBeGreaterThanOrEqual(
    usedBytes,
  );
  await client.send("CONFIG RESETSTAT");
  expect(await field(client, "stats", "expired_keys")).toBe("0");
});

it("tells by MEMORY STATS what INFO tells", async () => {
  const client = await clientOf(await startOne(10));
  await client.send(["SET", "large", "x".repeat(1_000_000)]);
  await client.send("SELECT 3");
  await client.send("SET small x");
  const usedBytes = Number(await field(client, "memory", "used_memory"));
  const items = (await client.send("MEMORY STATS")) as unknown[];
  const pairs = items.flatMap((name, at) => (at % 2 === 0 ? [[name, items[at + 1]]] : []));
  expect(Object.fromEntries(pairs)).toMatchObject({
    "total.allocated": usedBytes,
    "dataset.bytes": usedBytes,
    "keys.count": 2,
    "keys.bytes-per-key": Math.floor(usedBytes / 2),
    "dataset.percentage": "100",
  });
});

it("logs no denial for the errors that a script makes up", async () => {
  const client = await clientOf(await startOne(10));
  for (const code of ["WRONGPASS", "NOPERM"]) {
    expect(await client.send(["EVAL", `return {err = '${code} x'}`, "0"])).toBe(`${code} x`);
  }
  expect(await client.send("ACL LOG")).toEqual([]);
});

it("tells of the commands of the last second, however often it is asked", async () => {
  const client = await clientOf(await startOne(10));
  const rate = async (): Promise<number> => {
    await client.send("PING");
    return Number(await field(client, "stats", "instantaneous_ops_per_sec"));
  };
  await expect.poll(rate).toBeGreaterThan(0);
});

it("tells of the bytes of the last second, in KiB", async () => {
  const client = await clientOf(await startOne(10));
  const rates = async (): Promise<number> => {
    await client.send(["ECHO", "x".repeat(10_000)]);
    const names = ["instantaneous_input_kbps", "instantaneous_output_kbps"];
    const values = await Promise.all(names.map((name) => field(client, "stats", name)));
    return Math.min(...values.map(Number));
  };
  await expect.poll(rates).toBeGreaterThan(1);
  expect(await rates()).toBeLessThan(1_000);
});

it("has another run_id after each start", async () => {
  await using cluster = await startTestCluster(1);
  const [member] = cluster.members as [TestMember];
  const runId = async () => field(await clientOf(member.clientUrl), "server", "run_id");
  const before = await runId();
  await member.kill();
  await member.start();
  expect(before).toMatch(/^[0-9a-f]{40}$/);
  expect(await runId()).not.toBe(before);
});

it("samples the commands of each second while there are clients", () => {
  const state = { nowMs: 0, commands: 0, sizeBytes: 0, hasClients: true };
  const due: (() => void)[] = [];
  const samples = new Samples(
    {
      monotonicMs: () => state.nowMs,
      after: (_, callback) => {
        due.push(callback);
        return { cancel: () => undefined };
      },
    },
    {
      hasClients: () => state.hasClients,
      traffic: () => ({ commands: state.commands, inputBytes: 0, outputBytes: 0 }),
      sizeBytes: () => state.sizeBytes,
    },
  );
  const pass = (ms: number, change: Partial<typeof state>): number => {
    Object.assign(state, change, { nowMs: state.nowMs + ms });
    due.shift()?.();
    return samples.perSecond.commands;
  };
  samples.start();
  samples.start();
  expect(pass(1_000, { commands: 700, sizeBytes: 90 })).toBe(700);
  expect(pass(2_000, { commands: 900, sizeBytes: 10, hasClients: false })).toBe(100);
  expect(pass(1_000, {})).toBe(0);
  expect([due.length, samples.peakBytes()]).toEqual([0, 90]);
});
