// RESTORE of values that are more than one entry of the log may write.

import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { concatBytes, utf8 } from "../../../../src/base/index.ts";
import { latin1 } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import {
  stagingKeyExpired,
  stagingTtlMs,
} from "../../../../src/protocols/redis/commands/keys/staging.ts";
import type { Command } from "../../../../src/protocols/redis/commands/command.ts";
import { loggedCommands } from "../../../../src/protocols/redis/commands/index.ts";
import { partsOfDump } from "../../../../src/protocols/redis/rdb/dump-parts.ts";
import { lengthBytes } from "../../../../src/protocols/redis/rdb/strings.ts";
import { dumpOf, rdbValueBytes } from "../../../../src/protocols/redis/rdb/value.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { Connection } from "../compare/connection.ts";
import { CommandWorld } from "../support/command-world.ts";
import { limitRecords, type RecordLimit } from "../support/lowered-records.ts";

const size = 9_000;
let cluster: TestCluster;
let limit: RecordLimit;
let client: Connection;

async function send(...line: string[]): Promise<string> {
  const { answers } = await client.run([line.length === 1 ? (line[0] as string).split(" ") : line]);
  return String(answers[0]);
}

async function dump(key: string): Promise<string> {
  return (await send("DUMP", key)).slice(1);
}

beforeAll(async () => {
  // A part fits, and none of the values here.
  limit = limitRecords(8_500);
  cluster = await startTestCluster(1);
  client = await Connection.open(portOf(cluster.members[0] as TestMember));
  await limit.lifted(async () => {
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
  });
}, 120_000);

afterAll(async () => {
  client[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
  limit[Symbol.dispose]();
});

it.each(["zset", "set", "list", "hash", "stream"])("restores a %s in parts", async (key) => {
  using parts = vi.spyOn(loggedCommands.get("restorepart") as Command, "execute");
  const dumped = await dump(key);
  expect(await send("RESTORE", "copy", "500000", dumped, "REPLACE")).toBe("+OK");
  expect(parts.mock.calls.length).toBeGreaterThan(3);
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

it("changes nothing where the damage lies behind the first parts", async () => {
  const members = Array.from({ length: size }, (_, at) => ({ member: utf8(`m${at}`), score: at }));
  const whole = rdbValueBytes({ type: "zset", members });
  const parts = (content: Uint8Array): number => [...partsOfDump(content, 8, 100_000)].length;
  expect(parts(whole)).toBeGreaterThan(3);
  for (const damaged of [whole.subarray(0, -1), concatBytes([whole, Uint8Array.of(0)])]) {
    expect(() => parts(damaged)).toThrow(expect.objectContaining({ name: "RdbFormatError" }));
    const dumped = latin1(dumpOf(damaged, 8));
    expect(await send("RESTORE", "list", "0", dumped, "REPLACE")).toBe("-ERR Bad data format");
  }
  expect(await send("LLEN list")).toBe(`:${size}`);
});

it("unpacks a sparse bitmap piece by piece, and stores only its ones", () => {
  // In LZF: the byte 1, a zero, and 264 more of what stands before, again and again.
  const run = [1, 1, 0, ...Array.from({ length: 4_000 }, () => [0xe0, 255, 0]).flat()];
  const runBytes = 2 + 264 * 4_000;
  const packed = Uint8Array.from([...run, ...run, ...run]);
  const head = [Uint8Array.of(0, 0xc3), lengthBytes(packed.length), lengthBytes(3 * runBytes)];
  const world = new CommandWorld();
  let deadlineMs = 0;
  for (const part of partsOfDump(concatBytes([...head, packed]), 8, 8_000)) {
    deadlineMs = world.run("RESTOREPART", "bits", "draft", deadlineMs, ...part) as number;
  }
  expect(world.run("RESTOREDRAFT", "bits", 0, "draft", deadlineMs)).toBe("OK");
  expect([world.run("STRLEN bits"), world.run("BITCOUNT bits")]).toEqual([3 * runBytes, 3]);
  expect(world.run("BITPOS", "bits", 1, runBytes + 1)).toBe(8 * 2 * runBytes + 7);
});

it("stores nothing of a staging key that has expired", () => {
  const world = new CommandWorld();
  const deadlineMs = world.run("RESTOREPART key draft 0 0 text") as number;
  world.pass(stagingTtlMs + 1);
  expect(world.run(`RESTOREPART key draft ${deadlineMs} 4 more`)).toBe(stagingKeyExpired.message);
  expect(world.run(`RESTOREDRAFT key 0 draft ${deadlineMs}`)).toBe(stagingKeyExpired.message);
});
