// Random calls of what scripts can call, on a heap that shows faults: each block has a guard
// behind it, and what is new or free is filled. No guard may change, and no result may depend on
// the filling.

import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../src/base/index.ts";
import { ErrorReply, MapReply, type Reply } from "../../src/protocols/redis/resp/reply.ts";
import { LuaEngine } from "../../src/protocols/redis/scripting/engine.ts";
import { LuaHeap } from "../../src/protocols/redis/scripting/lua-heap.ts";
import { noWorkLimits, Work } from "../../src/state/keyspace/index.ts";
import { drawLuaCall } from "../protocols/redis/compare/lua-calls.ts";
import { chosenSeed } from "../support/seed.ts";

const parts = [0, 1, 2, 3, 4];
const rounds = 60;
const callsPerRound = 40;
const guardBytes = 32;
const stepsMax = 5_000_000;
/** In MessagePack. */
const packedTrue = 0xc3;

const values = [
  ..."nil true 0 1 -1 3 2^31-1 -2^31 0/0 1/0 cjson.null type variadic collect".split(" "),
  ..."'' 'a' '(.)(.)' '%s%q' 'c0s' 'return...' '[[[1]]]' '\\145\\145\\1'".split(" "),
  ..."{} {3,1,2} {a={b={}}} deep string.rep('b',300) unpack(many) coroutine.create(type)".split(
    " ",
  ),
];

/** `pick` chooses among the functions that the globals lead to. setfenv would end the script. */
const prologue = `
local names, byName, deep, many = {}, {}, {}, {}
local function find(prefix, front)
  local metatable = getmetatable(front)
  for name, each in pairs(metatable and metatable.__index or front) do
    if type(each) == 'function' and name ~= 'setfenv' then
      names[#names + 1], byName[prefix .. name] = prefix .. name, each
    elseif type(each) == 'table' and name ~= '_G' then find(name, each) end
  end
end
find('', _G)
table.sort(names)
assert(#names > 100)
for at = 1, 100 do deep, many[at] = { deep }, at end
local function pick(number) return byName[names[number % #names + 1]] end
local function collect(...) collectgarbage() return ... end
local function variadic(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ...) return ... end
local function descend(depth, call)
  return depth == 0 and { pcall(call) } or (descend(depth - 1, call))
end
local function try(depth, call) return cmsgpack.pack(coroutine.wrap(descend)(depth, call)) end
`;

function drawScript(rng: SeededRng): string {
  const calls = Array.from({ length: callsPerRound }, () => {
    const args = Array.from({ length: rng.below(5) }, () => values[rng.below(values.length)]);
    const call = rng.below(4) === 0 ? drawLuaCall(rng) : `pick(${rng.below(1e6)})(${args.join()})`;
    return `try(${rng.below(30)}, function() return ${call} end)`;
  });
  return `${prologue} return collect({ ${calls.join(",\n")} })`;
}

function guardHeap(filling: number): Disposable {
  const resize = Reflect.get(LuaHeap.prototype, "resize");
  function guarded(this: LuaHeap, block: number, oldBytes: number, newBytes: number): number {
    const moved = newBytes === 0 ? 0 : resize.call(this, 0, 0, newBytes + guardBytes);
    const { bytes } = this;
    if (moved !== 0) {
      bytes.fill(filling, moved, moved + newBytes + guardBytes);
    }
    if (block !== 0) {
      const end = block + oldBytes;
      if (bytes.subarray(end, end + guardBytes).some((byte) => byte !== filling)) {
        throw new Error(`written beyond a block of ${oldBytes} bytes`);
      }
      bytes.copyWithin(moved, block, block + Math.min(oldBytes, newBytes));
      bytes.fill(filling, block, end);
      resize.call(this, block, oldBytes + guardBytes, 0);
    }
    return moved;
  }
  LuaHeap.prototype.resize = guarded;
  return { [Symbol.dispose]: () => void (LuaHeap.prototype.resize = resize) };
}

function run(engine: LuaEngine, script: string, filling: number): Reply {
  using _ = guardHeap(filling);
  const work = new Work();
  work.allow({ ...noWorkLimits, steps: stepsMax });
  const text = utf8(script);
  const call = (): Reply => [1, [null, "OK"], new MapReply([text.subarray(0, 9), [2]])];
  const host = { random: () => 0.5, knows: () => true, permits: () => true, took: () => {} };
  try {
    return engine.run({ sha1: engine.sha1Of(text), text }, [], [], { ...host, call, work });
  } catch (error) {
    if (error instanceof ErrorReply) {
      return error.message;
    }
    throw new Error(`${String(error)}\n${script}`, { cause: error });
  }
}

it.for(parts)("scripts touch only the memory that they have allocated, part %i", (part) => {
  const rng = new SeededRng(chosenSeed() + part);
  const [one, other] = [new LuaEngine(stepsMax), new LuaEngine(stepsMax)];
  let finished = 0;
  let succeededCalls = 0;
  for (let round = 0; round < rounds; round++) {
    const script = drawScript(rng);
    const reply = run(one, script, 0xa5);
    expect(run(other, script, 0x04), script).toEqual(reply);
    finished += Number(Array.isArray(reply));
    const results = Array.isArray(reply) ? (reply as Uint8Array[]) : [];
    succeededCalls += results.filter((packed) => packed[1] === packedTrue).length;
  }
  expect(finished).toBeGreaterThan(rounds / 2);
  // More than those of `drawLuaCall` alone, which are a quarter of all.
  expect(succeededCalls).toBeGreaterThan((finished * callsPerRound) / 4);
});

it("leaves no parameters of a variadic function beyond the stack", () => {
  const script = `${prologue} for depth = 0, 50 do try(depth, variadic) end collect()`;
  expect(run(new LuaEngine(stepsMax), script, 0xa5)).toBe(null);
});
