// Counts the work of Lua's own library functions: Lua counts instructions only. Each function that
// may do much is replaced by one that charges for it and then calls it. A step stands for some 10
// nanoseconds.

import { withLongIntegers } from "../long-integers.ts";
import { globalsIndex, luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";

type OnSteps = (steps: number) => void;
type Cost = (lua: LuaState) => number;

/** Of a small value to or from JSON and the like. */
const stepsPerConversion = 100;
export const stepsPerConvertedByte = 5;

const free: Cost = () => 0;
/** Of the string that a function returns, or that is its last result. */
const resultCost: Cost = (lua) => lua.lengthAt(-1) / 16;
const argumentCost: Cost = (lua) => lua.lengthAt(1) / 2;
const slotsCost: Cost = (lua) => lua.slotsAt(1) / 8;

/**
 * How many elements of a table a function takes that may be told the first and the last one. None
 * goes on behind a free slot.
 */
function elementsFrom(lua: LuaState, index: number): number {
  const first = lua.typeAt(index) === luaTypes.number ? lua.numberAt(index) : 1;
  const last =
    lua.typeAt(index + 1) === luaTypes.number ? lua.numberAt(index + 1) : lua.lengthAt(1);
  return Math.min(Math.max(0, last - first + 1) || 0, lua.slotsAt(1));
}

/** Comparisons, which look at all bytes of strings that begin alike. */
function sortCost(lua: LuaState): number {
  const size = lua.lengthAt(1);
  // As a whole number: members may have other versions of the logarithm.
  const rounds = 32 - Math.clz32(size);
  if (lua.typeAt(1) !== luaTypes.table || lua.typeAt(2) > luaTypes.nil) {
    return size * rounds;
  }
  let bytes = 0;
  for (let at = 1; at <= size; at++) {
    lua.getElement(1, at);
    bytes += lua.lengthAt(-1);
    lua.pop();
  }
  return (size * 2 + bytes / 8) * rounds;
}

/** What a function costs: by its arguments, and by what it has returned. */
const costs: Readonly<Record<string, Readonly<Record<string, readonly [Cost, Cost]>>>> = {
  string: {
    byte: [free, (lua) => lua.top],
    format: [() => 50, resultCost],
    lower: [argumentCost, free],
    reverse: [argumentCost, free],
    sub: [free, resultCost],
    upper: [argumentCost, free],
  },
  table: {
    concat: [(lua) => elementsFrom(lua, 3) * 6, resultCost],
    foreach: [(lua) => lua.slotsAt(1) * 4, free],
    foreachi: [(lua) => lua.lengthAt(1) * 4, free],
    maxn: [slotsCost, free],
    sort: [sortCost, free],
  },
  _G: {
    loadstring: [(lua) => lua.lengthAt(1) * 4, free],
    tonumber: [argumentCost, free],
    unpack: [free, (lua) => lua.top],
  },
};

/** To be called before any script. `onSteps` may throw. The count of Lua's loops bounds `next`. */
export function countLibraries(lua: LuaState, onSteps: OnSteps): void {
  for (const [library, functions] of Object.entries(costs)) {
    pushGlobal(lua, library);
    for (const [name, [before, after]] of Object.entries(functions)) {
      replace(lua, name, (own) => {
        const body = withLongIntegers[name]?.(own) ?? own;
        return (state) => {
          onSteps(before(state));
          const results = body(state);
          onSteps(after(state));
          return results;
        };
      });
    }
    lua.pop();
  }
}

/**
 * A library of the host whose functions read each byte of a string, or write one so. With
 * `countsInput` they count by themselves what they read of it.
 */
export function charged(
  library: Readonly<Record<string, HostFunction>>,
  onSteps: OnSteps,
  countsInput = false,
): Readonly<Record<string, HostFunction>> {
  const entries = Object.entries(library).map(([name, body]): [string, HostFunction] => [
    name,
    (lua) => {
      onSteps(stepsPerConversion + (countsInput ? 0 : lua.lengthAt(1) * stepsPerConvertedByte));
      const results = body(lua);
      onSteps(lua.lengthAt(-1));
      return results;
    },
  ]);
  return Object.fromEntries(entries);
}

/** A library, or `_G`; scripts have other globals. */
function pushGlobal(lua: LuaState, name: string): void {
  lua.pushText(name);
  lua.get(globalsIndex);
}

/** Replaces a function in the table on top. */
function replace(lua: LuaState, name: string, make: (body: HostFunction) => HostFunction): void {
  lua.pushText(name);
  lua.pushText(name);
  lua.get(-3);
  const body = lua.libraryFunctionAt(-1);
  lua.pop();
  lua.pushFunction(make(body));
  lua.set(-3);
}
