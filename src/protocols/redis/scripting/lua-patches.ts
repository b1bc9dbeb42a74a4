// Corrections to the code of Lua 5.1.5 (docs/decisions/lua.md). Positions are those in the file,
// which is always the same (lua-code.ts); `wasm-objdump -d` shows them.

import { adding, type Insertions, opcodes } from "./loop-counter.ts";

const { add, constant, doubleUnequal, drop, loadByte, localGet, or } = opcodes;

/** In a function's prototype. */
const parameterCountAt = 73;

/** The pages of memory that the module begins with: LEB128 in two bytes. */
const memoryPagesAt = 0x5d8;
const pageBytes = 65_536;

/**
 * A copy of the module whose memory has `sizeBytes` from the start; only what is used takes any.
 * Growing would invalidate all views of it.
 */
export function withMemory(module: Uint8Array, sizeBytes: number): Uint8Array {
  const pages = Math.ceil(sizeBytes / pageBytes);
  const copy = new Uint8Array(module);
  copy.set([0x80 | (pages & 0x7f), pages >> 7], memoryPagesAt);
  return copy;
}

/** In printf's fmt_fp, where it looks at the sign of the number (local 1). */
const signCheckAt = 0x28ac5;
const nanHasSign = [localGet, 1, localGet, 1, doubleUnequal, or];
/** What writing a number takes beyond its loops, as so many iterations. */
const iterationsPerNumber = 200;

export const luaPatches: Insertions = new Map([
  // CVE-2025-46817, in luaB_unpack. It checks that last - first (local 2) is not negative, but the
  // count, which is one more, may overflow. Now the sign of both is checked.
  [0x6bd9, Uint8Array.of(localGet, 2, constant, 1, add, or)],
  // CVE-2014-5461, in luaD_precall. A function with `...` has its parameters on the stack twice.
  // Their number, from its prototype (local 11), is added to the room that it asks for.
  [0xadcc, Uint8Array.of(localGet, 11, loadByte, 0, parameterCountAt, add)],
  // In f_parser, "the first byte is that of bytecode" becomes false.
  [0xbcfa, Uint8Array.of(drop, constant, 0)],
  // "The number has a sign" becomes true for every NaN.
  [signCheckAt, Uint8Array.from(nanHasSign)],
]);

/** Release 0.2 does not count the writing of numbers. */
export const weightedLuaPatches: Insertions = new Map([
  ...luaPatches,
  [signCheckAt, Uint8Array.of(...nanHasSign, ...adding(iterationsPerNumber))],
]);
