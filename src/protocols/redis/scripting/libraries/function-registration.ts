// redis.register_function, which a library calls while it is loaded.

import { latin1, optionOf } from "../../commands/arguments/arguments.ts";
import { isFunctionName, scriptFlags, wrongFunctionName } from "../../commands/scripts/shebang.ts";
import { luaTypes } from "../lua-layout.ts";
import type { LuaState } from "../lua-state.ts";
import { raise, type Run } from "./redis-library.ts";

interface Registration {
  name?: Uint8Array;
  description?: Uint8Array;
  flags: readonly string[];
  /** The key of the callback in the table of arguments. */
  callbackKey?: Uint8Array;
}

/** What is wrong with the arguments. */
class Fault {
  readonly text: string;

  constructor(text: string) {
    this.text = `ERR ${text}`;
  }
}

function textAt(lua: LuaState, index: number): Uint8Array | undefined {
  const type = lua.typeAt(index);
  return type === luaTypes.string || type === luaTypes.number ? lua.bytesAt(index) : undefined;
}

/** The list of names on top; undefined when one is no flag. */
function flagsOnTop(lua: LuaState): readonly string[] | undefined {
  const given = new Set<string>();
  for (let element = 1; ; element++) {
    lua.getElement(-1, element);
    const isEnd = lua.typeAt(-1) === luaTypes.nil;
    const flag = isEnd ? undefined : optionOf(textAt(lua, -1)).toLowerCase();
    lua.pop();
    if (flag === undefined) {
      return scriptFlags.filter((each) => given.has(each));
    }
    if (!scriptFlags.includes(flag)) {
      return undefined;
    }
    given.add(flag);
  }
}

/** Takes the argument whose name and value are on top. */
function takeArgument(lua: LuaState, registration: Registration): Fault | undefined {
  if (lua.typeAt(-2) !== luaTypes.string) {
    return new Fault("named argument key given to redis.register_function is not a string");
  }
  const key = lua.bytesAt(-2);
  switch (optionOf(key)) {
    case "FUNCTION_NAME": {
      const name = textAt(lua, -1);
      if (name === undefined) {
        return new Fault(
          "function_name argument given to redis.register_function must be a string",
        );
      }
      registration.name = name;
      return undefined;
    }
    case "DESCRIPTION": {
      const description = textAt(lua, -1);
      if (description === undefined) {
        return new Fault("description argument given to redis.register_function must be a string");
      }
      registration.description = description;
      return undefined;
    }
    case "CALLBACK":
      if (lua.typeAt(-1) !== luaTypes.function) {
        return new Fault("callback argument given to redis.register_function must be a function");
      }
      registration.callbackKey = key;
      return undefined;
    case "FLAGS": {
      if (lua.typeAt(-1) !== luaTypes.table) {
        return new Fault(
          "flags argument to redis.register_function must be a table representing function flags",
        );
      }
      const flags = flagsOnTop(lua);
      if (flags === undefined) {
        return new Fault("unknown flag given");
      }
      registration.flags = flags;
      return undefined;
    }
    default:
      return new Fault("unknown argument given to redis.register_function");
  }
}

/** Leaves the callback on top. */
function namedArguments(lua: LuaState): Registration | Fault {
  if (lua.typeAt(1) !== luaTypes.table) {
    return new Fault(
      "calling redis.register_function with a single argument is only applicable to Lua table " +
        "(representing named arguments).",
    );
  }
  const registration: Registration = { flags: [] };
  lua.pushNil();
  while (lua.next(1)) {
    const fault = takeArgument(lua, registration);
    if (fault !== undefined) {
      return fault;
    }
    lua.pop();
  }
  if (registration.name === undefined) {
    return new Fault("redis.register_function must get a function name argument");
  }
  if (registration.callbackKey === undefined) {
    return new Fault("redis.register_function must get a callback argument");
  }
  lua.pushBytes(registration.callbackKey);
  lua.get(1);
  return registration;
}

/** The same. */
function positionalArguments(lua: LuaState): Registration | Fault {
  const name = textAt(lua, 1);
  if (name === undefined) {
    return new Fault("first argument to redis.register_function must be a string");
  }
  return lua.typeAt(2) === luaTypes.function
    ? { name, flags: [] }
    : new Fault("second argument to redis.register_function must be a function");
}

function argumentsOf(lua: LuaState): Registration | Fault {
  if (lua.top === 1) {
    return namedArguments(lua);
  }
  return lua.top === 2
    ? positionalArguments(lua)
    : new Fault("wrong number of arguments to redis.register_function");
}

/**
 * Returns the name in lower case, by which the function is called, the callback, and how many bytes
 * are to be stored.
 */
export function register(lua: LuaState, { functions }: Run): number {
  if (functions === undefined) {
    return raise(lua, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  }
  const given = argumentsOf(lua);
  if (given instanceof Fault) {
    return raise(lua, given.text);
  }
  const name = latin1(given.name as Uint8Array);
  if (!isFunctionName(name)) {
    return raise(lua, wrongFunctionName);
  }
  const calledName = name.toLowerCase();
  if (functions.has(calledName)) {
    return raise(lua, "ERR Function already exists in the library");
  }
  const { description, flags } = given;
  functions.set(calledName, { name, description, flags });
  lua.pushText(calledName);
  lua.insert(-2);
  lua.pushNumber(name.length + (description?.length ?? 0));
  return 3;
}
