// Registers the libraries that Redis adds to Lua: redis, cjson, cmsgpack, bit and struct.

import { hash } from "node:crypto";
import { redisVersion } from "../../version.ts";
import { bitLibrary } from "./bit-library.ts";
import { register } from "./function-registration.ts";
import { type JsonSettings, jsonSettings } from "./json-encoder.ts";
import { jsonLibrary } from "./json-library.ts";
import { charged } from "./library-costs.ts";
import { integerArgument, optionalInteger } from "../lua-arguments.ts";
import { textBytesMax } from "../lua-heap.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";
import { pack, unpack, unpackSome } from "./message-pack.ts";
import { mathFunctions, raise, redisLibrary, type Run } from "./redis-library.ts";
import { stringLibrary } from "./string-library.ts";
import { structLibrary } from "./struct-library.ts";

/** A coroutine may run for so many steps before they are counted. */
export const stepsPerCall = 1000;

export function sha1Of(bytes: Uint8Array): string {
  return hash("sha1", bytes);
}

const unpackLibrary: Readonly<Record<string, HostFunction>> = {
  unpack,
  unpack_one: (lua) => unpackSome(lua, 1, optionalInteger(lua, 2, "unpack_one", 0)),
  unpack_limit: (lua) => {
    const limit = integerArgument(lua, 2, "unpack_limit");
    const offset = optionalInteger(lua, 3, "unpack_limit", 0);
    return limit === 0 && offset === 0 ? unpack(lua) : unpackSome(lua, limit, offset);
  },
};

/**
 * Pushes a table with all functions, as the prelude expects it. `runOf` gives the script that runs,
 * and `onSteps` counts work that Lua does not count.
 */
export function pushHost(lua: LuaState, runOf: () => Run, onSteps: (steps: number) => void): void {
  const functions = (library: Readonly<Record<string, HostFunction>>): void => {
    for (const [name, callee] of Object.entries(library)) {
      lua.pushText(name);
      lua.pushFunction(callee);
      lua.set(-3);
    }
  };
  const table = (name: string, fill: () => void): void => {
    lua.pushText(name);
    lua.pushTable(0, 0);
    fill();
    lua.set(-3);
  };
  const ofRun = (
    library: Readonly<Record<string, (lua: LuaState, run: Run) => number>>,
  ): Readonly<Record<string, HostFunction>> =>
    Object.fromEntries(
      Object.entries(library).map(([name, callee]) => [name, (state) => callee(state, runOf())]),
    );
  let settings = jsonSettings();
  let settingsRun: Run | undefined;
  const settingsOf = (): JsonSettings => {
    if (settingsRun !== runOf()) {
      settingsRun = runOf();
      settings = jsonSettings();
    }
    return settings;
  };
  lua.pushTable(0, 0);
  table("redis", () => {
    functions(ofRun(redisLibrary));
    functions(charged({ sha1hex }, onSteps));
  });
  table("cjson", () => {
    functions(charged(jsonLibrary(settingsOf, onSteps), onSteps));
    lua.pushText("null");
    lua.pushNull();
    lua.set(-3);
  });
  table("cmsgpack", () => {
    functions(charged({ pack }, onSteps));
    functions(charged(unpackLibrary, onSteps, true));
  });
  table("bit", () => functions(bitLibrary));
  table("struct", () => functions(charged(structLibrary, onSteps)));
  functions(ofRun(mathFunctions));
  functions(ofRun({ register }));
  table("string", () => functions(stringLibrary(textBytesMax, onSteps)));
  functions({
    charge: (state) => {
      onSteps(state.top === 0 ? stepsPerCall : state.numberAt(1));
      return 0;
    },
  });
  setVersion(lua);
}

function setVersion(lua: LuaState): void {
  const [major = 0, minor = 0, patch = 0] = redisVersion.split(".").map(Number);
  lua.pushText("version");
  lua.pushText(redisVersion);
  lua.set(-3);
  lua.pushText("versionNumber");
  lua.pushNumber((major << 16) | (minor << 8) | patch);
  lua.set(-3);
}

function sha1hex(lua: LuaState): number {
  if (lua.top !== 1) {
    return raise(lua, "ERR wrong number of arguments");
  }
  lua.pushText(sha1Of(lua.bytesAt(1)));
  return 1;
}
