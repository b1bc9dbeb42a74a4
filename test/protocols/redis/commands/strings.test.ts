import { expect, it } from "vitest";
import { CommandWorld } from "../support/command-world.ts";

it("sets and gets", () => {
  const world = new CommandWorld();
  expect(world.run("SET a 1")).toBe("OK");
  expect(world.run("GET a")).toBe("1");
  expect(world.run("SET a 2 NX")).toBe(null);
  expect(world.run("SET a 2 XX XX GET")).toBe("1");
  expect(world.run("SET a 2 XX NX")).toBe("ERR syntax error");
  expect(world.run("SET a 2 EX 10 KEEPTTL")).toBe("ERR syntax error");
  expect([world.run("GETEX a EX 10 EX 20"), world.run("TTL a")]).toEqual(["2", 20]);
  expect([world.run("GETEX a EX 10 PERSIST"), world.run("TTL a")]).toEqual([
    "ERR syntax error",
    20,
  ]);
  expect(world.run("INCRBY a 40")).toBe(42);
  expect(world.run("APPEND a x")).toBe(3);
  expect(world.run("INCR a")).toBe("ERR value is not an integer or out of range");
  expect(world.run("MGET a b")).toEqual(["42x", null]);
  expect(world.run("GETDEL a")).toBe("42x");
  expect(world.run("GET a")).toBe(null);
});

it("adds decimal numbers exactly", () => {
  const sums = [
    ["0.1", "0.2", "0.3"],
    ["5.6", "5.0e3", "5005.6"],
    ["1", "1e20", "100000000000000000001"],
    ["1.7", "-0.7", "1"],
    ["0", "-1e-17", "-0.00000000000000001"],
    ["0", "-1e-20", "0"],
    ["2", "1e-400", "2"],
    ["-.5", "+.25", "-0.25"],
    ["1e308", "1e308", `2${"0".repeat(308)}`],
    [`-1${"0".repeat(4932)}`, "0.5", `-${"9".repeat(4932)}.5`],
    [`0.${"1".repeat(5117)}`, "0e99999", "0.11111111111111111"],
    ["0", "5e-18", "0.00000000000000001"],
    ["0", "0".repeat(5120), "ERR value is not a valid float"],
    ["0", "1.19e4932", "ERR value is not a valid float"],
    ["0", "1e99999999999", "ERR value is not a valid float"],
    ["1e4932", "1e4932", "ERR increment would produce NaN or Infinity"],
    ["1", "inf", "ERR increment would produce NaN or Infinity"],
    ["1", "x", "ERR value is not a valid float"],
    ["x", "1", "ERR value is not a valid float"],
  ] as const;
  const world = new CommandWorld();
  for (const [value, delta, sum] of sums) {
    world.run("SET", "a", value);
    expect(world.run("INCRBYFLOAT", "a", delta)).toBe(sum);
  }
});

it("writes and deletes only if a condition holds", () => {
  const world = new CommandWorld();
  expect(world.run("MSETEX 2 a 1 b 2 NX EX 60")).toBe(1);
  expect([world.run("TTL a"), world.run("TTL b")]).toEqual([60, 60]);
  expect(world.run("MSETEX 2 b 3 c 3 NX")).toBe(0);
  expect(world.run("MSETEX 2 b 3 c 3 XX")).toBe(0);
  expect(world.run("MSETEX 1 b 3 XX KEEPTTL")).toBe(1);
  expect([world.run("GET b"), world.run("TTL b"), world.run("GET c")]).toEqual(["3", 60, null]);
  expect(world.run("MSETEX 0 a 1")).toBe("ERR invalid numkeys value");
  expect(world.run("MSETEX 2 a 1")).toBe("ERR wrong number of key-value pairs");
  expect(world.run("MSETEX 1 a 1 GET")).toBe("ERR syntax error");
  expect([world.run("DELEX a IFEQ 2"), world.run("DELEX a IFNE 1")]).toEqual([0, 0]);
  expect([world.run("DELEX a IFEQ 1"), world.run("DELEX a IFNE 1")]).toEqual([1, 0]);
  expect([world.run("DELIFEQ b 1"), world.run("DELIFEQ b 3")]).toEqual([0, 1]);
  world.run("RPUSH list 1");
  expect(world.run("DELEX list IFEQ 1")).toBe(
    "ERR Key should be of string type if conditions are specified",
  );
  expect(world.run("DELEX list IFEQ")).toMatch(/^ERR wrong number of arguments/);
  world.run("SET a 1");
  expect(world.run("DELEX a IF 1")).toBe("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  expect(world.run("DELEX list")).toBe(1);
});
