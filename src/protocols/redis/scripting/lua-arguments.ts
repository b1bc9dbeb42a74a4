// Argument checks for host functions, by the rules of Lua's own libraries.

import { LuaError } from "./lua-error.ts";
import { luaTypes } from "./lua-layout.ts";
import type { LuaState } from "./lua-state.ts";

/** A string that reads as a number is one. */
export function numberArgument(lua: LuaState, index: number, callee: string): number {
  if (!lua.isNumberAt(index)) {
    throw new LuaError(`bad argument #${index} to '${callee}' (number expected)`);
  }
  return lua.numberAt(index);
}

export function integerArgument(lua: LuaState, index: number, callee: string): number {
  return Math.trunc(numberArgument(lua, index, callee));
}

export function isLeftOut(lua: LuaState, index: number): boolean {
  return lua.top < index || lua.typeAt(index) === luaTypes.nil;
}

export function optionalInteger(
  lua: LuaState,
  index: number,
  callee: string,
  otherwise: number,
): number {
  return isLeftOut(lua, index) ? otherwise : integerArgument(lua, index, callee);
}
