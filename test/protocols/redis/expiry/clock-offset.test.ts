// Clients see the same dates, however far the clock of the state is from Unix time.

import { expect, it } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { execute } from "../../../../src/protocols/memcached/commands/execution.ts";
import { KeySpace, moveClock } from "../../../../src/state/keyspace/index.ts";
import { MemcachedCommand, MemcachedCommandAction } from "../../../../src/wire/index.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const unixMs = new CommandWorld().nowMs;
const offsetsMs = [3_600_123, -3_600_123];
const atMs = unixMs + 60_000;
const atSeconds = atMs / 1_000;
const fields = Array.from({ length: 600 }, (_, at) => `f${at} v`).join(" ");

function worldWith(offsetMs: number): CommandWorld {
  const world = new CommandWorld();
  world.nowMs -= offsetMs;
  world.store.transact((transaction) => moveClock(transaction, transaction, world.nowMs, offsetMs));
  return world;
}

const ofKey = ["PTTL k", "PEXPIRETIME k", "EXPIRETIME k"];
const ofField = ["HPTTL", "HPEXPIRETIME", "HEXPIRETIME"].map((name) => `${name} k FIELDS 2 f1 f2`);
const ofStream = ["XINFO STREAM k FULL", "XINFO CONSUMERS k g", "XPENDING k g - + 9"];
const delivery = ["XADD k * f v", "XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >"];

const cases: readonly (readonly [writes: string[], reads: string[]])[] = [
  [["SET k v PX 5000"], ofKey],
  [["SET k v PXAT 1"], ofKey],
  [[`SET k v PXAT ${unixMs - 1}`], ofKey],
  [[`SET k v EXAT ${atSeconds}`], ofKey],
  [[`MSETEX 1 k v PXAT ${atMs}`], ofKey],
  [[`INCREX k PXAT ${atMs}`], ofKey],
  [["SET k v", `GETEX k PXAT ${atMs}`], ofKey],
  [["SET k v EX 30", `EXPIREAT k ${atSeconds} GT`], ofKey],
  [["SET k v", "PEXPIREAT k 0"], ofKey],
  [["HSET k f1 v f2 v", `HEXPIREAT k ${atSeconds} FIELDS 1 f1`], ofField],
  [["HSET k f1 v f2 v", "HPEXPIREAT k 0 FIELDS 1 f1"], ofField],
  [[`HSET k ${fields}`, `HGETEX k PXAT ${atMs} FIELDS 1 f1`, "HEXPIRE k 9 FIELDS 1 f2"], ofField],
  [[`HSETEX k PXAT ${atMs} FIELDS 1 f1 v`], ofField],
  [[...delivery, "XGROUP CREATECONSUMER k g idle"], ofStream],
  [[...delivery, `XCLAIM k g d 0 ${unixMs}-0 TIME ${unixMs - 700}`], ofStream],
  [[], ["EVAL return(redis.call('TIME')) 0"]],
];

function play(offsetMs: number, writes: readonly string[], reads: readonly string[]): unknown[] {
  const world = worldWith(offsetMs);
  const run = (lines: readonly string[]): Plain[] => lines.map((line) => world.run(line));
  const written = run(writes);
  expect(String(written)).not.toContain("ERR");
  world.pass(250);
  const before = run(reads);
  const dumped = world.reply("DUMP k");
  if (dumped instanceof Uint8Array) {
    expect(world.run("RESTORE", "k", atMs + 7, dumped, "REPLACE", "ABSTTL")).toBe("OK");
  }
  return [written, before, dumped, run(reads)];
}

it.each(cases)("answers alike with any offset: case %#", (writes, reads) => {
  for (const offsetMs of offsetsMs) {
    expect(play(offsetMs, writes, reads)).toEqual(play(0, writes, reads));
  }
});

it("tells the same dates of a stream that is read in steps", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  leader.process?.jumpWallClock(3_600_000);
  await redis.cluster.run(200);
  await redis.run(leader, ...Array.from({ length: 600 }, () => "XADD k * f v"));
  await redis.run(leader, ...delivery);
  const read = (elementsAtOnceMax: number): Promise<Plain[]> =>
    redis.on(leader, async (data) => {
      data.options.elementsAtOnceMax = elementsAtOnceMax;
      const lines = ["DUMP k", "XINFO STREAM k FULL COUNT 0"];
      return (await data.commands.run(nobody, lines.map(commandOf))).map(plain);
    });
  expect(await read(10)).toEqual(await read(100_000));
});

it.each(offsetsMs)("takes the dates of Memcached clients as Unix time, %i ms off", (offsetMs) => {
  const { store, nowMs } = worldWith(offsetMs);
  const { SET, GET } = MemcachedCommandAction;
  store.transact((transaction) => {
    const keySpace = new KeySpace(transaction, transaction);
    const run = (command: Partial<MemcachedCommand>) =>
      execute(keySpace, MemcachedCommand.create({ key: utf8("k"), ...command }), nowMs, 0);
    run({ action: SET, expirySeconds: atSeconds });
    expect(run({ action: GET })).toMatchObject({ secondsLeft: 60 });
  });
});
