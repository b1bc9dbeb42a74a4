// Commands that store more than one entry of the log may.

import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import {
  addToStagingKeyCommand,
  targetChanged,
} from "../../../../src/protocols/redis/commands/keys/staging.ts";
import { partsOf } from "../../../../src/protocols/redis/executor/chunked/result-rows.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { CommandWorld } from "../support/command-world.ts";
import { limitRecords, type RecordLimit } from "../support/lowered-records.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const size = 9_000;
let cluster: TestCluster;
let limit: RecordLimit;
let client: Resp3Client;
let other: Resp3Client;
const events: Value[] = [];

async function connect(onPush?: (message: readonly Value[]) => void) {
  const { clientUrl } = cluster.members[0] as TestMember;
  return Resp3Client.connect(Number(new URL(clientUrl).port), onPush);
}

const calls = [
  "'zadd', 'z', i / 7, 'm' .. i",
  "'zadd', 'odd', -i, 'm' .. 2 * i - 1",
  "'zadd', 'equal', 0, 'm' .. i",
  "'sadd', 's', 'm' .. i",
  "'sadd', 't', 'm' .. i + 100",
  "'sadd', 'others', 'n' .. i",
  "'rpush', 'l', i * 7919 % 10007",
  "'hset', 'h', 'f' .. i, i",
  "'xadd', 'x', i, 'f', i",
  "'geoadd', 'g', 13 + i / 20000, 38 - i / 90000, 'm' .. i",
];

beforeAll(async () => {
  // A part of a draft fits, and none of the commands here.
  limit = limitRecords(8_500);
  cluster = await startTestCluster(1);
  [client, other] = await Promise.all([connect(), connect()]);
  const listener = await connect(([kind, , text]) => kind === "message" && events.push(text ?? ""));
  await listener.send("CONFIG SET notify-keyspace-events KAn");
  await Promise.race([listener.send("SUBSCRIBE __keyspace@0__:d"), listener.send("PING")]);
  await limit.lifted(async () => {
    for (const call of calls) {
      await client.send(["EVAL", `for i = 1, ${size} do redis.call(${call}) end`, "0"]);
    }
    for (const line of [
      "ZADD z inf top -inf bottom",
      "SET name:7919 first",
      "HPEXPIRE h 900000 FIELDS 2 f1 f9000",
      "PEXPIRE h 800000",
      "XGROUP CREATE x g 0",
      "XREADGROUP GROUP g c COUNT 900 STREAMS x >",
      "XTRIM x MINID 800",
    ]) {
      await client.send(line);
    }
  });
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  limit[Symbol.dispose]();
});

/** The keyspace events of the key "d" since the last call. */
async function takeEvents(): Promise<Value[]> {
  await other.send("PUBLISH __keyspace@0__:d end");
  await vi.waitUntil(() => events.includes("end"), { interval: 5, timeout: 20_000 });
  return events.splice(0);
}

it.each([
  "ZUNIONSTORE d 3 z odd s WEIGHTS 0.1 3 1",
  "ZINTERSTORE d 2 z s AGGREGATE MAX",
  "ZUNIONSTORE d 2 z s AGGREGATE COUNT",
  "ZINTERSTORE d 2 z others",
  "ZDIFFSTORE d 2 z odd",
  "ZRANGESTORE d z 5 -5 REV",
  "ZRANGESTORE d equal [m2 + BYLEX",
  "SUNIONSTORE d s t",
  "SINTERSTORE d s t",
  "SDIFFSTORE d s t",
  "SORT l DESC STORE d",
  "SORT l LIMIT 0 3000 GET # GET name:* STORE d",
  "SORT s BY nosort STORE d",
  "GEOSEARCHSTORE d g FROMLONLAT 13 38 BYRADIUS 500 KM STOREDIST",
  "GEORADIUS g 13 38 500 KM STORE d",
  ...["z", "s", "l", "h", "x"].map((key) => `COPY ${key} d REPLACE`),
  "LINSERT l AFTER 1146 new",
])("%s does in chunks what it does at once", async (line) => {
  const outcome = async () => {
    await client.send("SET d old EXAT 4000000000");
    await takeEvents();
    const reply = await client.send(line);
    const reads = ["DUMP d", "PEXPIRETIME d", "LRANGE l -3 -1"].map((read) => other.send(read));
    const found = [reply, await takeEvents(), ...(await Promise.all(reads))];
    await client.send("LTRIM l 0 8999");
    return found;
  };
  const expected = await limit.lifted(outcome);
  await client.send("MULTI");
  await client.send(line);
  expect(await client.send("EXEC")).toMatch(/^EXECABORT .* too many elements/);
  expect(await outcome()).toEqual(expected);
});

