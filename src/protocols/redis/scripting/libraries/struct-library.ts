// struct: numbers and strings in fixed layouts, as C has them on 64-bit machines.

import { latin1 } from "../../commands/arguments/arguments.ts";
import { ByteOutput } from "./byte-output.ts";
import { isLeftOut } from "../lua-arguments.ts";
import { LuaError } from "../lua-error.ts";
import { luaTypes } from "../lua-layout.ts";
import type { HostFunction, LuaState } from "../lua-state.ts";

const integerBytesMax = 32;
const alignmentMax = 8;
/** Of Lua's loops, for a letter of a format and its value. */
const iterationsPerLetter = 200;
const sizes = new Map(
  Object.entries({ b: 1, B: 1, h: 2, H: 2, l: 8, L: 8, T: 8, f: 4, d: 8, x: 1, s: 0 }),
);
const integers = new Set("bBhHlLTiI");

interface Item {
  /** Its letter in the format. */
  readonly kind: string;
  /** 0 for what has the size of its value. */
  readonly size: number;
  readonly isLittleEndian: boolean;
  readonly alignment: number;
}

/** What a format names; the marks for byte order and alignment are applied to what follows. */
function itemsOf(format: string): readonly Item[] {
  const items: Item[] = [];
  let isLittleEndian = true;
  let alignment = 1;
  for (const [part] of format.matchAll(/[iIc!]\d*|[^]/g)) {
    const kind = part[0] as string;
    const given = part.length > 1 ? Number(part.slice(1)) : undefined;
    if (kind === ">" || kind === "<") {
      isLittleEndian = kind === "<";
    } else if (kind === "!") {
      alignment = given ?? alignmentMax;
      if (alignment < 1 || Math.log2(alignment) % 1 !== 0) {
        throw new LuaError(`alignment ${alignment} is not a power of 2`);
      }
    } else if (kind !== " ") {
      items.push({ kind, size: sizeOf(kind, given), isLittleEndian, alignment });
    }
  }
  return items;
}

function sizeOf(kind: string, given: number | undefined): number {
  if (kind === "c") {
    return given ?? 1;
  }
  if (kind === "i" || kind === "I") {
    const size = given ?? 4;
    if (size > integerBytesMax) {
      throw new LuaError(`integral size ${size} is larger than limit of ${integerBytesMax}`);
    }
    return size;
  }
  const size = sizes.get(kind);
  if (size === undefined) {
    throw new LuaError(`bad argument #1 (invalid format option '${kind}')`);
  }
  return size;
}

/** Bytes that are left out so that an item begins at a multiple of its size. */
function paddingOf({ kind, size, alignment }: Item, at: number): number {
  const multiple = Math.min(size, alignment);
  return size === 0 || kind === "c" ? 0 : (multiple - (at & (multiple - 1))) & (multiple - 1);
}

function numberOf(lua: LuaState, index: number): number {
  if (!lua.isNumberAt(index)) {
    throw new LuaError(`bad argument #${index} (number expected)`);
  }
  return lua.numberAt(index);
}

/** A position or a length. */
function countOf(lua: LuaState, index: number): number {
  return Math.trunc(numberOf(lua, index));
}

function checkString(lua: LuaState, index: number): void {
  const type = lua.typeAt(index);
  if (type !== luaTypes.string && type !== luaTypes.number) {
    throw new LuaError(`bad argument #${index} (string expected)`);
  }
}

function bytesOf(lua: LuaState, index: number): Uint8Array {
  checkString(lua, index);
  return lua.bytesAt(index);
}

function formatOf(lua: LuaState): string {
  const format = bytesOf(lua, 1);
  lua.loops.addWeight(format.length * iterationsPerLetter);
  return latin1(format);
}

function pack(lua: LuaState): number {
  const output = new ByteOutput();
  let argument = 2;
  for (const item of itemsOf(formatOf(lua))) {
    const { kind, size, isLittleEndian } = item;
    output.bytes(new Uint8Array(paddingOf(item, output.length)));
    if (integers.has(kind)) {
      const value = Math.trunc(numberOf(lua, argument++));
      output.integer(Number.isFinite(value) ? value : 0, size, isLittleEndian);
    } else if (kind === "f" || kind === "d") {
      output.float(numberOf(lua, argument++), kind === "f" ? 4 : 8, isLittleEndian);
    } else if (kind === "x") {
      output.byte(0);
    } else {
      const value = bytesOf(lua, argument++);
      if (value.length < size) {
        throw new LuaError(`bad argument #${argument} to 'pack' (string too short)`);
      }
      output.bytes(size === 0 ? value : value.subarray(0, size));
      if (kind === "s") {
        output.byte(0);
      }
    }
  }
  lua.pushBytes(output.written);
  return 1;
}

function integerOf(bytes: Uint8Array, isLittleEndian: boolean, isSigned: boolean): number {
  let value = 0n;
  for (const byte of isLittleEndian ? bytes.toReversed() : bytes) {
    value = (value << 8n) | BigInt(byte);
  }
  const bits = Math.min(64, bytes.length * 8);
  return Number(isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value));
}

function unpack(lua: LuaState): number {
  const items = itemsOf(formatOf(lua));
  checkString(lua, 2);
  const bytes = lua.viewAt(2);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = (isLeftOut(lua, 3) ? 1 : countOf(lua, 3)) - 1;
  if (!(at >= 0)) {
    throw new LuaError("bad argument #3 to 'unpack' (offset must be 1 or greater)");
  }
  let count = 0;
  const take = (size: number): number => {
    const start = at;
    at += size;
    if (at > bytes.length || !(size >= 0)) {
      throw new LuaError("bad argument #2 to 'unpack' (data string too short)");
    }
    return start;
  };
  for (const item of items) {
    const { kind, isLittleEndian } = item;
    let { size } = item;
    take(paddingOf(item, at));
    if (!lua.checkStack(4)) {
      throw new LuaError("too many results");
    }
    if (kind === "c" && size === 0) {
      if (count === 0 || !lua.isNumberAt(-1)) {
        throw new LuaError("format 'c0' needs a previous size");
      }
      size = countOf(lua, -1);
      lua.pop();
      count--;
    } else if (kind === "s") {
      size = bytes.indexOf(0, at) - at;
      lua.countRead(size < 0 ? bytes.length - at : size);
      if (size < 0) {
        throw new LuaError("unfinished string in data");
      }
    }
    const start = take(size);
    if (kind === "x") {
      continue;
    }
    count++;
    if (integers.has(kind)) {
      const isSigned = kind === kind.toLowerCase();
      lua.pushNumber(integerOf(bytes.subarray(start, at), isLittleEndian, isSigned));
    } else if (kind === "f" || kind === "d") {
      lua.pushNumber(
        kind === "f"
          ? view.getFloat32(start, isLittleEndian)
          : view.getFloat64(start, isLittleEndian),
      );
    } else {
      lua.pushBytes(bytes.subarray(start, at));
      take(kind === "s" ? 1 : 0);
    }
  }
  lua.pushNumber(at + 1);
  return count + 1;
}

function size(lua: LuaState): number {
  let total = 0;
  for (const item of itemsOf(formatOf(lua))) {
    if (item.size === 0) {
      throw new LuaError("bad argument #1 to 'size' (variable-length format)");
    }
    total += paddingOf(item, total) + item.size;
  }
  lua.pushNumber(total);
  return 1;
}

export const structLibrary: Readonly<Record<string, HostFunction>> = { pack, unpack, size };
