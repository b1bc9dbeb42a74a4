// A key counts as used however it was read: for eviction, for INFO and for OBJECT IDLETIME.

import { describe, expect, it, onTestFinished } from "vitest";
import { nobody, silentLogger, utf8 } from "../../../../src/base/index.ts";
import { IdleTimes } from "../../../../src/node/expiry/idle-times.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { hashOf } from "../../../../src/state/keyspace/index.ts";
import { RawClient } from "../support/front-end-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const getScript = "EVAL return(redis.call('GET',KEYS[1])) 1";
const askingScript = "EVAL redis.call('EXISTS',KEYS[1]);return(redis.call('GET',KEYS[1])) 1";
const portOf = (url: string): number => Number(new URL(url).port);
const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

async function clientOf(
  url: string,
  onPush?: (message: readonly Value[]) => void,
): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(url), onPush);
  onTestFinished(() => client.close());
  return client;
}

/** With space for some 900 values. */
async function startCache(): Promise<string> {
  const config = { ...configOf({ memory: true }), dataQuotaBytes: 1_000_000 };
  const server = await startServer(config, silentLogger);
  onTestFinished(() => server.stop());
  const [url = ""] = server.clientUrls;
  await (await clientOf(url)).send("CONFIG SET maxmemory-policy allkeys-lru");
  return url;
}

describe("allkeys-lru", () => {
  const value = "x".repeat(1_000);
  const keys = numbers(50).map((at) => `read${at}`);

  /** How many of `keys` are left after twice as many others were written as there is space for. */
  async function survivors(lines: readonly string[]): Promise<number> {
    const client = await clientOf(await startCache());
    const sendAll = (all: readonly string[]) => Promise.all(all.map((line) => client.send(line)));
    await sendAll(keys.map((key) => `SET ${key} ${value}`));
    for (let round = 0; round < 40; round++) {
      await sendAll(numbers(50).map((at) => `SET new${round}:${at} ${value}`));
      await sendAll(lines);
    }
    return Number(await client.send(`EXISTS ${keys.join(" ")}`));
  }

  it.each([
    ["by scripts", keys.map((key) => `${getScript} ${key}`)],
    ["by scripts that first ask for them", keys.map((key) => `${askingScript} ${key}`)],
    ["beside a write", ["MULTI", "INCR visits", `MGET ${keys.join(" ")}`, "EXEC"]],
  ])("keeps keys that are read %s", async (_, lines) => {
    expect(await survivors(lines)).toBeGreaterThan(40);
  });

  it.each([
    [
      "only asked for their type and deadline",
      keys.flatMap((key) => [`TYPE ${key}`, `TTL ${key}`]),
    ],
    ["read with NO-TOUCH", ["CLIENT NO-TOUCH ON", ...keys.map((key) => `GET ${key}`)]],
  ])("evicts keys that are %s", async (_, lines) => {
    expect(await survivors(lines)).toBeLessThan(25);
  });

  it("keeps what Memcached clients read beside a write", async () => {
    const client = new RawClient(portOf(await startCache()));
    onTestFinished(() => void client.socket.destroy());
    const set = (key: string): string => `set ${key} 0 0 ${value.length} noreply\r\n${value}\r\n`;
    const countHits = async (before: string): Promise<number> => {
      client.send(`${before}${keys.map((key) => `mg ${key}\r\n`).join("")}mn\r\n`);
      let hits = 0;
      for (let line = await client.line(); line !== "MN"; line = await client.line()) {
        hits += line === "HD" ? 1 : 0;
      }
      return hits;
    };
    await countHits(keys.map(set).join(""));
    for (let round = 0; round < 100; round++) {
      await countHits(numbers(20).reduce((all, at) => all + set(`new${round}:${at}`), ""));
    }
    expect(await countHits("")).toBeGreaterThan(40);
  });
});

