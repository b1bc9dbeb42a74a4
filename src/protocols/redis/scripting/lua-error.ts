// The errors that host functions raise in Lua.

import { StacklessError } from "../../../base/index.ts";

/** What a host function throws to raise an error in Lua, which adds the position. */
export class LuaError extends StacklessError {}

/** An error for a limit that Redis' libraries do not have. */
export class LuaLimitError extends LuaError {}
