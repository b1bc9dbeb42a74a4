import { expect, it } from "vitest";
import { moveClock } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld } from "../support/command-world.ts";

const wrongOptions = "ERR syntax error";

it("deletes, counts and renames keys", () => {
  const world = new CommandWorld();
  world.run("MSET a 1 b 2 c 3");
  expect(world.run("EXISTS a a x")).toBe(2);
  expect(world.run("TOUCH a b x")).toBe(2);
  expect(world.run("DEL a x")).toBe(1);
  expect(world.events.map(({ event }) => event)).toEqual(["del"]);
  expect(world.run("UNLINK a")).toBe(0);
  expect([world.run("TYPE a"), world.run("TYPE b")]).toEqual(["none", "string"]);
  world.run("EXPIRE b 100");
  expect(world.run("RENAME b c")).toBe("OK");
  expect(world.events.map(({ event }) => event)).toEqual(["rename_from", "rename_to"]);
  expect([world.run("GET c"), world.run("TTL c"), world.run("GET b")]).toEqual(["2", 100, null]);
  expect(world.run("RENAME c c")).toBe("OK");
  expect(world.run("RENAME b b")).toBe("ERR no such key");
  world.run("SET d 4");
  expect(world.run("RENAMENX c d")).toBe(0);
  expect(world.run("RENAMENX c c")).toBe(0);
  expect(world.run("RENAMENX c e")).toBe(1);
  expect(world.run("DBSIZE")).toBe(2);
});

it("copies and moves keys, also to other databases", () => {
  const world = new CommandWorld();
  world.run("SET a 1 EX 100");
  expect(world.run("COPY a b")).toBe(1);
  expect([world.run("GET b"), world.run("TTL b")]).toEqual(["1", 100]);
  expect(world.run("COPY a b")).toBe(0);
  expect(world.run("COPY a b REPLACE")).toBe(1);
  expect(world.run("COPY a a")).toBe("ERR source and destination objects are the same");
  expect(world.run("COPY a b DB 16")).toBe("ERR DB index is out of range");
  expect(world.run("COPY a b DB")).toBe(wrongOptions);
  expect(world.run("COPY a a DB 1")).toBe(1);
  expect(world.run("MOVE a 0")).toBe("ERR source and destination objects are the same");
  expect(world.run("MOVE a 1")).toBe(0);
  expect(world.run("MOVE b 1")).toBe(1);
  expect(world.run("MOVE b 1")).toBe(0);
  expect(world.run("SWAPDB 0 1")).toBe("OK");
  expect([world.run("DBSIZE"), world.run("GET b")]).toEqual([2, "1"]);
  expect(world.run("SWAPDB x 1")).toBe("ERR invalid first DB index");
  expect(world.run("SWAPDB 1 x")).toBe("ERR invalid second DB index");
  expect(world.run("FLUSHDB now")).toBe(wrongOptions);
  expect(world.run("FLUSHDB ASYNC")).toBe("OK");
  expect([world.run("DBSIZE"), world.run("GET b")]).toEqual([0, null]);
  world.run("SWAPDB 0 1");
  expect(world.run("DBSIZE")).toBe(1);
  world.run("FLUSHALL");
  expect(world.run("DBSIZE")).toBe(0);
});

it("knows in the middle of a transaction which keys there are", () => {
  const world = new CommandWorld();
  world.run("RPUSH last a");
  world.run("EXPIRE last 100");
  world.together(() => {
    expect([world.run("LPOP last"), world.run("LLEN missing")]).toEqual(["a", 0]);
    expect([world.run("DBSIZE"), world.run("KEYS *")]).toEqual([0, []]);
    expect([world.run("EXISTS last missing"), world.run("TYPE last")]).toEqual([0, "none"]);
    expect([world.run("SET missing 1 NX"), world.run("SET last 1 KEEPTTL")]).toEqual(["OK", "OK"]);
    expect(world.run("TTL last")).toBe(-1);
  });
  expect([world.run("DBSIZE"), world.run("TTL last")]).toEqual([2, -1]);
});

it("sets, tells and removes deadlines", () => {
  const world = new CommandWorld();
  expect([world.run("TTL a"), world.run("EXPIRE a 10")]).toEqual([-2, 0]);
  world.run("SET a 1");
  expect([world.run("TTL a"), world.run("PERSIST a")]).toEqual([-1, 0]);
  expect(world.run("EXPIRE a 10 GT")).toBe(0);
  expect(world.run("EXPIRE a 10 XX")).toBe(0);
  expect(world.run("EXPIRE a 10 LT")).toBe(1);
  expect(world.run("EXPIRE a 20 NX")).toBe(0);
  expect(world.run("PEXPIRE a 20600 GT")).toBe(1);
  expect([world.run("TTL a"), world.run("PTTL a")]).toEqual([21, 20_600]);
  expect(world.run("PEXPIRETIME a")).toBe(world.nowMs + 20_600);
  expect(world.run("EXPIRETIME a")).toBe(Math.round((world.nowMs + 20_600) / 1000));
  expect(world.run("PERSIST a")).toBe(1);
  expect(world.run("EXPIREAT a 1")).toBe(1);
  expect(world.events.map(({ event }) => event)).toEqual(["del"]);
  expect(world.run("EXISTS a")).toBe(0);
  expect(world.run("EXPIRE a x ab")).toBe("ERR Unsupported option ab");
  expect(world.run("EXPIRE a 1 NX LT")).toMatch(/^ERR NX and XX, GT or LT options/);
  expect(world.run("EXPIRE a 1 GT LT")).toMatch(/^ERR GT and LT options/);
  expect(world.run("EXPIRE a 9223372036854775807")).toBe(
    "ERR invalid expire time in 'expire' command",
  );
});