it("counts hits and misses of clients' reads alone, also in the log", async () => {
  const redis = await RedisCluster.start(1);
  const lookupsOf = (...lines: string[]) =>
    redis.on(redis.cluster.leader, async (data) => {
      await data.commands.run(nobody, lines.map(commandOf));
      return data.lookups;
    });
  expect(await lookupsOf("SET a 1", "HSET h f 1", "DEL b")).toEqual({ hits: 0, misses: 0 });
  const reads = ["GET a", "MGET b a", "HGET h f", "HGET h g", "EXISTS c", "KEYS *"];
  expect(await lookupsOf(...reads)).toEqual({ hits: 4, misses: 2 });
  expect(await lookupsOf("SET a 2", ...reads)).toEqual({ hits: 4, misses: 2 });
  expect(await lookupsOf("HGET none a", "HGET none b")).toEqual({ hits: 0, misses: 2 });
  expect(await lookupsOf("OBJECT ENCODING a", "OBJECT ENCODING b")).toEqual({ hits: 1, misses: 1 });
  const fetches = ["GETEX a PERSIST", "GETSET b 1", "SET b 2 KEEPTTL get", "GETDEL b", "GETDEL b"];
  expect(await lookupsOf(...fetches, "SET GET GET EX 100")).toEqual({ hits: 3, misses: 2 });
  for (const script of [getScript, getScript.replace("EVAL", "EVAL_RO")]) {
    expect(await lookupsOf(`${script} a`, `${script} b`)).toEqual({ hits: 1, misses: 1 });
  }
  expect(await lookupsOf(`${askingScript} a`, `${askingScript} b`)).toEqual({ hits: 2, misses: 2 });
  await lookupsOf("SADD s 1", "ZADD z 1 m", "PFADD p 1");
  const ofTwoKeys =
    "SUNION s b,SINTER s b,SDIFF s b,SUNIONSTORE t s b,ZINTERSTORE t 2 z b,BITOP OR t a b,PFMERGE q p";
  for (const line of ofTwoKeys.split(",")) {
    expect(await lookupsOf(line), line).toEqual({ hits: 1, misses: 1 });
  }
  const ofOneKey = "COPY a t REPLACE,SORT s STORE t,ZRANGESTORE t z 0 1,BITFIELD a GET u8 0";
  for (const line of ofOneKey.split(",")) {
    expect(await lookupsOf(line), line).toEqual({ hits: 1, misses: 0 });
  }
  expect(await lookupsOf("BITFIELD a SET u8 0 1")).toEqual({ hits: 0, misses: 0 });
});

it("tells of misses on the member that was asked, once it is set to", async () => {
  await using cluster = await startTestCluster(3);
  const [own = "", other = ""] = cluster.members.map(({ clientUrl }) => clientUrl);
  const client = await clientOf(own);
  const heard: string[][] = [[], []];
  const subscribers = await Promise.all(
    [own, other].map((url, at) =>
      clientOf(url, (message) => heard[at]?.push(message.slice(2).join(" "))),
    ),
  );
  for (const [at, subscriber] of subscribers.entries()) {
    // Its reply is a message.
    subscriber.ask("PSUBSCRIBE __keyevent@*:keymiss", () => undefined);
    await expect.poll(() => heard[at]).toEqual(["1"]);
  }
  await client.send("SET there 1");
  await client.send("GET before");
  for (const url of [own, other]) {
    await (await clientOf(url)).send("CONFIG SET notify-keyspace-events Em");
  }
  const lines = ["GET a", "MGET there b", "DEL none", `${getScript} c`, "SUNIONSTORE to d"];
  for (const line of [
    ...lines,
    "GET there",
    "OBJECT ENCODING none",
    "SELECT 3",
    "HGET e f",
    "PUBLISH __keyevent@9__:keymiss end",
  ]) {
    await client.send(line);
  }
  const end = "__keyevent@9__:keymiss end";
  const missed = ["a", "b", "c", "d"].map((key) => `__keyevent@0__:keymiss ${key}`);
  await expect
    .poll(() => heard)
    .toEqual([
      ["1", ...missed, "__keyevent@3__:keymiss e", end],
      ["1", end],
    ]);
});

describe("OBJECT IDLETIME", () => {
  it("tells the time since the last use on any member", async () => {
    await using cluster = await startTestCluster(3);
    const [one, two, three] = (await Promise.all(
      cluster.members.map(({ clientUrl }) => clientOf(clientUrl)),
    )) as [Resp3Client, Resp3Client, Resp3Client];
    const idle = async (key: string) => Number(await three.send(`OBJECT IDLETIME ${key}`));
    await one.send("MSET read 1 scripted 1 written 1 asked 1");
    await expect.poll(() => idle("asked")).toBeGreaterThanOrEqual(3);

    await two.send("GET read");
    await one.send(`${getScript} scripted`);
    await two.send("SETNX written 2");
    await Promise.all(["TTL", "TYPE", "EXISTS"].map((name) => one.send(`${name} asked`)));
    expect(await idle("asked")).toBeGreaterThanOrEqual(3);
    for (const key of ["read", "scripted", "written"]) {
      expect(await idle(key), key).toBeLessThan(await idle("asked"));
    }
    expect(await three.send("OBJECT IDLETIME missing")).toBe(null);
    expect(await three.send("OBJECT IDLETIME")).toMatch(/wrong number of arguments/);
    await cluster.members[0]?.kill();
    expect(await three.send("OBJECT IDLETIME asked")).toBe(0);
  });

  it("is never longer than it was, and mostly exact among 200,000 keys in use", () => {
    const times = new IdleTimes(5_000);
    const hashAt = (at: number): number => hashOf(utf8(`key${at}`));
    times.tick(15_500);
    numbers(200_000).forEach((at) => times.note(hashAt(at)));
    times.tick(35_900);
    expect(new Set(numbers(200_000).map((at) => times.secondsOf(hashAt(at))))).toEqual(
      new Set([20]),
    );
    const unused = numbers(10_000).map((at) => times.secondsOf(hashAt(at + 300_000)));
    expect(new Set(unused)).toEqual(new Set([20, 30]));
    expect(unused.filter((seconds) => seconds === 30).length).toBeGreaterThan(8_000);
  });
});
