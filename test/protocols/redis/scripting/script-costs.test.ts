// A function of Lua's libraries counts the part of a string or table that it uses. Counted whole,
// a loop through one of them would take more steps than a script has.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";

const stopped = "ERR the script was stopped: it takes too many steps";

function run(script: string): Plain {
  const commands = [{ databaseIndex: 0, name: "eval", args: [utf8(script), utf8("0")] }];
  return plain(apply(new CommandWorld(), { commands }).replies[0] ?? null);
}

const words = "local s, p = ('a,'):rep(2e4) .. (' '):rep(2e5), 1";
const numbers = "local t = {} for i = 1, 3e4 do t[i] = i end";

it.each([
  ["gmatch", `${words} local word = s:gmatch('[^,]+')`, "word() == 'a'"],
  ["find", words, "s:find(',', 2 * i - 1, true) == 2 * i"],
  ["find with a pattern", words, "s:find('%p', 2 * i - 1) == 2 * i"],
  ["match", words, "s:match('^%a', 2 * i - 1) == 'a'"],
  ["struct.unpack", words, "struct.unpack('c2', s, 2 * i - 1) == 'a,'"],
  ["cmsgpack.unpack_one", words, "cmsgpack.unpack_one(s, i) == i + 1"],
  ["cmsgpack.unpack_limit", words, "cmsgpack.unpack_limit(s, 2, i) == i + 2"],
  ["table.insert", numbers, "not table.insert(t, #t, 0) and t[#t] == 3e4"],
  ["table.remove", numbers, "table.remove(t, #t - 1) == 3e4 - i"],
  ["next", numbers, "next(t) == 1"],
])("%s goes through something long", (_, before, check) => {
  const script = `${before} for i = 1, 2e4 do assert(${check}, i) end return 'done'`;
  expect(run(script)).toBe("done");
});

it.each([
  ["a search that finds nothing", words, "s:find('b', 1, true)"],
  ["a string without an end", words, "pcall(struct.unpack, 's', s)"],
  [
    "MessagePack that is cut off",
    "local s = '\\221\\0\\9\\0\\0' .. ('\\192'):rep(3e5)",
    "pcall(cmsgpack.unpack_one, s)",
  ],
  ["elements that are moved", numbers, "table.insert(t, '1', table.remove(t, 1))"],
  ["a position far before the first", numbers, "table.insert(t, -1e9, 0)"],
])("still counts %s", (_, before, call) => {
  expect(run(`${before} for i = 1, 2e4 do local r = {${call}} end`)).toBe(stopped);
});

it("counts on after a position that is no number", () => {
  expect(run(`${numbers} pcall(table.remove, t, 0 / 0) return tostring(os.clock() < 1)`)).toBe(
    "true",
  );
});