it("finds keys", () => {
  const world = new CommandWorld();
  expect(world.run("RANDOMKEY")).toBe(null);
  const names = Array.from({ length: 100 }, (_, index) => `key:${index}`);
  names.forEach((name) => world.run("SET", name, "1"));
  const sorted = [...names].sort();
  expect((world.run("KEYS *") as string[]).sort()).toEqual(sorted);
  expect(world.run("KEYS key:17")).toEqual(["key:17"]);
  expect(world.run("KEYS key:")).toEqual([]);
  expect(names).toContain(world.run("RANDOMKEY"));
  const found: string[] = [];
  let cursor = "0";
  do {
    const [next, keys] = world.run("SCAN", cursor, "COUNT", 7, "TYPE", "string") as [
      string,
      string[],
    ];
    found.push(...keys);
    cursor = next;
  } while (cursor !== "0");
  expect(found.sort()).toEqual(sorted);
  expect(world.run("SCAN 0 MATCH key:1? COUNT 1000")).toHaveLength(2);
  expect(world.run("SCAN 0 TYPE hash COUNT 1000")).toEqual(["0", []]);
  expect(world.run("SCAN 18446744073709551615")).toEqual(["0", []]);
  expect(world.run("SCAN x")).toBe("ERR invalid cursor");
  expect(world.run("SCAN 0 COUNT 0")).toBe(wrongOptions);
});

it("finds no key that has expired, few or many", () => {
  const world = new CommandWorld();
  world.run("SET lasting 1");
  for (const count of [3, 1100]) {
    const names = Array.from({ length: count }, (_, index) => `key:${index}`);
    names.forEach((name) => world.run("SET", name, "1", "PX", 50));
    expect(world.run("KEYS *")).toHaveLength(count + 1);
    world.nowMs += 100;
    world.store.transact((transaction) => moveClock(transaction, transaction, world.nowMs));
    expect(world.run("KEYS *")).toEqual(["lasting"]);
    expect(world.run("SCAN 0 COUNT 5000")).toEqual(["0", ["lasting"]]);
    expect(world.run("RANDOMKEY")).toBe("lasting");
  }
});

it("tells how a value would be kept", () => {
  const world = new CommandWorld();
  world.run("MSET number 12 short abc");
  world.run("SET", "long", "x".repeat(45));
  expect(world.run("OBJECT ENCODING number")).toBe("int");
  expect(world.run("OBJECT ENCODING short")).toBe("embstr");
  expect(world.run("OBJECT ENCODING long")).toBe("raw");
  expect(world.run("OBJECT ENCODING none")).toBe(null);
  const long = "x".repeat(65);
  for (const [command, small, large] of [
    ["HSET", "a 1", `a ${long}`],
    ["SADD", "1 2", "1 a"],
    ["ZADD", "1 a", `1 ${long}`],
  ] as const) {
    world.run(`${command} ${command}1 ${small}`);
    world.run(`${command} ${command}2 ${large}`);
  }
  world.run("RPUSH list a");
  const keys = ["HSET1", "HSET2", "SADD1", "SADD2", "ZADD1", "ZADD2", "list"];
  expect(keys.map((key) => world.run(`OBJECT ENCODING ${key}`))).toEqual([
    "listpack",
    "hashtable",
    "intset",
    "listpack",
    "listpack",
    "skiplist",
    "listpack",
  ]);
  expect(world.run("OBJECT REFCOUNT long")).toBe(1);
  expect(world.run("OBJECT FREQ long")).toMatch(/^ERR An LFU maxmemory policy is not selected/);
  expect(world.run("OBJECT FOO a")).toBe("ERR unknown subcommand 'FOO'. Try OBJECT HELP.");
  expect(world.run("OBJECT ENCODING")).toMatch(/for 'object\|encoding' command$/);
});

it("tells which keys a command has made", () => {
  const world = new CommandWorld();
  const created = (line: string): string[] => {
    world.run(line);
    return world.created.map((key) => new TextDecoder().decode(key));
  };
  expect(created("SET a 1")).toEqual(["a"]);
  expect(created("SET a 2")).toEqual([]);
  expect(created("MSET a 1 b 1")).toEqual(["b"]);
  expect(created("RENAME a c")).toEqual(["c"]);
  expect(created("LPUSH list 1 2")).toEqual(["list"]);
  expect(created("LMOVE list other LEFT LEFT")).toEqual(["other"]);
  expect(created("LPOP list")).toEqual([]);
  expect(created("EVAL return(redis.call('DEL',KEYS[1],redis.call('SET',KEYS[1],1))) 1 b")).toEqual(
    [],
  );
});
