import { expect, it } from "vitest";
import { SetReply } from "../../../../src/protocols/redis/resp/reply.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";

function sorted(reply: Plain): Plain {
  return (reply as string[]).sort();
}

it("adds, finds, moves and removes members", () => {
  const world = new CommandWorld();
  expect(world.run("SADD a 1 2 2 3")).toBe(3);
  expect(world.run("SADD a 3")).toBe(0);
  expect(world.events).toEqual([]);
  expect(world.run("SMISMEMBER a 1 4")).toEqual([1, 0]);
  expect(world.reply("SMEMBERS a")).toBeInstanceOf(SetReply);
  expect(sorted(world.run("SMEMBERS a"))).toEqual(["1", "2", "3"]);
  expect(world.run("SMOVE a b 1")).toBe(1);
  expect(world.run("SMOVE a b 1")).toBe(0);
  expect(world.run("SREM a 2 3 4")).toBe(2);
  expect(world.events.map(({ event }) => event)).toEqual(["srem", "del"]);
  expect([world.run("SCARD a"), world.run("SCARD b")]).toEqual([0, 1]);
});

it("combines sets", () => {
  const world = new CommandWorld();
  world.run("SADD a 1 2 3 4");
  world.run("SADD b 3 4 5");
  world.run("SADD c 4 6");
  expect(sorted(world.run("SINTER a b"))).toEqual(["3", "4"]);
  expect(sorted(world.run("SUNION a b none c"))).toEqual(["1", "2", "3", "4", "5", "6"]);
  expect(sorted(world.run("SDIFF a b c"))).toEqual(["1", "2"]);
  expect(world.run("SINTERCARD 2 a b LIMIT 1")).toBe(1);
  expect(world.run("SINTERCARD 2 a b LIMIT -1")).toBe("ERR LIMIT can't be negative");
  expect(world.run("SDIFFSTORE a a b")).toBe(2);
  expect(sorted(world.run("SMEMBERS a"))).toEqual(["1", "2"]);
  expect(world.run("SINTERSTORE a a c")).toBe(0);
  expect(world.run("EXISTS a")).toBe(0);
  world.run("SET text x");
  expect(world.run("SINTER none text")).toMatch(/^WRONGTYPE/);
});

it.each([20, 600])("counts unions and differences of sets with %i members", (size) => {
  const world = new CommandWorld();
  const from = (first: number) => Array.from({ length: size }, (_, at) => first + at);
  world.run("SADD", "a", ...from(0));
  world.run("SADD", "b", ...from(5));
  world.run("SET text x");
  const replies = {
    "SUNIONCARD 3 a none b": size + 5,
    "SUNIONCARD 2 a a APPROX LIMIT 0": size,
    "SUNIONCARD 2 a b LIMIT 3": 3,
    [`SUNIONCARD 2 a b LIMIT ${size + 2}`]: size + 2,
    "SUNIONCARD 1 none": 0,
    "SDIFFCARD 2 a b": 5,
    "SDIFFCARD 2 a b LIMIT 2": 2,
    "SDIFFCARD 2 a b LIMIT 9": 5,
    "SDIFFCARD 3 a none a": 0,
    "SDIFFCARD 2 a none": size,
    "SDIFFCARD 2 none a": 0,
    "SDIFFCARD 1 a APPROX": "ERR syntax error",
    "SUNIONCARD 1 a LIMIT -1": "ERR LIMIT can't be negative",
    "SUNIONCARD 2 a text LIMIT 1": expect.stringMatching(/^WRONGTYPE/),
    "SDIFFCARD 2 none text": expect.stringMatching(/^WRONGTYPE/),
  };
  const runAll = () => Object.keys(replies).map((line) => world.run(line));
  expect(runAll()).toEqual(Object.values(replies));
  expect(world.together(runAll)).toEqual(Object.values(replies));
});

it("chooses members at random, small and large", () => {
  const world = new CommandWorld();
  for (const size of [20, 300]) {
    const members = Array.from({ length: size }, (_, at) => `m${at}`);
    expect(world.run("SADD", "a", ...members)).toBe(size);
    const chosen = world.run("SRANDMEMBER", "a", size - 3) as string[];
    expect(new Set(chosen).size).toBe(size - 3);
    expect((world.run("SRANDMEMBER", "a", -3 * size) as string[]).length).toBe(3 * size);
    const popped = [world.run("SPOP a") as string, ...(world.run("SPOP a 9") as string[])];
    expect(new Set(popped).size).toBe(10);
    const left = members.filter((member) => !popped.includes(member));
    expect(sorted(world.run("SMEMBERS a"))).toEqual(left.sort());
    expect((world.run("SPOP a 1000") as string[]).length).toBe(size - 10);
  }
  expect([world.run("SPOP a"), world.run("SPOP a 1"), world.run("SRANDMEMBER a -5")]).toEqual([
    null,
    [],
    [],
  ]);
  // Every member is as likely as the others.
  world.run("SADD a 0 1 2 3 4");
  const counts = new Map<string, number>();
  for (let round = 0; round < 1000; round++) {
    for (const member of world.run("SRANDMEMBER a 2") as string[]) {
      counts.set(member, (counts.get(member) ?? 0) + 1);
    }
  }
  expect(Math.min(...counts.values())).toBeGreaterThan(300);
});

it("scans sets and hashes", () => {
  const world = new CommandWorld();
  world.run("SADD", "a", ...Array.from({ length: 500 }, (_, at) => at));
  const seen: string[] = [];
  let cursor = "0";
  do {
    const [next, members] = world.run("SSCAN", "a", cursor, "MATCH", "*7", "COUNT", 50) as [
      string,
      string[],
    ];
    seen.push(...members);
    cursor = next;
  } while (cursor !== "0");
  expect(seen.length).toBe(50);
  // A small set comes whole, whatever COUNT says.
  world.run("SADD", "small", ...Array.from({ length: 128 }, (_, at) => at));
  const [end, whole] = world.run("SSCAN small 0 COUNT 10") as [string, string[]];
  expect([end, whole.length]).toEqual(["0", 128]);
  world.run("HSET h a 1 b 2");
  expect(world.run("HSCAN h 0 MATCH a")).toEqual(["0", ["a", "1"]]);
  expect(sorted((world.run("HSCAN h 0 NOVALUES COUNT 5") as Plain[])[1] as Plain)).toEqual([
    "a",
    "b",
  ]);
  expect(world.run("HSCAN none 0")).toEqual(["0", []]);
  expect(world.run("HSCAN h x")).toBe("ERR invalid cursor");
  expect(world.run("SSCAN h 0")).toMatch(/^WRONGTYPE/);
});
