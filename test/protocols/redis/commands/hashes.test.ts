import { expect, it } from "vitest";
import { PairsReply } from "../../../../src/protocols/redis/resp/reply.ts";
import { CommandWorld } from "../support/command-world.ts";
import { textOf } from "../support/reply-text.ts";

it("sets, reads and deletes fields, and keeps their order in a small hash", () => {
  const world = new CommandWorld();
  expect(world.run("HSET user name Manish email m@example.com age 25")).toBe(3);
  expect(world.run("HSET user age 26 city x")).toBe(1);
  expect(textOf(world.reply("HGETALL user"))).toMatch(/^%4\r\n\$4\r\nname\r\n\$6\r\nManish\r\n/);
  expect(world.run("HKEYS user")).toEqual(["name", "email", "age", "city"]);
  expect(world.run("HSCAN user 0 NOVALUES")).toEqual(["0", ["name", "email", "age", "city"]]);
  expect(world.run("HVALS user")).toEqual(["Manish", "m@example.com", "26", "x"]);
  expect(world.run("HMGET user name none")).toEqual(["Manish", null]);
  expect([world.run("HSETNX user name y"), world.run("HSETNX user new y")]).toEqual([0, 1]);
  expect(world.run("HDEL user name none")).toBe(1);
  world.run("HSET user name again");
  expect(world.run("HKEYS user")).toEqual(["email", "age", "city", "new", "name"]);
  expect(world.run("HSTRLEN user name")).toBe(5);
  expect(world.run("HSET user name")).toBe("ERR wrong number of arguments for 'hset' command");
  expect(world.run("HDEL user email age city new name")).toBe(5);
  expect(world.run("EXISTS user")).toBe(0);
});

it("keeps the order of fields in a hash with large values, whatever becomes of its key", () => {
  const world = new CommandWorld();
  const fields = Array.from({ length: 300 }, (_, at) => `f${at}`);
  fields.forEach((field) => world.run("HSET", "a", field, "x".repeat(50)));
  expect(world.run("HKEYS a")).toEqual(fields);
  world.run("EXPIRE a 100");
  world.run("COPY a b");
  world.run("RENAME b c");
  world.run("HDEL c f0");
  world.run("HSET c f0 x");
  expect(world.run("HKEYS c")).toEqual([...fields.slice(1), "f0"]);
  world.run("HSET a new x");
  expect(world.run("HKEYS a")).toEqual([...fields, "new"]);
});

it("counts in fields", () => {
  const world = new CommandWorld();
  expect(world.run("HINCRBY a n 5")).toBe(5);
  expect(world.run("HINCRBYFLOAT a n 0.5")).toBe("5.5");
  expect(world.run("HINCRBY a n 5")).toBe("ERR hash value is not an integer");
  expect(world.run("HINCRBYFLOAT a n inf")).toBe("ERR value is NaN or Infinity");
  world.run("HSET a max 9223372036854775807 text x");
  expect(world.run("HINCRBY a max 1")).toBe("ERR increment or decrement would overflow");
  expect(world.run("HINCRBYFLOAT a text 1")).toBe("ERR hash value is not a float");
});

it("serves large hashes", () => {
  const world = new CommandWorld();
  const fields = Array.from({ length: 1000 }, (_, at) => `f${at}`);
  expect(world.run("HSET", "a", ...fields.flatMap((field) => [field, field]))).toBe(1000);
  expect(world.run("HLEN a")).toBe(1000);
  expect(world.run("HGET a f500")).toBe("f500");
  expect((world.run("HKEYS a") as string[]).sort()).toEqual([...fields].sort());
  const chosen = world.run("HRANDFIELD a 900") as string[];
  expect(new Set(chosen).size).toBe(900);
  expect(world.reply("HRANDFIELD a -5 WITHVALUES")).toBeInstanceOf(PairsReply);
  expect(world.run("HRANDFIELD a 5 VALUES")).toBe("ERR syntax error");
  expect(world.run("HDEL", "a", ...fields)).toBe(1000);
  expect(world.run("EXISTS a")).toBe(0);
});

