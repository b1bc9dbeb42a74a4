import { expect, it } from "vitest";
import { CommandWorld } from "../support/command-world.ts";

it("adds, reads and takes at both ends and by index", () => {
  const world = new CommandWorld();
  expect(world.run("LPUSH a c b a")).toBe(3);
  expect(world.run("RPUSH a d e")).toBe(5);
  expect(world.run("LRANGE a 0 -1")).toEqual(["a", "b", "c", "d", "e"]);
  expect(world.run("LRANGE a -2 100")).toEqual(["d", "e"]);
  expect(world.run("LRANGE a 3 1")).toEqual([]);
  expect([world.run("LINDEX a -1"), world.run("LINDEX a 9")]).toEqual(["e", null]);
  expect(world.run("LSET a 1 B")).toBe("OK");
  expect(world.run("LSET a 5 x")).toBe("ERR index out of range");
  expect(world.run("LPOP a")).toBe("a");
  expect(world.run("RPOP a 2")).toEqual(["e", "d"]);
  expect(world.run("LPOP a -1")).toBe("ERR value is out of range, must be positive");
  expect(world.run("LPUSHX none a")).toBe(0);
  expect(world.run("LPOP none 0")).toBe(null);
  expect(world.run("LPOP a 0")).toEqual([]);
  expect(world.run("LTRIM a 5 9")).toBe("OK");
  expect(world.events.map(({ event }) => event)).toEqual(["ltrim", "del"]);
  expect(world.run("EXISTS a")).toBe(0);
  expect(world.run("LSET a 0 x")).toBe("ERR no such key");
});

it("finds, removes and inserts by value", () => {
  const world = new CommandWorld();
  world.run("RPUSH a 1 2 3 1 2 3 1");
  expect(world.run("LPOS a 1 RANK 2")).toBe(3);
  expect(world.run("LPOS a 1 RANK -1 COUNT 0")).toEqual([6, 3, 0]);
  expect(world.run("LPOS a 3 MAXLEN 2")).toBe(null);
  expect(world.run("LPOS a 3 COUNT -1")).toBe("ERR COUNT can't be negative");
  expect(world.run("LINSERT a BEFORE 3 x")).toBe(8);
  expect(world.run("LINSERT a AFTER 3 y")).toBe(9);
  expect(world.run("LINSERT a AFTER none y")).toBe(-1);
  expect(world.run("LRANGE a 0 -1")).toEqual(["1", "2", "x", "3", "y", "1", "2", "3", "1"]);
  expect(world.run("LREM a -2 1")).toBe(2);
  expect(world.run("LREM a 0 2")).toBe(2);
  expect(world.run("LRANGE a 0 -1")).toEqual(["1", "x", "3", "y", "3"]);
});

it("moves elements from list to list", () => {
  const world = new CommandWorld();
  world.run("RPUSH a 1 2 3");
  expect(world.run("RPOPLPUSH a b")).toBe("3");
  expect(world.run("LMOVE a b LEFT RIGHT")).toBe("1");
  expect(world.run("LRANGE b 0 -1")).toEqual(["3", "1"]);
  world.run("EXPIRE a 100");
  expect(world.run("LMOVE a a LEFT RIGHT")).toBe("2");
  expect(world.run("TTL a")).toBe(100);
  expect(world.run("LMPOP 2 none b RIGHT COUNT 5")).toEqual(["b", ["1", "3"]]);
  expect(world.run("LMPOP 1 b LEFT")).toBe(null);
  expect(world.run("LMPOP 0 b LEFT")).toBe("ERR numkeys should be greater than 0");
  world.run("SET c x");
  expect(world.run("LMOVE a c LEFT LEFT")).toMatch(/^WRONGTYPE/);
  expect(world.run("LLEN a")).toBe(1);
});
