import { expect, it } from "vitest";
import { bytesToHex, concatBytes, nobody, SeededRng } from "../../../../src/base/index.ts";
import { checksumOf } from "../../../../src/protocols/redis/rdb/checksum.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const ok = "OK";
const badFormat = "ERR Bad data format";

/** With a foot that fits. */
function dumpOf(value: Uint8Array): Uint8Array {
  const bytes = concatBytes([value, Uint8Array.of(9, 0)]);
  return concatBytes([bytes, checksumOf(bytes)]);
}

function fromHex(hex: string): Uint8Array {
  return Uint8Array.from(hex.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16));
}

const writes = {
  "GET k": "SET k text",
  "LRANGE k 0 -1": "RPUSH k b a b",
  "SMEMBERS k": "SADD k a b",
  "HGETALL k": "HSET k b 1 a 2",
  "ZRANGE k 0 -1 WITHSCORES": "ZADD k 1.5 a -inf b",
};

it("restores what it dumps", () => {
  for (const [read, write] of Object.entries(writes)) {
    const world = new CommandWorld();
    world.run(write);
    const value = world.run(read);
    const dumped = world.reply("DUMP k") as Uint8Array;
    expect(world.run("RESTORE", "k", 0, dumped)).toBe("BUSYKEY Target key name already exists.");
    expect(world.run("RESTORE", "k", 5000, dumped, "REPLACE")).toBe(ok);
    expect(world.events.map(({ event }) => event)).toEqual(["restore"]);
    expect([world.run(read), world.run("PTTL k")]).toEqual([value, 5000]);
    expect(world.run("RESTORE", "k", 1, dumped, "REPLACE", "ABSTTL")).toBe(ok);
    expect(world.run("EXISTS k")).toBe(0);
  }
});

it("keeps the deadlines of fields", () => {
  const world = new CommandWorld();
  world.run("HSET k a 1 b 2 c 3");
  world.run("HPEXPIRE k 5000 FIELDS 1 a");
  world.run("HPEXPIRE k 7000 FIELDS 1 c");
  world.run("RESTORE", "copy", 0, world.reply("DUMP k") as Uint8Array);
  expect(world.run("HPTTL copy FIELDS 3 a b c")).toEqual([5000, -1, 7000]);
});

it("writes what Redis reads, and reads what older ones wrote", () => {
  const world = new CommandWorld();
  world.run("SET k 10");
  // DUMP of Redis writes small numbers in another way; both mean the same.
  expect(bytesToHex(world.reply("DUMP k") as Uint8Array).slice(0, 8)).toBe("00023130");
  const ziplist = "23230000001e0000000400" + "00e0ffffffffffffff7f0ad0ffff000006c0fc3f04c03f00ff";
  expect(world.run("RESTORE", "list", 0, dumpOf(fromHex(`0a${ziplist}`)))).toBe(ok);
  expect(world.run("LRANGE list 0 -1")).toEqual(["9223372036854775807", "65535", "16380", "63"]);
  const scores = "0302016103312e350162fe";
  expect(world.run("RESTORE", "zset", 0, dumpOf(fromHex(scores)))).toBe(ok);
  expect(world.run("ZRANGE zset 0 -1 WITHSCORES")).toEqual(["a", 1.5, "b", Infinity]);
});

it("reads small numbers and long texts in a ziplist", () => {
  const world = new CommandWorld();
  const long = "x".repeat(16_384);
  // The long one has its length in four bytes, and so has the element behind it.
  const elements = `00f1 02fd 028000004000${"78".repeat(long.length)} fe06400000f2`;
  const ziplist = `1b400000 14400000 0400 ${elements} ff`;
  const dumped = dumpOf(fromHex(`0a 800000401b ${ziplist}`.replaceAll(" ", "")));
  expect(world.run("RESTORE", "list", 0, dumped)).toBe(ok);
  expect(world.run("LRANGE list 0 -1")).toEqual(["0", "12", long, "1"]);
});

