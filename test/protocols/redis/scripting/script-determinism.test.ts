// What a script computes must be the same on all members. So it must stay within the blocks that
// Lua has allocated: what lies beyond them is left from other scripts.

import { expect, it } from "vitest";
import { bytesToHex } from "../../../../src/base/index.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";

function evalOf(script: string): Plain {
  return new CommandWorld().run("EVAL", script, 0);
}

function parametersOf(count: number): string {
  return Array.from({ length: count }, (_, at) => `p${at}`).join();
}

it.each([12, 20, 50, 150])("calls a variadic function of %i parameters at any depth", (count) => {
  const script = `
    local function f(${parametersOf(count)}, ...) local a, b = 1, select('#', ...) return a + b end
    local function descend(depth) return depth == 0 and f() or (descend(depth - 1)) end
    local sum = 0
    for depth = 1, 200 do sum = sum + coroutine.wrap(descend)(depth) end
    collectgarbage()
    return sum`;
  expect(evalOf(script)).toBe(200);
});

it.each(["0, 2^31 - 1", "-1, 2^31 - 2", "-2^31, -1", "-2^31, 2^31 - 1", "1, 2^31 - 1"])(
  "refuses to unpack the range %s",
  (range) => {
    expect(evalOf(`return unpack({ 1, 2 }, ${range})`)).toContain("too many results to unpack");
  },
);

it.each([100, 130, 190])("refuses to join %i strings of 17 MB", (count) => {
  const joined = new Array(count).fill("text").join(" .. ");
  const script = `local text = string.rep('x', 17000000) pcall(function() return ${joined} end)`;
  expect(evalOf(script)).toBe("ERR the script was stopped: it needs too much memory");
});

it.each(["EVAL", "EVAL_RO"])(
  "%s takes no bytecode, with which a script could reach any memory",
  (name) => {
    const world = new CommandWorld();
    const bytecode = world.reply(
      "EVAL",
      "return string.dump(function() return 42 end)",
      0,
    ) as Uint8Array;
    expect(world.run(name, bytecode, 0)).toContain("unexpected symbol near 'char(27)'");
    expect(world.run("SCRIPT", "LOAD", bytecode)).toContain("Error compiling script");
    expect(world.run(name, "return type((loadstring(ARGV[1])))", 0, bytecode)).toBe("nil");
  },
);

it("writes every NaN alike, since its bits depend on the processor", () => {
  const script = `
    local n = struct.unpack('>d', ARGV[1])
    return { tostring(n), string.format('%g', -n), struct.pack('>df', n, n), cmsgpack.pack(n) }`;
  const texts = ["-nan", "-nan"].map((text) => Buffer.from(text).toString("hex"));
  for (const bits of ["fff8000000000000", "7ff8000000000000", "7ffc000000000001"]) {
    const reply = new CommandWorld().reply("EVAL", script, 0, Buffer.from(bits, "hex"));
    expect((reply as Uint8Array[]).map(bytesToHex)).toEqual([
      ...texts,
      "fff8000000000000ffc00000",
      "cbfff8000000000000",
    ]);
  }
});

it.each([
  "local t = {} for _ = 2, depth do t = { t } end cjson.encode(t)",
  "cjson.decode(('['):rep(depth) .. (']'):rep(depth))",
  "cmsgpack.unpack(('\\145'):rep(depth) .. 'a')",
])("takes deep data or deep calls, but not both: %s", (conversion) => {
  const script = `
    local function convert(calls, depth)
      if calls > 0 then return coroutine.wrap(convert)(calls - 1, depth) end
      return (pcall(function() ${conversion} end))
    end`;
  expect(evalOf(`${script} return { convert(10, 1000), convert(190, 100) }`)).toEqual([1, 1]);
  expect(evalOf(`${script} return convert(30, 101)`)).toMatch(/^ERR .*nest/);
});

it("repeats an empty string any number of times", () => {
  expect(evalOf("return string.rep('', math.huge)")).toBe("");
});
