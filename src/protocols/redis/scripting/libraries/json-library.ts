// cjson: its functions, and the settings that scripts may change.

import { JsonDecoder } from "./json-decoder.ts";
import { JsonEncoder, type JsonSettings } from "./json-encoder.ts";
import { integerArgument } from "../lua-arguments.ts";
import { LuaError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";

const integerMax = 2 ** 31 - 1;

function isGiven(lua: LuaState, index: number): boolean {
  return lua.typeAt(index) > luaTypes.nil;
}

function checkArgumentCount(lua: LuaState, countMax: number, callee: string): void {
  if (lua.top > countMax) {
    throw new LuaError(`bad argument #${countMax + 1} to '${callee}' (found too many arguments)`);
  }
}

function within(value: number, least: number, most: number, callee: string): number {
  if (!Number.isInteger(value) || value < least || value > most) {
    throw new LuaError(
      `bad argument #1 to '${callee}' (expected integer between ${least} and ${most})`,
    );
  }
  return value;
}

/** The first argument, where true and false stand for "on" and "off". */
function optionArgument<Option>(lua: LuaState, options: readonly Option[], callee: string): Option {
  const isSwitch = lua.typeAt(1) === luaTypes.boolean;
  const given = isSwitch ? (lua.booleanAt(1) ? "on" : "off") : lua.textAt(1);
  const option = options.find((each) => each === given);
  if (option === undefined) {
    throw new LuaError(`bad argument #1 to '${callee}' (invalid option '${given}')`);
  }
  return option;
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
    if (isGiven(lua, 1)) {
      const value = integerArgument(lua, 1, callee);
      settings[name] = within(value, 1, settingMax, callee);
    }
    lua.pushNumber(settings[name]);
    return 1;
  };
}

/** The same for a choice. */
function choice<Name extends "encodedInvalid" | "decodedInvalid" | "keepsBuffer" | "marksArrays">(
  callee: string,
  name: Name,
  options: readonly JsonSettings[Name][],
  settingsOf: () => JsonSettings,
): HostFunction {
  return (lua) => {
    const settings = settingsOf();
    checkArgumentCount(lua, 1, callee);
    if (isGiven(lua, 1)) {
      settings[name] = optionArgument(lua, options, callee);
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

function sparseArrays(lua: LuaState, settings: JsonSettings): number {
  const callee = "encode_sparse_array";
  const countAt = (index: number) =>
    within(integerArgument(lua, index, callee), 0, integerMax, callee);
  if (isGiven(lua, 1)) {
    settings.sparseAsObject = optionArgument(lua, ["off", "on"], callee) === "on";
  }
  if (isGiven(lua, 2)) {
    settings.sparseRatio = countAt(2);
  }
  if (isGiven(lua, 3)) {
    settings.sparseSafe = countAt(3);
  }
  lua.pushBoolean(settings.sparseAsObject);
  lua.pushNumber(settings.sparseRatio);
  lua.pushNumber(settings.sparseSafe);
  return 3;
}

/** `onFailed` hears how much an encoding has written before it failed. */
export function jsonLibrary(
  settingsOf: () => JsonSettings,
  onFailed: (writtenBytes: number) => void,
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
          onFailed(encoder.output.length);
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
    encode_max_depth: setting("encode_max_depth", "encodeDepthMax", integerMax, settingsOf),
    decode_max_depth: setting("decode_max_depth", "decodeDepthMax", integerMax, settingsOf),
    encode_number_precision: setting("encode_number_precision", "precision", 14, settingsOf),
    encode_sparse_array: (lua) => sparseArrays(lua, settingsOf()),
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
    decode_array_with_array_mt: choice(
      "decode_array_with_array_mt",
      "marksArrays",
      ["off", "on"],
      settingsOf,
    ),
  };
}
