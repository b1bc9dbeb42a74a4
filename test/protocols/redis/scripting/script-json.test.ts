// What cjson and patterns accept: the same as in Redis.

import { expect, it } from "vitest";
import { utf8 } from "../../../../src/base/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";

function run(body: string): Plain {
  const script = `local isDone, value = pcall(function() ${body} end) return isDone and value or 'failed'`;
  const command = { databaseIndex: 0, name: "eval", args: [script, "0"].map(utf8) };
  return plain(apply(new CommandWorld(), { commands: [command] }).replies[0] ?? null);
}

const marked = "cjson.decode_array_with_array_mt(true)";

it.each([
  ["return cjson.decode('[7]\\0rest')[1]", 7],
  ["return cjson.decode('0.' .. ('0'):rep(500) .. '7e501')", 7],
  ["return cjson.decode('.7e1')", "failed"],
  ['return cjson.decode([["\\ude00"]])', "failed"],
  ["return cjson.encode_max_depth(5000)", 5000],
  ["return cjson.encode_number_precision(3.5)", 3],
  ["cjson.encode_sparse_array('off') return cjson.encode({[20] = 1})", "failed"],
  ["cjson.encode_sparse_array(true, nil, 1) return cjson.encode({[3] = 1})", '{"3":1}'],
  [`${marked} return cjson.encode(cjson.decode('[[],{},[1]]'))`, "[[],{},[1]]"],
  [`${marked} local t = cjson.decode('[1]') t[1] = nil return cjson.encode(t)`, "[]"],
  ["return cjson.encode(setmetatable({a = 1}, {__is_cjson_array = true}))", "[]"],
  ["return cjson.encode({setmetatable({}, {}), cjson.decode('[]')})", "[{},{}]"],
  ["return ('b'):match(('a*a-'):rep(300) .. 'b')", "b"],
  ["return ('a'):rep(300):match(('a?'):rep(300))", "ERR pattern too complex"],
])("%s", (body, expected) => {
  expect(run(body)).toBe(expected);
});

it("nests data 1,000 deep at most, whatever a script sets", () => {
  const nested = (depth: number) => `
    cjson.decode_max_depth(5000) cjson.encode_max_depth(5000) ${marked}
    return #cjson.encode({cjson.decode(('['):rep(${depth}) .. (']'):rep(${depth}))})`;
  expect([999, 1000, 1001].map((depth) => run(nested(depth)))).toEqual([
    2000,
    expect.stringMatching(/^ERR .*nest/),
    expect.stringMatching(/^ERR .*nest/),
  ]);
});

it("reads a number of millions of digits", () => {
  expect(run("return cjson.decode('7.' .. ('1'):rep(8e6))")).toBe(7);
});

it("compiles what load has read, though its reader collects garbage", () => {
  const body = `
    local parts = {'error(', '"x")'}
    local function read() collectgarbage() return table.remove(parts, 1) end
    return select(2, pcall(load(read)))`;
  expect(run(body)).toBe("(load):1: x");
});
