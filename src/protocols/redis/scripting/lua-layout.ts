// Lua's constants, and the offsets of its C structures. The WebAssembly module is always the same
// (lua-code.ts).

/** As lua_type tells them. */
export const luaTypes = {
  nil: 0,
  boolean: 1,
  pointer: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
} as const;

export const globalsIndex = -10_002;
export const countMask = 8;

/** Constants and variables of C code begin here. */
export const dataStart = 1024;
/** For what C code allocates beside Lua's heap: a little for each protected call. */
export const otherHeapBytes: number = 256 * 1024;

/** In a thread: the end of its stack, and where the values of the running function begin. */
export const topAt = 8;
export const baseAt = 12;
/** Also there: the `CallInfo` of that function, and in 16 bits `nCcalls`. */
const callInfoAt = 20;
const nestedCallsAt = 52;
/** In a `CallInfo`: how many results the caller takes. */
const resultCountAt = 16;
/** A value: a number or an address, then its type. */
export const valueBytes = 16;
export const typeOffset = 8;
/** In a string: its hash, its length, and its bytes. */
export const hashOffset = 8;
const lengthOffset = 12;
export const textOffset = 16;
/** In a C function: its first upvalue. */
export const upvalueOffset = 24;
/**
 * In a table: the collector's marks, the size of its hash part as a power of 2, the array part, the
 * hash part, and the size of the array part.
 */
export const marksAt = 5;
export const nodeSizeAt = 7;
export const arrayAt = 12;
export const nodesAt = 16;
export const arraySizeAt = 28;

interface Memory {
  readonly words: Int32Array;
}

/** Calls that C functions such as pcall have made in a thread, and that have not returned. */
export function nestedCallsOf({ words }: Memory, thread: number): number {
  return (words[(thread + nestedCallsAt) >> 2] as number) & 0xffff;
}

/** False if the function that runs in a thread was called as a statement. */
export function isResultUsed({ words }: Memory, thread: number): boolean {
  const callInfo = words[(thread + callInfoAt) >> 2] as number;
  return words[(callInfo + resultCountAt) >> 2] !== 0;
}

/** Of the string at an address. */
export function lengthOf({ words }: Memory, text: number): number {
  return words[(text + lengthOffset) >> 2] as number;
}
