// All that scripts find beside the libraries of Lua itself.

import { hash } from "node:crypto";
import { type Edition, editions } from "../commands/script-engine.ts";
import { redisVersion } from "../session/version.ts";
import { bitLibrary } from "./bit-library.ts";
import { register } from "./function-registration.ts";
import { JsonDecoder } from "./json-decoder.ts";
import { JsonEncoder, type JsonSettings, jsonSettings } from "./json-encoder.ts";
import { charged } from "./library-costs.ts";
import { integerArgument, optionalInteger } from "./lua-arguments.ts";
import { heapBytesMax } from "./lua-heap.ts";
import { LuaError } from "./lua-error.ts";
import { luaTypes } from "./lua-layout.ts";
import type { HostFunction, LuaState } from "./lua-state.ts";
import { pack, unpack, unpackSome } from "./message-pack.ts";
import {
  completeFunctions,
  mathFunctions,
  raise,
  redisLibrary,
  type Run,
} from "./redis-library.ts";
import { stringLibrary } from "./string-library.ts";
import { structLibrary } from "./struct-library.ts";

/** A coroutine may run for so many steps before they are counted. */
export const stepsPerCall = 1000;

export function sha1Of(bytes: Uint8Array): string {
  return hash("sha1", bytes);
}

/** An integer argument within bounds; without one the setting stays. */
function setting(
  callee: string,
  name: "encodeDepthMax" | "decodeDepthMax" | "precision",
  settingMax: number,
  settingsOf: () => JsonSettings,
): HostFunction {
  return (lua) => {
    const settings = settingsOf();
    if (lua.top > 0 && lua.typeAt(1) !== luaTypes.nil) {
      const value = lua.numberAt(1);
      if (!Number.isInteger(value) || value < 1 || value > settingMax) {
        throw new LuaError(
          `bad argument #1 to '${callee}' (expected integer between 1 and ${settingMax})`,
        );
      }
      settings[name] = value;
    }
    lua.pushNumber(settings[name]);
    return 1;
  };
}

/** The same for a choice, where true and false stand for "on" and "off". */
function choice<Name extends "encodedInvalid" | "decodedInvalid" | "keepsBuffer">(
  callee: string,
  name: Name,
  options: readonly JsonSettings[Name][],
  settingsOf: () => JsonSettings,
): HostFunction {
  return (lua) => {
    const settings = settingsOf();
    if (lua.top > 1) {
      throw new LuaError(`bad argument #2 to '${callee}' (found too many arguments)`);
    }
    const type = lua.top === 0 ? luaTypes.nil : lua.typeAt(1);
    if (type !== luaTypes.nil) {
      const isSwitch = type === luaTypes.boolean;
      const given = isSwitch ? (lua.booleanAt(1) ? "on" : "off") : lua.textAt(1);
      const option = options.find((each) => each === given);
      if (option === undefined) {
        throw new LuaError(`bad argument #1 to '${callee}' (invalid option '${given}')`);
      }
      settings[name] = option;
    }
    const chosen = settings[name];
    if (chosen === "null") {
      lua.pushText(chosen);
    } else {
      lua.pushBoolean(chosen === "on");
    }
    return 1;
  };
}

/** `onFailed` hears how much an encoding has written before it failed. */
function jsonLibrary(
  settingsOf: () => JsonSettings,
  onFailed?: (writtenBytes: number) => void,
): Readonly<Record<string, HostFunction>> {
  return {
    encode: (lua) => {
      if (lua.top !== 1) {
        throw new LuaError("bad argument #1 to 'encode' (expected 1 argument)");
      }
      const encoder = new JsonEncoder(lua, settingsOf());
      try {
        encoder.encode();
      } catch (error) {
        // Counting may throw, which must not hide an error that this member alone has.
        if (error instanceof LuaError) {
          onFailed?.(encoder.output.length);
        }
        throw error;
      }
      lua.pushBytes(encoder.output.written);
      return 1;
    },
    decode: (lua) => {
      const type = lua.typeAt(1);
      if (lua.top !== 1 || (type !== luaTypes.string && type !== luaTypes.number)) {
        throw new LuaError("bad argument #1 to 'decode' (string expected)");
      }
      new JsonDecoder(lua, lua.bytesAt(1), settingsOf()).decode();
      return 1;
    },
    encode_max_depth: setting("encode_max_depth", "encodeDepthMax", 1000, settingsOf),
    decode_max_depth: setting("decode_max_depth", "decodeDepthMax", 1000, settingsOf),
    encode_number_precision: setting("encode_number_precision", "precision", 14, settingsOf),
    encode_sparse_array: (lua) => {
      const settings = settingsOf();
      if (lua.top >= 1) {
        settings.sparseAsObject = lua.booleanAt(1);
      }
      if (lua.top >= 2) {
        settings.sparseRatio = lua.numberAt(2);
      }
      if (lua.top >= 3) {
        settings.sparseSafe = lua.numberAt(3);
      }
      lua.pushBoolean(settings.sparseAsObject);
      lua.pushNumber(settings.sparseRatio);
      lua.pushNumber(settings.sparseSafe);
      return 3;
    },
    encode_keep_buffer: choice("encode_keep_buffer", "keepsBuffer", ["off", "on"], settingsOf),
    encode_invalid_numbers: choice(
      "encode_invalid_numbers",
      "encodedInvalid",
      ["off", "on", "null"],
      settingsOf,
    ),
    decode_invalid_numbers: choice(
      "decode_invalid_numbers",
      "decodedInvalid",
      ["off", "on"],
      settingsOf,
    ),
  };
}

const unpackLibrary: Readonly<Record<string, HostFunction>> = {
  unpack,
  unpack_one: (lua) => unpackSome(lua, 1, optionalInteger(lua, 2, "unpack_one", 0)),
  unpack_limit: (lua) => {
    const limit = lua.isExact || lua.top >= 2 ? integerArgument(lua, 2, "unpack_limit") : 0;
    const offset = optionalInteger(lua, 3, "unpack_limit", 0);
    return lua.isExact && limit === 0 && offset === 0
      ? unpack(lua)
      : unpackSome(lua, limit, offset);
  },
};

/**
 * Pushes a table with all functions, as the prelude expects it. `runOf` gives the script that runs,
 * and `onSteps` counts work that Lua does not count.
 */
export function pushHost(
  lua: LuaState,
  edition: Edition,
  runOf: () => Run,
  onSteps: (steps: number) => void,
): void {
  const isCounted = edition >= editions.counted;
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
    functions(charged(jsonLibrary(settingsOf, isCounted ? onSteps : undefined), onSteps));
    lua.pushText("null");
    lua.pushNull();
    lua.set(-3);
  });
  table("cmsgpack", () => {
    functions(charged({ pack }, onSteps));
    functions(charged(unpackLibrary, onSteps, lua.isLinear));
  });
  table("bit", () => functions(bitLibrary));
  table("struct", () => functions(charged(structLibrary, onSteps)));
  functions(ofRun(edition >= editions.complete ? completeFunctions : mathFunctions));
  functions(ofRun({ register }));
  table("string", () => functions(stringLibrary(heapBytesMax, onSteps, isCounted)));
  functions({
    charge: (state) => {
      onSteps(state.top === 0 ? stepsPerCall : state.numberAt(1));
      return 0;
    },
  });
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