it("gives fields deadlines, hides them in time and removes them with the next write", () => {
  const world = new CommandWorld();
  world.run("HSET a one 1 two 2 three 3 four 4");
  expect(world.run("HEXPIRE a 10 FIELDS 3 one two none")).toEqual([1, 1, -2]);
  expect(world.run("HPEXPIRE a 20000 GT FIELDS 2 one three")).toEqual([1, 0]);
  expect(world.run("HPEXPIRE a 5000 LT FIELDS 2 one three")).toEqual([1, 1]);
  expect(world.run("HEXPIRE a 9 NX FIELDS 2 one four")).toEqual([0, 1]);
  expect(world.run("HTTL a FIELDS 5 one two three four none")).toEqual([5, 10, 5, 9, -2]);
  expect(world.run("HPERSIST a FIELDS 3 four four none")).toEqual([1, -1, -2]);
  expect(world.run("HEXPIRETIME a FIELDS 1 two")).toEqual([world.nowMs / 1000 + 10]);
  expect(world.run("HINCRBY a one 5")).toBe(6);
  expect(world.run("HPTTL a FIELDS 1 one")).toEqual([5000]);
  expect(world.run("HSET a three 4")).toBe(0);
  expect(world.run("HTTL a FIELDS 1 three")).toEqual([-1]);
  world.pass(5000);
  expect(world.run("HGET a one")).toBe("6");
  world.pass(5);
  expect([world.run("HGET a one"), world.run("HEXISTS a one")]).toEqual([null, 0]);
  expect([world.run("HLEN a"), world.run("HKEYS a")]).toEqual([3, ["two", "three", "four"]]);
  expect(world.run("HSCAN a 0 NOVALUES")).not.toContain("one");
  expect((world.run("HRANDFIELD a -50") as string[]).includes("one")).toBe(false);
  expect(world.run("HSET a one 1")).toBe(1);
  expect(world.events.map(({ event }) => event)).toEqual(["hexpired", "hset"]);
  expect(world.run("HEXPIREAT a 0 FIELDS 2 three four")).toEqual([2, 2]);
  expect(world.run("HDEL a one")).toBe(1);
  world.run("EXPIRE a 100");
  world.pass(10_000);
  expect(world.run("HGETALL a")).toEqual([]);
  expect(world.run("HSET a new 1")).toBe(1);
  expect(world.events.map(({ event }) => event)).toEqual(["hexpired", "del", "hset"]);
  expect(world.run("TTL a")).toBe(-1);
});

