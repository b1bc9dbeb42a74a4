// Bounds the nesting of data within nested calls. Both use the stack of Node.js, which holds the
// maximum of either, but of both only on some members. So deep data is refused within deep calls.

import type { LuaState } from "./lua-state.ts";

/** @limit scripts: Nesting of data for `cjson` and `cmsgpack`. The call fails. */
export const dataDepthMax = 1000;
const shallowDataMax = 100;
const shallowCallsMax = 20;
/** Values that an encoder or decoder has on Lua's stack for each level. */
const valuesPerLevel = 4;

/** Whether a table may be read or made at that depth, which counts from 1. */
export function mayNest(lua: LuaState, depth: number): boolean {
  const isTooDeep = depth > shallowDataMax && lua.nestedCalls > shallowCallsMax;
  return depth <= dataDepthMax && !isTooDeep && lua.checkStack(valuesPerLevel);
}
