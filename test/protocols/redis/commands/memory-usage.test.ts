// MEMORY USAGE tells which keys take the space.

import { expect, it, onTestFinished } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { RedisCluster } from "../support/redis-cluster.ts";
import { Resp3Client } from "../support/resp3-client.ts";

async function connect(): Promise<Resp3Client> {
  const node = await startNode({ memory: true });
  const client = await Resp3Client.connect(Number(new URL(node.clientUrl).port));
  onTestFinished(async () => {
    client.close();
    await node.close();
  });
  return client;
}

const adding: readonly (readonly [string, (element: string, at: number) => string])[] = [
  ["list", (element) => `RPUSH k ${element}`],
  ["set", (element) => `SADD k ${element}`],
  ["hash", (element, at) => `HSET k ${at} ${element}`],
  ["sorted set", (element, at) => `ZADD k ${at} ${element}`],
  ["stream", (element) => `XADD k * f ${element}`],
];

it.each(adding)("grows with the sizes of the elements of a %s", async (_, add) => {
  const client = await connect();
  for (const [count, sizeBytes] of [
    [5, 50],
    [5, 20_000],
    [1_000, 400],
  ] as const) {
    await client.send("DEL k");
    const elements = Array.from({ length: count }, (_none, at) => `${at}`.padEnd(sizeBytes, "x"));
    await Promise.all(elements.map((element, at) => client.send(add(element, at))));
    const usage = Number(await client.send("MEMORY USAGE k"));
    // A sorted set has each member twice.
    expect(usage / (count * sizeBytes)).toBeGreaterThan(1);
    expect(usage / (count * sizeBytes)).toBeLessThan(3);
    expect(await client.send("EVAL return(redis.call('MEMORY','USAGE','k')) 0")).toBe(usage);
  }
});

it.each(adding)("is what a large %s adds to the size of the data", async (_, add) => {
  const client = await connect();
  await Promise.all(Array.from({ length: 5_000 }, (_none, at) => client.send(add(`e${at}`, at))));
  const usedBytes = Number(/used_memory:(\d+)/.exec(String(await client.send("INFO memory")))?.[1]);
  const share = Number(await client.send("MEMORY USAGE k")) / usedBytes;
  expect(share).toBeGreaterThan(0.75);
  expect(share).toBeLessThan(1.25);
});

it("finds one large element among a thousand with SAMPLES 0", async () => {
  const client = await connect();
  await client.send(["RPUSH", "k", "x".repeat(500_000), ...Array<string>(999).fill("x")]);
  expect(await client.send("MEMORY USAGE k")).toBeLessThan(200_000);
  expect(await client.send("MEMORY USAGE k SAMPLES 0")).toBeGreaterThan(500_000);
});

it("samples all of a collection whose first elements are too large to be read all", async () => {
  const client = await connect();
  for (let at = 0; at < 200; at += 10) {
    await client.send(["RPUSH", "k", ...Array<string>(10).fill("x".repeat(100_000))]);
  }
  await client.send(["RPUSH", "k", ...Array<string>(800).fill("x")]);
  expect(Number(await client.send("MEMORY USAGE k SAMPLES 0")) / 20e6).toBeCloseTo(1, 1);
});

it("leaves out the parts of a string that were never written", async () => {
  const client = await connect();
  await client.send("SETBIT k 80000000 1");
  expect(await client.send("MEMORY USAGE k")).toBeLessThan(5_000);
});

it("refuses wrong options, and does not count as a use of the key", async () => {
  const client = await connect();
  await client.send("SET k value");
  expect(await client.send("MEMORY USAGE k")).toBe(30);
  expect(await client.send("MEMORY USAGE missing")).toBe(null);
  expect(await client.send("INFO stats")).toContain("keyspace_hits:0\r\n");
  for (const options of ["SAMPLES", "SAMPLES -1", "COUNT 5"]) {
    expect(await client.send(`MEMORY USAGE k ${options}`)).toBe("ERR syntax error");
  }
  const script = "EVAL return(redis.pcall('MEMORY','USAGE','k','SAMPLES','x')) 0";
  expect(await client.send(script)).toContain("not an integer");
});

it("reads what is not in memory, and gives all members the same in a script", async () => {
  const redis = await RedisCluster.start(3, { memoryBudgetBytes: 100_000 });
  const { leader, follower } = redis.cluster;
  const fields = Array.from({ length: 2_000 }, (_, at) => `f${at} ${"v".repeat(at % 300)}.`);
  await redis.run(leader, `HSET k ${fields.join(" ")}`);
  const script = "return(redis.call('SET','size',redis.call('MEMORY','USAGE','k','SAMPLES',200)))";
  await redis.run(leader, `EVAL ${script} 0`);
  const usage = await redis.on(follower, (data) => data.keyspace.usage(nobody, 0, utf8("k"), 200));
  expect(usage).toBeGreaterThan(2_000 * 150);
  for (const member of [leader, follower]) {
    expect(await redis.run(member, "GET size")).toEqual([String(usage)]);
  }
});