it("sets, reads and deletes fields together with their deadlines", () => {
  const world = new CommandWorld();
  expect(world.run("HSETEX a FXX FIELDS 1 one 1")).toBe(0);
  expect(world.run("HSETEX a EX 10 FIELDS 2 one 1 two 2")).toBe(1);
  expect(world.run("HSETEX a FNX FIELDS 2 two 1 three 3")).toBe(0);
  expect(world.run("HSETEX a NX FIELDS 1 three 3")).toBe(0);
  expect(world.run("HSETEX b XX FIELDS 1 three 3")).toBe(0);
  expect(world.run("HSETEX a KEEPTTL FXX FIELDS 1 one 5")).toBe(1);
  expect(world.run("HTTL a FIELDS 2 one two")).toEqual([10, 10]);
  expect(world.run("HGETEX a PERSIST FIELDS 2 one none")).toEqual(["5", null]);
  expect(world.run("HGETEX a PX 100 FIELDS 1 two")).toEqual(["2"]);
  expect(world.run("HPTTL a FIELDS 2 one two")).toEqual([-1, 100]);
  expect(world.run("HGETEX a EXAT 0 FIELDS 1 two")).toEqual(["2"]);
  expect(world.run("HGETDEL a FIELDS 2 one two")).toEqual(["5", null]);
  expect(world.events.map(({ event }) => event)).toEqual(["hdel", "del"]);
  expect(world.run("EXISTS a")).toBe(0);
  expect(world.run("HTTL none FIELDS 1 x")).toEqual([-2]);

  for (const [line, fault] of [
    [
      "HEXPIRE a 10 one two three",
      "Mandatory argument FIELDS is missing or not at the right position",
    ],
    ["HEXPIRE a -1 FIELDS 1 one", "invalid expire time, must be >= 0"],
    ["HEXPIRE a 99999999999999 FIELDS 1 one", "invalid expire time in 'hexpire' command"],
    [
      "HEXPIRE a 1 NX XX FIELDS 1 one",
      "Mandatory argument FIELDS is missing or not at the right position",
    ],
    ["HEXPIRE a 1 FIELDS 2 one", "The `numfields` parameter must match the number of arguments"],
    ["HTTL a one 1 one", "Mandatory argument FIELDS is missing or not at the right position"],
    ["HTTL a FIELDS 2 one", "The `numfields` parameter must match the number of arguments"],
    ["HGETDEL a FIELDS 0 one", "Number of fields must be a positive integer"],
    ["HGETEX a FIELDS 1 one FIELDS 1 one", "FIELDS keyword specified multiple times"],
    ["HGETEX a FIELDS 1 one EX", "missing expire time"],
    ["HSETEX a FNX FXX FIELDS 1 a b", "Only one of FXX or FNX arguments can be specified"],
    ["HGETEX a FIELDS 0 one", "invalid number of fields"],
  ] as const) {
    expect(world.run(line)).toBe(`ERR ${fault}`);
  }
});

it("removes many expired fields bit by bit", () => {
  const world = new CommandWorld();
  const fields = Array.from({ length: 2000 }, (_, at) => `f${at}`);
  world.run("HSETEX", "a", "EX", 1, "FIELDS", 2000, ...fields.flatMap((field) => [field, "x"]));
  world.run("HSET a stays x");
  world.pass(2000);
  for (let write = 0; write < 3; write++) {
    expect([world.run("HLEN a"), world.run("HGETALL a")]).toEqual([1, ["stays", "x"]]);
    expect(world.run("HRANDFIELD a")).toBe("stays");
    world.run("HSET a stays x");
  }
  expect(world.run("HSETNX a f5 x")).toBe(1);
});

it.each([
  ["few fields", 5, 3],
  ["fields that have records of their own", 300, 3],
  ["values that are too long to copy", 5, 30_000],
])("reads a hash of %s as a transaction does, without expired ones", (_, count, valueBytes) => {
  const world = new CommandWorld();
  const names = Array.from({ length: count }, (_, at) => `f${at}`);
  names.forEach((name) => world.run("HSET", "h", name, name.padEnd(valueBytes, "x")));
  world.run("HDEL h f0");
  world.run("HPEXPIRE h 10 FIELDS 1 f1");
  world.run("HPEXPIRE h 5000 FIELDS 1 f2");
  world.pass(100);
  expect(world.run("HKEYS h")).toEqual(names.slice(2));
  for (const line of ["HGETALL h", "HKEYS h", "HVALS h", "HGETALL none"]) {
    expect(textOf(world.reply(line))).toBe(textOf(world.together(() => world.reply(line))));
  }
});

it("changes only the deadlines that fields have already, with XX", () => {
  const world = new CommandWorld();
  world.run("HSET a one 1 two 2");
  world.run("HEXPIRE a 100 FIELDS 1 one");
  expect(world.run("HEXPIRE a 200 XX FIELDS 3 one two none")).toEqual([1, 0, -2]);
  expect(world.run("HTTL a FIELDS 2 one two")).toEqual([200, -1]);
  expect(world.run("HEXPIRE a 0 XX FIELDS 2 one two")).toEqual([2, 0]);
  expect(world.run("HKEYS a")).toEqual(["two"]);
});