it("finds the members of a stored sorted set by name, and goes on with a stored list", async () => {
  await client.send("ZUNIONSTORE d 2 z odd");
  expect(await client.send("ZMSCORE d m7 m17999 top none")).toEqual(["-3", "-9000", "inf", null]);
  expect([await client.send("ZREM d m7"), await client.send("ZCARD d")]).toEqual([1, 13_501]);
  await client.send("SORT l STORE d");
  await Promise.all(["LPUSH d left", "RPUSH d right"].map((line) => client.send(line)));
  expect(await Promise.all([0, -2, -1].map((at) => client.send(`LINDEX d ${at}`)))).toEqual([
    "left",
    "10006",
    "right",
  ]);
});

it("writes the rows of a sorted set about in the order of the index", () => {
  const elements = Array.from({ length: 20_000 }, (_, at) => [utf8(`m${at}`), utf8(`${at}`)]);
  const result = {
    target: utf8("d"),
    targetIndex: 0,
    type: "zset",
    event: ["z", ""],
    elements,
  } as const;
  const starts = [...partsOf(result, 1e6)]
    .flat()
    .filter((_, at) => at % 2 === 0)
    .map((key) => Buffer.from(key).toString("hex", 0, 2));
  expect(starts.filter((start, at) => start < (starts[at - 1] ?? ""))).toHaveLength(1);
});

it("removes the expired fields of a copied hash", async () => {
  const own = await connect();
  await own.send("HPEXPIRE h 1500 FIELDS 1 f2");
  expect([await own.send("COPY h d DB 3"), await own.send("COPY h d DB 3")]).toEqual([1, 0]);
  await own.send("SELECT 3");
  const heard: Value[] = [];
  const listener = await connect((message) => heard.push(message.at(-1) ?? ""));
  await Promise.race([listener.send("SUBSCRIBE __keyspace@3__:d"), listener.send("PING")]);
  await expect.poll(() => heard).toContain("hexpired");
  expect([await own.send("KEYS *"), await own.send("HLEN d")]).toEqual([["d"], size - 1]);
});

it("keeps the order of a pipeline, and serves who waits for the target", async () => {
  const lines = ["ZADD z 0 added", "ZRANGESTORE piped z 0 -1", "ZREM z added", "ZCARD piped"];
  expect(await Promise.all(lines.map((line) => client.send(line)))).toEqual([
    1,
    size + 3,
    1,
    size + 3,
  ]);
  const popped = other.send("BRPOP awaited 0");
  const observer = await connect();
  await expect.poll(() => observer.send("INFO clients")).toContain("blocked_clients:1");
  await client.send("SORT l STORE awaited");
  expect(await popped).toEqual(["awaited", "10006"]);
});

it("loses no write to a target that is also a source", async () => {
  await client.send("COPY z total");
  const { execute } = addToStagingKeyCommand;
  let written: Promise<Value> | undefined;
  using _ = vi.spyOn(addToStagingKeyCommand, "execute").mockImplementation((context, args) => {
    written ??= other.send("ZADD total 5 late");
    return execute(context, args);
  });
  await client.send("ZUNIONSTORE total 2 total odd");
  expect(await written).toBe(1);
  expect(await client.send("ZMSCORE total late m17999")).toEqual(["5", "-9000"]);
});

it("sees a write to the target in the entry that would replace it", () => {
  const world = new CommandWorld();
  const draft = "new 0 0.0.0 draft";
  expect(world.run(`DRAFTADD ${draft} 0 list a b`)).toBe("OK");
  const lines = ["SADD new x", `DRAFTSTORE ${draft} 1 l sortstore 0 0 0`];
  expect(world.together(() => lines.map((line) => world.run(line)))).toEqual([
    1,
    targetChanged.message,
  ]);
  expect(world.run("SMEMBERS new")).toEqual(["x"]);
});

it("gives up on a target that is changed all the time", async () => {
  let reply: Value | undefined;
  void client.send("SUNIONSTORE busy s t").then((value) => (reply = value));
  let count = 0;
  while (reply === undefined) {
    await other.send(`SADD busy ${++count}`);
  }
  expect([reply, await client.send("SCARD busy")]).toEqual([targetChanged.message, count]);
});

it("does not bring back what FLUSHDB has removed meanwhile", async () => {
  const [own, flusher] = await Promise.all([connect(), connect()]);
  await own.send("COPY s s DB 4");
  await Promise.all([own, flusher].map((each) => each.send("SELECT 4")));
  const { execute } = addToStagingKeyCommand;
  let flushed: Promise<Value> | undefined;
  using _ = vi.spyOn(addToStagingKeyCommand, "execute").mockImplementation((context, args) => {
    flushed ??= flusher.send("FLUSHDB");
    return execute(context, args);
  });
  expect([await own.send("COPY s d"), await flushed, await own.send("DBSIZE")]).toEqual([
    0,
    "OK",
    0,
  ]);
});

it("is not for clients to send", async () => {
  expect(await client.send("DRAFTDROP a")).toMatch(/^ERR unknown command/);
  expect(await client.send(["EVAL", "return redis.call('draftdrop', 'a')", "0"])).toMatch(
    /Unknown/,
  );
});
