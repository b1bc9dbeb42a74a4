// cjson.encode: a value of Lua as JSON, by the rules of the library that Redis has.

import { ByteOutput } from "./byte-output.ts";
import { LuaError, LuaLimitError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { LuaState } from "../lua-state.ts";
import { mayNest } from "../nesting.ts";
import { numberText } from "./number-text.ts";

/** As scripts may set them. */
export interface JsonSettings {
  encodeDepthMax: number;
  decodeDepthMax: number;
  /** Significant digits of numbers. */
  precision: number;
  /** A table with larger gaps between its elements than this is no array. */
  sparseRatio: number;
  /** Tables whose last element is below are arrays whatever their gaps. */
  sparseSafe: number;
  /** Whether tables with large gaps become objects; else they are refused. */
  sparseAsObject: boolean;
  /** What becomes of infinities and what is no number: refused, written as they are, or as null. */
  encodedInvalid: "off" | "on" | "null";
  /** Whether these, hexadecimal numbers and the like are accepted. */
  decodedInvalid: "off" | "on";
  /** Whether decoded arrays get a metatable by which they stay arrays when they are empty. */
  marksArrays: "off" | "on";
  /** Has no effect. */
  keepsBuffer: "off" | "on";
}

export function jsonSettings(): JsonSettings {
  return {
    encodeDepthMax: 1000,
    decodeDepthMax: 1000,
    precision: 14,
    sparseRatio: 2,
    sparseSafe: 10,
    sparseAsObject: false,
    encodedInvalid: "off",
    decodedInvalid: "on",
    marksArrays: "off",
    keepsBuffer: "on",
  };
}

/** The field of a metatable that makes a table an array. */
export const arrayMark = "__is_cjson_array";

/** What writing a number costs, in iterations of Lua's loops. */
const iterationsPerInteger = 30;
const iterationsPerFraction = 400;

const typeNames = ["nil", "boolean", "userdata", "number", "string", "table", "function"];
const shortEscapes = new Map(
  Object.entries({ 8: "\\b", 9: "\\t", 10: "\\n", 12: "\\f", 13: "\\r", 34: '\\"', 47: "\\/" }),
);
shortEscapes.set("92", "\\\\");

/** What is written for a byte that may not stand in a string as it is. */
const escapes: readonly (string | undefined)[] = Array.from({ length: 256 }, (_, byte) => {
  const isControl = byte < 32 || byte === 127;
  const code = `\\u${byte.toString(16).padStart(4, "0")}`;
  return shortEscapes.get(String(byte)) ?? (isControl ? code : undefined);
});

export class JsonEncoder {
  readonly output: ByteOutput = new ByteOutput();
  readonly #lua: LuaState;
  readonly #settings: JsonSettings;

  constructor(lua: LuaState, settings: JsonSettings) {
    this.#lua = lua;
    this.#settings = settings;
  }

  /** Writes the value on top of the stack. */
  encode(depth = 0): void {
    const lua = this.#lua;
    const type = lua.typeAt(-1);
    if (type === luaTypes.string) {
      this.#string(lua.bytesAt(-1));
    } else if (type === luaTypes.number) {
      this.#number(lua.numberAt(-1));
    } else if (type === luaTypes.boolean) {
      this.output.ascii(lua.booleanAt(-1) ? "true" : "false");
    } else if (type === luaTypes.table) {
      this.#table(depth + 1);
    } else if (type === luaTypes.nil || type === luaTypes.pointer) {
      this.output.ascii("null");
    } else {
      throw new LuaError(`Cannot serialise ${typeNames[type] ?? "userdata"}: type not supported`);
    }
  }

  #number(value: number): void {
    const { encodedInvalid, precision } = this.#settings;
    if (!Number.isFinite(value) && encodedInvalid !== "on") {
      if (encodedInvalid === "off") {
        throw new LuaError("Cannot serialise number: must not be NaN or Inf");
      }
      this.output.ascii("null");
      return;
    }
    const isPlain = Number.isInteger(value) && Math.abs(value) < 1e14 && precision === 14;
    this.#lua.loops.addWeight(isPlain ? iterationsPerInteger : iterationsPerFraction);
    this.output.ascii(numberText(value, precision));
  }

  #string(bytes: Uint8Array): void {
    const { output } = this;
    output.byte(0x22);
    let from = 0;
    for (let at = 0; at < bytes.length; at++) {
      const escape = escapes[bytes[at] as number];
      if (escape !== undefined) {
        output.bytes(bytes, from, at);
        output.ascii(escape);
        from = at + 1;
      }
    }
    output.bytes(bytes, from);
    output.byte(0x22);
  }

  #table(depth: number): void {
    const isBeyondSetting = depth > this.#settings.encodeDepthMax;
    if (isBeyondSetting || !mayNest(this.#lua, depth)) {
      const message = `Cannot serialise, excessive nesting (${depth})`;
      throw isBeyondSetting ? new LuaError(message) : new LuaLimitError(message);
    }
    const isMarked = this.#isMarkedAsArray();
    const length = isMarked ? this.#lua.lengthAt(-1) : this.#arrayLength();
    if (length > 0) {
      this.#array(length, depth);
    } else if (isMarked) {
      this.output.ascii("[]");
    } else {
      this.#object(depth);
    }
  }

  #isMarkedAsArray(): boolean {
    const lua = this.#lua;
    if (!lua.getMetatable(-1)) {
      return false;
    }
    lua.pushText(arrayMark);
    lua.get(-2);
    const isMarked = lua.booleanAt(-1);
    lua.pop(2);
    return isMarked;
  }

  /** 0 for a table that is no array. */
  #arrayLength(): number {
    const lua = this.#lua;
    let last = 0;
    let count = 0;
    lua.pushNil();
    while (lua.next(-2)) {
      const key = lua.typeAt(-2) === luaTypes.number ? lua.numberAt(-2) : 0;
      if (!Number.isInteger(key) || key < 1) {
        lua.pop(2);
        return 0;
      }
      last = Math.max(last, key);
      count++;
      lua.pop();
    }
    const { sparseRatio, sparseSafe, sparseAsObject } = this.#settings;
    if (sparseRatio > 0 && last > count * sparseRatio && last > sparseSafe) {
      if (!sparseAsObject) {
        throw new LuaError("Cannot serialise table: excessively sparse array");
      }
      return 0;
    }
    return last;
  }

  #array(length: number, depth: number): void {
    const lua = this.#lua;
    for (let at = 1; at <= length; at++) {
      this.output.byte(at === 1 ? 0x5b : 0x2c);
      lua.getElement(-1, at);
      this.encode(depth);
      lua.pop();
    }
    this.output.byte(0x5d);
  }

  #object(depth: number): void {
    const lua = this.#lua;
    this.output.byte(0x7b);
    let isFirst = true;
    lua.pushNil();
    while (lua.next(-2)) {
      if (!isFirst) {
        this.output.byte(0x2c);
      }
      isFirst = false;
      const type = lua.typeAt(-2);
      if (type === luaTypes.string) {
        this.#string(lua.bytesAt(-2));
      } else if (type === luaTypes.number) {
        this.output.byte(0x22);
        this.#number(lua.numberAt(-2));
        this.output.byte(0x22);
      } else {
        const name = typeNames[type] ?? "userdata";
        throw new LuaError(`Cannot serialise ${name}: table key must be a number or string`);
      }
      this.output.byte(0x3a);
      this.encode(depth);
      lua.pop();
    }
    this.output.byte(0x7d);
  }
}
