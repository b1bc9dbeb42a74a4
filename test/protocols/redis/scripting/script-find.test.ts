// string.find without a pattern looks for the first bytes of a text, and then compares the rest.

import { expect, it } from "vitest";
import { countedLuaLevel } from "../../../../src/base/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

function find(text: string, wanted: string, level: number = countedLuaLevel): unknown {
  const commands = [commandOf(`EVAL return{ARGV[1]:find(ARGV[2])} 0 ${text} ${wanted}`)];
  return plain(apply(new CommandWorld(), { commands }, level).replies[0] ?? null);
}

it("finds nothing where the text ends within what is wanted", () => {
  expect(find("user:1234", "user:12345")).toEqual([]);
  expect(find("user:1234,user:12345", "user:12345")).toEqual([11, 20]);
});

it("fails there as earlier versions do, until all members are upgraded", () => {
  expect(() => find("user:1234", "user:12345", countedLuaLevel - 1)).toThrow("RangeError");
});
