// DUMP and RESTORE of collections that have a record for each element.

import { afterAll, beforeAll, expect, it } from "vitest";
import { concatBytes, utf8 } from "../../../../src/base/index.ts";
import { latin1 } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { dumpOf, rdbValueBytes } from "../../../../src/protocols/redis/rdb/value.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { Connection } from "../compare/connection.ts";

const size = 9_000;
let cluster: TestCluster;
let client: Connection;

async function send(...line: string[]): Promise<string> {
  const { answers } = await client.run([line.length === 1 ? (line[0] as string).split(" ") : line]);
  return String(answers[0]);
}

async function dump(key: string): Promise<string> {
  return (await send("DUMP", key)).slice(1);
}

beforeAll(async () => {
  cluster = await startTestCluster(1);
  client = await Connection.open(portOf(cluster.members[0] as TestMember));
  for (const call of [
    "'zadd', 'zset', i / 7, 'm' .. i",
    "'sadd', 'set', 'm' .. i",
    "'rpush', 'list', i * 7919 % 10007",
    "'hset', 'hash', 'f' .. i, i",
    "'xadd', 'stream', i, 'f', i",
  ]) {
    await send("EVAL", `for i = 1, ${size} do redis.call(${call}) end`, "0");
  }
  for (const line of [
    "HPEXPIRE hash 900000 FIELDS 2 f1 f9000",
    "XGROUP CREATE stream idle $",
    "XGROUP CREATE stream g 0",
    "XGROUP CREATECONSUMER stream g idle",
    "XREADGROUP GROUP g many COUNT 4500 STREAMS stream >",
    "XREADGROUP GROUP g few COUNT 3 STREAMS stream >",
    "XDEL stream 7",
  ]) {
    await send(line);
  }
}, 120_000);

afterAll(async () => {
  client[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

it.each(["zset", "set", "list", "hash", "stream"])("restores a %s", async (key) => {
  const dumped = await dump(key);
  expect(await send("RESTORE", "copy", "500000", dumped, "REPLACE")).toBe("+OK");
  expect((await dump("copy")) === dumped).toBe(true);
  expect(Number((await send("TTL copy")).slice(1))).toBeGreaterThan(400);
  expect(await send("RESTORE", "copy", "0", dumped)).toMatch(/^-BUSYKEY/);
});

it("does so in a pipeline of megabytes, in its order", async () => {
  const dumped = await dump("set");
  const { answers } = await client.run([
    ["SET", "piped", "old"],
    ["RESTORE", "piped", "0", dumped, "REPLACE"],
    ["SADD", "piped", "last"],
    ...Array.from({ length: 20 }, () => ["SET", "filling", "v".repeat(100_000)]),
    ["SCARD", "piped"],
  ]);
  expect([...answers.slice(0, 3), answers.at(-1)]).toEqual(["+OK", "+OK", ":1", `:${size + 1}`]);
});

it("changes nothing where the damage lies at the end", async () => {
  const members = Array.from({ length: size }, (_, at) => ({ member: utf8(`m${at}`), score: at }));
  const whole = rdbValueBytes({ type: "zset", members });
  for (const damaged of [whole.subarray(0, -1), concatBytes([whole, Uint8Array.of(0)])]) {
    const dumped = latin1(dumpOf(damaged, 8));
    expect(await send("RESTORE", "list", "0", dumped, "REPLACE")).toBe("-ERR Bad data format");
  }
  expect(await send("LLEN list")).toBe(`:${size}`);
});
