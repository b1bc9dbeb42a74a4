// INCREX. The answers and events are those of redis-server 8.8, except for exact decimals.

import { expect, it } from "vitest";
import { CommandWorld, type Plain } from "../support/command-world.ts";
import { textOf } from "../support/reply-text.ts";

const [least, most] = [-(2n ** 63n), 2n ** 63n - 1n];

/** The reply, and then the value. */
function outcomeOf(before: string | undefined, options: string): Plain[] {
  const world = new CommandWorld();
  if (before !== undefined) {
    world.run("SET", "k", before);
  }
  return [world.run(`INCREX k ${options}`.trim()), world.run("GET k")];
}

it.each([
  [undefined, "", [1, 1], "1"],
  [undefined, "UBOUND 0", [0, 0], null],
  [undefined, "UBOUND 0 SATURATE", [0, 0], "0"],
  ["4", "UBOUND 5", [5, 1], "5"],
  ["4", "BYINT 2 UBOUND 5", [4, 0], "4"],
  ["4", "saturate ubound 5 byint 2", [5, 1], "5"],
  ["4", "BYINT -9 LBOUND 0 SATURATE", [0, -4], "0"],
  ["10", "BYINT -1 UBOUND 5", [10, 0], "10"],
  ["10", "LBOUND 20 SATURATE", [20, 10], "20"],
  [`${most}`, "", [most, 0], `${most}`],
  [`${most}`, "UBOUND -1 SATURATE", [-1, least], "-1"],
  ["-2", `BYINT ${least} SATURATE`, [least, least + 2n], `${least}`],
  ["1.50", "BYFLOAT 1 UBOUND 2", [1.5, 0], "1.50"],
  ["1.50", "BYFLOAT 1 UBOUND 2 SATURATE", [2, 0.5], "2"],
  ["0.1", "LBOUND -inf UBOUND 0.3 BYFLOAT 0.2", [0.3, 0.2], "0.3"],
  ["3", "BYFLOAT -1e2 UBOUND inf", [-97, -100], "-97"],
])("%s with %s", (before, options, reply, after) => {
  expect(outcomeOf(before, options)).toEqual([reply, after]);
});

it.each([
  ["1", "BYINT", "syntax error"],
  ["1", "BYINT 1 BYFLOAT 1", "syntax error"],
  ["1", "LBOUND 1 LBOUND 1", "syntax error"],
  ["1", "UBOUND 5 UBOUND 5", "syntax error"],
  ["1", "SATURATE SATURATE", "syntax error"],
  ["1", "EX 5 PX 5", "syntax error"],
  ["1", "EX 5 PERSIST", "syntax error"],
  ["1", "ENX PERSIST", "syntax error"],
  ["1", "PERSIST ENX", "syntax error"],
  ["1", "EX 0 NX", "syntax error"],
  ["1", "BYINT 1.5 NX", "Increment is not an integer or out of range"],
  ["1", "BYFLOAT nan", "Increment is not a valid float"],
  ["1", "BYFLOAT -inf", "BYFLOAT increment cannot be Infinity"],
  ["1", "EX 0 LBOUND 0.5", "LBOUND is not an integer or out of range"],
  ["1", "UBOUND x BYFLOAT 1", "UBOUND is not a valid float"],
  ["1", "LBOUND 5 UBOUND 4 ENX", "LBOUND can't be greater than UBOUND"],
  ["1", "BYFLOAT 1 LBOUND inf", "LBOUND can't be greater than UBOUND"],
  ["1", "ENX", "ENX flag requires an expiration"],
  ["x", "EX 0", "invalid expire time in 'increx' command"],
  ["1.5", "", "value is not an integer or out of range"],
  ["x", "BYFLOAT 1", "value is not a valid float"],
  ["inf", "BYFLOAT 1 UBOUND 5 SATURATE", "value cannot be Infinity"],
  [`${most}`, "UBOUND -2 SATURATE", "applied increment would overflow"],
  ["1e4932", "BYFLOAT 0 UBOUND -1e4932 SATURATE", "applied increment would be Infinity"],
])("%s with %s fails, and changes nothing", (before, options, error) => {
  expect(outcomeOf(before, options)).toEqual([`ERR ${error}`, before]);
});

it("sets, keeps and removes the deadline, and tells of it", () => {
  const world = new CommandWorld();
  const after = (options: string): Plain[] => {
    world.run(`INCREX k ${options}`);
    return [world.events.map(({ event }) => event).join(" "), world.run("TTL k")];
  };
  expect(after("EXAT 1")).toEqual(["", -2]);
  expect(after("PERSIST")).toEqual(["incrby", -1]);
  expect(after("EX 60 ENX")).toEqual(["incrby expire", 60]);
  expect(after("EXAT 1 ENX")).toEqual(["incrby", 60]);
  expect(after("EX 90 UBOUND 0")).toEqual(["", 60]);
  expect(after("BYFLOAT 1")).toEqual(["incrbyfloat", 60]);
  expect(after("PX 90000 UBOUND 0 SATURATE")).toEqual(["incrby expire", 90]);
  expect(after("PERSIST")).toEqual(["incrby persist", -1]);
  expect(after("PXAT 1")).toEqual(["del", -2]);
});

it("limits a rate in fixed windows", () => {
  const world = new CommandWorld();
  const granted = Array.from({ length: 9 }, () => {
    world.pass(300);
    return (world.run("INCREX k UBOUND 2 EX 1 ENX") as Plain[])[1];
  });
  expect(granted).toEqual([1, 1, 0, 0, 1, 1, 0, 0, 1]);
  world.pass(2_000);
  expect([world.run("INCREX k"), world.run("TTL k")]).toEqual([[1, 1], -1]);
});

it("answers decimals with all their digits, also to scripts", () => {
  const world = new CommandWorld();
  world.run("SET k 1e20");
  expect(textOf(world.reply("INCREX k BYFLOAT 1e-7"))).toBe(
    "*2\r\n,100000000000000000000.0000001\r\n,0.0000001\r\n",
  );
  expect(world.run("EVAL return(redis.call('INCREX','k','BYFLOAT','0.5')) 0")).toEqual([
    "100000000000000000000.5000001",
    "0.5",
  ]);
});