it.each(["IDLETIME", "FREQ"])("restores with %s", (option) => {
  const world = new CommandWorld();
  world.run("SET k text");
  const dumped = world.reply("DUMP k") as Uint8Array;
  expect(world.run("RESTORE", "k", 5000, dumped, option, 255, "REPLACE")).toBe(ok);
  expect([world.run("GET k"), world.run("PTTL k")]).toEqual(["text", 5000]);
});

it("refuses what is damaged, and survives any bytes", () => {
  const world = new CommandWorld();
  const restore = (bytes: Uint8Array) => world.run("RESTORE", "k", 0, bytes, "REPLACE");
  expect(restore(Uint8Array.of(1, 2))).toBe("ERR DUMP payload version or checksum are wrong");
  expect(restore(dumpOf(fromHex("0100")))).toBe(badFormat);
  expect(restore(dumpOf(fromHex("0f0102")))).toBe(badFormat);
  expect(restore(dumpOf(fromHex("00c304c0ffffffffffff")))).toBe(badFormat);
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const kinds = [0, 1, 2, 3, 4, 5, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 24, 25];
  for (let tried = 0; tried < 3000; tried++) {
    const value = Uint8Array.from({ length: 2 + rng.below(40) }, () =>
      rng.below(2) === 0 ? rng.below(8) : rng.below(256),
    );
    value[0] = kinds[rng.below(kinds.length)] as number;
    expect([ok, badFormat], `seed ${seed}`).toContain(restore(dumpOf(value)));
  }
});

it("survives any change of a dumped stream", () => {
  const world = new CommandWorld();
  for (const line of [
    "XADD s 1-1 field value other 12",
    "XADD s 3-0 field value",
    "XGROUP CREATE s g 0",
    "XREADGROUP GROUP g alice COUNT 1 STREAMS s >",
    "XREADGROUP GROUP g bob STREAMS s >",
  ]) {
    world.run(line);
  }
  const value = (world.reply("DUMP s") as Uint8Array).slice(0, -10);
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const answers = new Set<Plain>();
  for (let tried = 0; tried < 400; tried++) {
    const changed = value.slice();
    changed[1 + rng.below(value.length - 1)] = rng.below(2) === 0 ? rng.below(8) : rng.below(256);
    const answer = world.run("RESTORE", "k", 0, dumpOf(changed), "REPLACE");
    answers.add(answer);
    expect([ok, badFormat], `seed ${seed}`).toContain(answer);
    if (answer === ok) {
      world.run("XINFO STREAM k FULL");
      world.run("XAUTOCLAIM k g carol 0 0");
    }
  }
  expect(answers.size).toBe(2);
});

it("gives the same bytes of a large collection to who only reads", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  // Lengths of one and of two bytes.
  const names = Array.from({ length: 700 }, (_, at) => `${at}`.padEnd(at % 100, "x"));
  const pairs = names.map((name, at) => `${at / 4} ${name}`).join(" ");
  await redis.run(leader, `RPUSH list ${pairs}`, `SADD set ${pairs}`, `ZADD zset ${pairs}`);
  await redis.run(leader, `HSET hash ${pairs}`, `HSET expiring ${pairs}`);
  await redis.run(leader, "HPEXPIREAT expiring 99999999999999 FIELDS 1 0");
  const dumps = ["list", "set", "zset", "hash", "expiring"].map((key) => commandOf(`DUMP ${key}`));
  const read = await redis.on(leader, (data) => data.commands.run(nobody, dumps));
  const logged = await redis.on(leader, (data) =>
    data.commands.run(nobody, [...dumps, commandOf("DEL k")]),
  );
  expect(read.every((reply) => reply instanceof Uint8Array && reply.length > 30_000)).toBe(true);
  const hex = (reply: unknown): string => bytesToHex(reply as Uint8Array);
  expect(read.map(hex)).toEqual(logged.slice(0, -1).map(hex));
});
