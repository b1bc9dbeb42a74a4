import { StacklessError } from "../../../base/index.ts";

/** What a host function throws to raise an error in Lua, which adds the position. */
export class LuaError extends StacklessError {}

/** One that the libraries of Redis would not have raised. */
export class LuaLimitError extends LuaError {}
