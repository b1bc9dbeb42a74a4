import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { type Command, isWrite } from "../../../../src/protocols/redis/commands/command.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { rangesOf } from "../../../../src/protocols/redis/commands/permissions/roles.ts";
import { keysOf } from "../../../../src/protocols/redis/commands/spec.ts";
import { checkLines } from "../support/command-lines.ts";
import { CommandWorld } from "../support/command-world.ts";

it("sorts lists, sets and sorted sets by what they hold or lead to", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `RPUSH l 3 1 2 10 -> 4
     SORT l -> ["1", "2", "3", "10"]
     SORT l DESC LIMIT 1 2 -> ["3", "2"]
     SORT l ALPHA -> ["1", "10", "2", "3"]
     MSET w_1 5 w_2 -1 w_10 7 -> "OK"
     SORT l BY w_* -> ["2", "3", "1", "10"]
     HSET h_1 name one rank 2 -> 2
     HSET h_2 name two rank 1 -> 2
     SORT l BY h_*->rank LIMIT 2 2 GET # GET h_*->name -> ["2", "two", "1", "one"]
     SORT l BY nosort DESC LIMIT 1 2 -> ["2", "1"]
     SORT l GET w_* STORE t -> 4
     LRANGE t 0 -1 -> ["5", "-1", "", "7"]
     ZADD z 3 a 1 b 2 c -> 3
     SORT z BY nosort LIMIT 0 2 -> ["b", "c"]
     SORT_RO z ALPHA DESC -> ["c", "b", "a"]
     SADD s 3 20 1 -> 3
     SORT s BY nosort STORE t -> 3
     LRANGE t 0 -1 -> ["1", "20", "3"]
     SORT z -> "ERR One or more scores can't be converted into double"
     SORT_RO l STORE t -> "ERR syntax error"
     SORT none STORE t -> 0`,
  );
  expect(world.events.map(({ event }) => event)).toEqual(["del"]);
  expect(world.run("EXISTS t")).toBe(0);
  expect(world.run("SORT w_1")).toMatch(/^WRONGTYPE/);
});

it("sorts a large list as a small one, and looks through it once for the first elements", () => {
  const world = new CommandWorld();
  const numbers = Array.from({ length: 5_000 }, (_, at) => (at * 7_919) % 4_999);
  world.run("RPUSH", "l", ...numbers);
  world.run("SADD", "s", ...numbers);
  world.run("ZADD", "z", ...numbers.flatMap((number) => [1, number]));
  numbers.sort((a, b) => a - b);
  for (const [offset, limit] of [
    [0, 10],
    [2_000, 700],
    [4_990, 100],
    [6_000, 1],
    [3, 0],
    [0, 5_000],
  ] as const) {
    const part = numbers.slice(offset, offset + limit).map(String);
    expect(world.run(`SORT l LIMIT ${offset} ${limit}`)).toEqual(part);
    const reverse = numbers
      .toReversed()
      .slice(offset, offset + limit)
      .map(String);
    expect(world.run(`SORT l DESC LIMIT ${offset} ${limit}`)).toEqual(reverse);
  }
  const texts = [...new Set(numbers)].map(String).sort().slice(5, 10);
  expect(world.run("SORT s ALPHA LIMIT 5 5")).toEqual(texts);
  expect(world.run("SORT z ALPHA LIMIT 5 5")).toEqual(texts);
  world.run("RPUSH l x");
  expect(world.run("SORT l LIMIT 0 1")).toMatch(/^ERR One or more scores/);
});

it("writes only where results are stored, and needs permissions on all keys of patterns", () => {
  const everything = rangesOf(commands.get("dbsize") as Command, 0, []);
  const needs = (line: string) => {
    const [name, ...args] = line.split(" ").map((word) => utf8(word));
    const command = commands.get(new TextDecoder().decode(name)) as Command;
    return {
      writes: isWrite(command, args),
      keys: keysOf(command, args).map((key) => new TextDecoder().decode(key)),
      reachesAll: rangesOf(command, 0, args)[0]?.rangeEnd.length === everything[0]?.rangeEnd.length,
    };
  };
  const l = { keys: ["l"], writes: false, reachesAll: false };
  const stored = { keys: ["l", "t"], writes: true, reachesAll: false };
  expect(needs("sort l DESC")).toEqual(l);
  expect(needs("sort l BY store GET #")).toEqual(l);
  expect(needs("sort l STORE t BY store")).toEqual(stored);
  expect(needs("sort l GET secret")).toEqual(l);
  expect(needs("sort l GET secret:*")).toEqual({ ...l, reachesAll: true });
  expect(needs("sort_ro l BY *->f")).toEqual({ ...l, reachesAll: true });
  expect(needs("georadius l 1 1 1 m COUNT 1 ASC")).toEqual(l);
  expect(needs("georadiusbymember l STORE 1 m STOREDIST t")).toEqual(stored);
});
