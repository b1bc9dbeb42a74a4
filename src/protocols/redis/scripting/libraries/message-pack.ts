// cmsgpack: values of Lua as MessagePack, by the choices of the library that Redis has.

import { ByteOutput } from "./byte-output.ts";
import { stepsPerConvertedByte } from "./library-costs.ts";
import { LuaError, LuaLimitError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { LuaState } from "../lua-state.ts";
import { mayNest } from "../nesting.ts";

/** A table deeper than that is packed as nil. */
const depthMax = 16;

/** Bytes that begin a value of a kind: with the size in the byte itself, or in those behind it. */
interface SizePrefix {
  readonly short: number;
  readonly shortMax: number;
  readonly byte?: number;
  readonly word: number;
  readonly long: number;
}

const strings: SizePrefix = { short: 0xa0, shortMax: 31, byte: 0xd9, word: 0xda, long: 0xdb };
const arrays: SizePrefix = { short: 0x90, shortMax: 15, word: 0xdc, long: 0xdd };
const maps: SizePrefix = { short: 0x80, shortMax: 15, word: 0xde, long: 0xdf };

function writeSize(output: ByteOutput, prefix: SizePrefix, size: number): void {
  if (size <= prefix.shortMax) {
    output.byte(prefix.short | size);
  } else if (prefix.byte !== undefined && size <= 0xff) {
    output.byte(prefix.byte);
    output.byte(size);
  } else {
    const isWord = size <= 0xffff;
    output.byte(isWord ? prefix.word : prefix.long);
    output.integer(size, isWord ? 2 : 4, false);
  }
}

function writeNumber(output: ByteOutput, value: number): void {
  // Beyond that no integer of 64 bits is left.
  if (!Number.isInteger(value) || value < -(2 ** 63) || value >= 2 ** 63) {
    const isFloat = Math.fround(value) === value;
    output.byte(isFloat ? 0xca : 0xcb);
    output.float(value, isFloat ? 4 : 8, false);
  } else if (value >= -32 && value <= 127) {
    output.byte(value & 0xff);
  } else {
    const size = value < 0 ? sizeOf(-value * 2 - 1) : sizeOf(value);
    output.byte((value < 0 ? 0xd0 : 0xcc) + Math.log2(size));
    output.integer(value, size, false);
  }
}

function sizeOf(value: number): number {
  return value <= 0xff ? 1 : value <= 0xffff ? 2 : value <= 0xffff_ffff ? 4 : 8;
}

/** Pushes a string with all arguments. */
export function pack(lua: LuaState): number {
  const count = lua.top;
  if (count === 0) {
    throw new LuaError("bad argument #0 to 'pack' (MessagePack pack needs input.)");
  }
  const output = new ByteOutput();
  for (let at = 1; at <= count; at++) {
    lua.pushCopy(at);
    packTop(lua, output, 0);
    lua.pop();
  }
  lua.pushBytes(output.written);
  return 1;
}

function packTop(lua: LuaState, output: ByteOutput, depth: number): void {
  const type = lua.typeAt(-1);
  if (type === luaTypes.string) {
    const bytes = lua.bytesAt(-1);
    writeSize(output, strings, bytes.length);
    output.bytes(bytes);
  } else if (type === luaTypes.boolean) {
    output.byte(lua.booleanAt(-1) ? 0xc3 : 0xc2);
  } else if (type === luaTypes.number) {
    writeNumber(output, lua.numberAt(-1));
  } else if (type === luaTypes.table && depth < depthMax && lua.checkStack(4)) {
    packTable(lua, output, depth);
  } else {
    output.byte(0xc0);
  }
}

function packTable(lua: LuaState, output: ByteOutput, depth: number): void {
  const { count, isArray } = shapeOf(lua);
  if (isArray) {
    writeSize(output, arrays, count);
    for (let at = 1; at <= count; at++) {
      lua.getElement(-1, at);
      packTop(lua, output, depth + 1);
      lua.pop();
    }
    return;
  }
  writeSize(output, maps, count);
  lua.pushNil();
  while (lua.next(-2)) {
    lua.pushCopy(-2);
    packTop(lua, output, depth + 1);
    lua.pop();
    packTop(lua, output, depth + 1);
    lua.pop();
  }
}

/** An array has exactly the keys from 1 to their number. */
function shapeOf(lua: LuaState): { readonly count: number; readonly isArray: boolean } {
  let count = 0;
  let last = 0;
  lua.pushNil();
  while (lua.next(-2)) {
    const key = lua.typeAt(-2) === luaTypes.number ? lua.numberAt(-2) : 0;
    last = Number.isInteger(key) && key > 0 ? Math.max(last, key) : Number.POSITIVE_INFINITY;
    count++;
    lua.pop();
  }
  return { count, isArray: last === count };
}

class Unpacker {
  readonly #lua: LuaState;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  at: number;
  #depth = 0;

  constructor(lua: LuaState, bytes: Uint8Array, at: number) {
    this.#lua = lua;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.at = at;
  }

  /** Moves on by so many bytes, and returns where they begin. */
  #take(count: number): number {
    const start = this.at;
    this.at += count;
    if (this.at > this.#bytes.length) {
      throw new LuaError("Missing bytes in input.");
    }
    this.#lua.countRead(count, stepsPerConvertedByte);
    return start;
  }

  #unsigned(size: number): number {
    const at = this.#take(size);
    if (size === 8) {
      return Number(this.#view.getBigUint64(at));
    }
    return size === 4
      ? this.#view.getUint32(at)
      : size === 2
        ? this.#view.getUint16(at)
        : this.#view.getUint8(at);
  }

  #signed(size: number): number {
    const value = BigInt(this.#unsigned(Math.min(size, 4)));
    return size === 8
      ? Number(BigInt.asIntN(64, (value << 32n) | BigInt(this.#unsigned(4))))
      : Number(BigInt.asIntN(size * 8, value));
  }

  value(): void {
    const lua = this.#lua;
    const first = this.#unsigned(1);
    if (first <= 0x7f || first >= 0xe0) {
      lua.pushNumber(first <= 0x7f ? first : first - 256);
    } else if (first <= 0x8f) {
      this.#map(first & 0x0f);
    } else if (first <= 0x9f) {
      this.#array(first & 0x0f);
    } else if (first <= 0xbf) {
      this.#string(first & 0x1f);
    } else {
      this.#long(first);
    }
  }

  #long(first: number): void {
    const lua = this.#lua;
    if (first === 0xc0) {
      lua.pushNil();
    } else if (first === 0xc2 || first === 0xc3) {
      lua.pushBoolean(first === 0xc3);
    } else if (first >= 0xc4 && first <= 0xc6) {
      this.#string(this.#unsigned(1 << (first - 0xc4)));
    } else if (first === 0xca) {
      lua.pushNumber(this.#view.getFloat32(this.#take(4)));
    } else if (first === 0xcb) {
      lua.pushNumber(this.#view.getFloat64(this.#take(8)));
    } else if (first >= 0xcc && first <= 0xcf) {
      lua.pushNumber(this.#unsigned(1 << (first - 0xcc)));
    } else if (first >= 0xd0 && first <= 0xd3) {
      lua.pushNumber(this.#signed(1 << (first - 0xd0)));
    } else if (first >= 0xd9 && first <= 0xdb) {
      this.#string(this.#unsigned(1 << (first - 0xd9)));
    } else if (first === 0xdc || first === 0xdd) {
      this.#array(this.#unsigned(first === 0xdc ? 2 : 4));
    } else if (first === 0xde || first === 0xdf) {
      this.#map(this.#unsigned(first === 0xde ? 2 : 4));
    } else {
      throw new LuaError("Bad data format in input.");
    }
  }

  #string(length: number): void {
    const start = this.#take(length);
    this.#lua.pushPart(this.#bytes, start, length);
  }

  #enter(): void {
    if (!mayNest(this.#lua, ++this.#depth)) {
      throw new LuaLimitError("too many nested values in input");
    }
    this.#lua.pushTable(0, 0);
  }

  #array(count: number): void {
    this.#enter();
    for (let element = 1; element <= count; element++) {
      this.value();
      this.#lua.setElement(-2, element);
    }
    this.#depth--;
  }

  #map(count: number): void {
    this.#enter();
    for (let pair = 0; pair < count; pair++) {
      this.value();
      this.value();
      if (!isKey(this.#lua)) {
        throw new LuaError("Bad data format in input.");
      }
      this.#lua.set(-3);
    }
    this.#depth--;
  }
}

/** Whether the value below the top may be a key. */
function isKey(lua: LuaState): boolean {
  const type = lua.typeAt(-2);
  return type !== luaTypes.nil && (type !== luaTypes.number || !Number.isNaN(lua.numberAt(-2)));
}

/** Pushes all values in the string that is the first argument. */
export function unpack(lua: LuaState): number {
  return unpackFrom(lua, 0, Number.POSITIVE_INFINITY).count;
}

/** unpack_one(text, offset) and unpack_limit(text, count, offset): the next offset comes first. */
export function unpackSome(lua: LuaState, limit: number, offset: number): number {
  const { count, next } = unpackFrom(lua, offset, limit);
  lua.pushNumber(next);
  lua.insert(-count - 1);
  return count + 1;
}

function unpackFrom(
  lua: LuaState,
  offset: number,
  limit: number,
): { readonly count: number; readonly next: number } {
  const type = lua.typeAt(1);
  if (type !== luaTypes.string && type !== luaTypes.number) {
    throw new LuaError("bad argument #1 to 'unpack' (string expected)");
  }
  const bytes = lua.viewAt(1);
  if (offset < 0 || limit < 0) {
    throw new LuaError(
      `Invalid request to unpack with offset of ${offset} and limit of ${bytes.length}.`,
    );
  }
  if (offset > bytes.length) {
    throw new LuaError(`Start offset ${offset} greater than input length ${bytes.length}.`);
  }
  const unpacker = new Unpacker(lua, bytes, offset);
  let count = 0;
  while (unpacker.at < bytes.length && count < limit) {
    if (!lua.checkStack(4)) {
      throw new LuaError("too many values in input");
    }
    unpacker.value();
    count++;
  }
  return { count, next: unpacker.at === bytes.length ? -1 : unpacker.at };
}
