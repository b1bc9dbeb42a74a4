// bit: operations on integers of 32 bits.

import { numberArgument } from "../lua-arguments.ts";
import { LuaError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";

function operand(lua: LuaState, index: number): number {
  const type = lua.typeAt(index);
  const value = numberArgument(lua, index, "bit");
  if (type !== luaTypes.number && (type !== luaTypes.string || Number.isNaN(value))) {
    throw new LuaError(`bad argument #${index} (number expected)`);
  }
  // Fractions are rounded to the nearest even number.
  const floor = Math.floor(value);
  const isUp = value - floor > 0.5 || (value - floor === 0.5 && floor % 2 !== 0);
  return (isUp ? floor + 1 : floor) | 0;
}

function binary(combine: (a: number, b: number) => number): HostFunction {
  return (lua) => {
    let value = operand(lua, 1);
    for (let at = 2; at <= lua.top; at++) {
      value = combine(value, operand(lua, at));
    }
    lua.pushNumber(value | 0);
    return 1;
  };
}

function shift(move: (value: number, count: number) => number): HostFunction {
  return (lua) => {
    lua.pushNumber(move(operand(lua, 1), operand(lua, 2) & 31) | 0);
    return 1;
  };
}

function unary(change: (value: number) => number): HostFunction {
  return (lua) => {
    lua.pushNumber(change(operand(lua, 1)) | 0);
    return 1;
  };
}

function hexadecimal(lua: LuaState): number {
  const value = operand(lua, 1);
  const wanted = lua.top < 2 ? 8 : operand(lua, 2);
  const count = Math.min(8, Math.abs(wanted));
  const digits = (value >>> 0)
    .toString(16)
    .padStart(8, "0")
    .slice(8 - count);
  lua.pushText(wanted < 0 ? digits.toUpperCase() : digits);
  return 1;
}

export const bitLibrary: Readonly<Record<string, HostFunction>> = {
  tobit: unary((value) => value),
  bnot: unary((value) => ~value),
  bswap: unary(
    (value) => (value << 24) | ((value & 0xff00) << 8) | ((value >>> 8) & 0xff00) | (value >>> 24),
  ),
  tohex: hexadecimal,
  band: binary((a, b) => a & b),
  bor: binary((a, b) => a | b),
  bxor: binary((a, b) => a ^ b),
  lshift: shift((value, count) => value << count),
  rshift: shift((value, count) => value >>> count),
  arshift: shift((value, count) => value >> count),
  rol: shift((value, count) => (value << count) | (value >>> ((32 - count) & 31))),
  ror: shift((value, count) => (value >>> count) | (value << ((32 - count) & 31))),
};
