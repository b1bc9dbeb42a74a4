// A state of Lua 5.1: values go in and out over its stack, as in the C interface.
//
// All that the state consists of can be copied and put back, at the cost of copying some hundred
// kilobytes. So a script begins with the same state whatever ran before it, and an exception may
// leave it at any point: `restore` makes good what stays behind.
//
// Scripts call hundreds of thousands of functions a second, with a few arguments each. Their values
// are read and written where Lua keeps them: a call into WebAssembly for each takes far longer.

import { emptyBytes, fromUtf8, utf8 } from "../../../base/index.ts";
import { StringCache } from "./string-cache.ts";
import { LoopCounter } from "./loop-counter.ts";
import { instantiateLua, type LuaCode, placeFunction } from "./lua-code.ts";
import { LuaError, LuaLimitError } from "./lua-error.ts";
import { heapBytesOf, type HeapCopy, LuaHeap } from "./lua-heap.ts";
import * as layout from "./lua-layout.ts";
import { copyValue, elementAt, hasFields, isMarked, slotsOf } from "./lua-tables.ts";
import type { StateOptions } from "./state-options.ts";

const { dataStart, luaTypes, otherHeapBytes } = layout;

/** Bytes that are copied or cleared in the time of one instruction. */
const bytesPerStep = 64;
/** What it costs beside to allocate a block, to call a host function, and to raise an error. */
const stepsPerBlock = 10;
const stepsPerHostCall = 20;
const stepsPerError = 500;
/** Longer strings have a block of their own on their way in. */
const scratchBytes = 4096;
/** Up to here a loop copies bytes faster than a function. */
const shortBytes = 32;

/** A function for scripts: its arguments are on the stack; it returns how many results are. */
export type HostFunction = (lua: LuaState) => number;

export interface StateCopy {
  readonly heap: HeapCopy;
  readonly data: Uint8Array;
  readonly otherHeap: Uint8Array;
}

export class LuaState {
  readonly loops: LoopCounter;
  readonly #code: LuaCode;
  readonly #heap: LuaHeap;
  readonly #dataEnd: number;
  readonly #stackStart: number;
  readonly #main: number;
  readonly #scratch: number;
  readonly #dispatchAt: number;
  readonly #functions: HostFunction[] = [];
  readonly #onWork: (steps: number) => void;
  readonly #onLimit: StateOptions["onLimit"];
  readonly #strings = new StringCache();
  /** The thread that runs: coroutines have their own. */
  #thread: number;

  constructor(options: StateOptions) {
    const { isWeighted, onSteps, stepsPerCall, onFull, onWork } = options;
    const code = instantiateLua(
      isWeighted,
      () => onWork(stepsPerError),
      (to, from, length) => {
        heap.bytes.copyWithin(to, from, from + length);
        this.loops.add(length >>> 4);
      },
    );
    this.#onWork = onWork;
    this.#onLimit = options.onLimit;
    this.#code = code;
    // In memory: data, the stack, which grows down, what C code allocates, and Lua's heap.
    this.#dataEnd = code.emscripten_stack_get_end();
    this.#stackStart = code.emscripten_stack_get_base();
    const heapStart = (this.#stackStart + otherHeapBytes + 15) & ~15;
    const heap = new LuaHeap(code.memory, heapStart, heapBytesOf(isWeighted), onFull);
    this.#heap = heap;
    this.loops = new LoopCounter(heap, isWeighted);
    const allocate = placeFunction(code, 4, (_, block, oldBytes, newBytes) => {
      if (newBytes > 0) {
        onWork(stepsPerBlock + newBytes / bytesPerStep);
      } else if (newBytes < 0) {
        // 2 GiB or more, which arrive as a signed number.
        onFull();
      }
      return heap.resize(block, oldBytes, newBytes);
    });
    this.#main = code.lua_newstate(allocate, 0);
    this.#thread = this.#main;
    this.#scratch = heap.resize(0, 0, scratchBytes);
    this.#dispatchAt = placeFunction(code, 1, (thread) => this.#dispatch(thread as number));
    code.lua_sethook(
      this.#main,
      placeFunction(code, 2, onSteps, false),
      layout.countMask,
      stepsPerCall,
    );
    for (const open of ["base", "string", "table", "math", "debug"] as const) {
      code[`luaopen_${open}`](this.#main);
    }
    this.setTop(0);
  }

  #dispatch(thread: number): number {
    const before = this.#thread;
    this.#thread = thread;
    try {
      this.#onWork(stepsPerHostCall);
      // The function stands in front of its arguments.
      const { words, doubles } = this.#heap;
      const callee = words[
        ((words[(thread + layout.baseAt) >> 2] as number) - layout.valueBytes) >> 2
      ] as number;
      const number = doubles[(callee + layout.upvalueOffset) >> 3] as number;
      return (this.#functions[number] as HostFunction)(this);
    } catch (error) {
      if (error instanceof LuaLimitError) {
        this.#onLimit(error);
      } else if (!(error instanceof LuaError)) {
        throw error;
      }
      this.#code.luaL_where(thread, 1);
      this.pushText(error.message);
      this.#code.lua_concat(thread, 2);
      return this.#code.lua_error(thread);
    } finally {
      this.#thread = before;
    }
  }

  get nestedCalls(): number {
    return layout.nestedCallsOf(this.#heap, this.#thread);
  }

  get isResultUsed(): boolean {
    return layout.isResultUsed(this.#heap, this.#thread);
  }

  get usedBytes(): number {
    return this.#heap.usedBytes;
  }

  copy(): StateCopy {
    const { bytes, words } = this.#heap;
    // Behind what is in use stands how much is free, which is never 0.
    const firstWord = this.#stackStart >> 2;
    let endWord = firstWord + (otherHeapBytes >> 2);
    while (endWord > firstWord && words[endWord - 1] === 0) {
      endWord--;
    }
    return {
      heap: this.#heap.copy(),
      data: bytes.slice(dataStart, this.#dataEnd),
      otherHeap: bytes.slice(this.#stackStart, endWord << 2),
    };
  }

  /** `copy` may be of another state with the same functions. */
  restore({ heap, data, otherHeap }: StateCopy): void {
    this.#heap.restore(heap);
    this.#heap.bytes.set(data, dataStart);
    this.#heap.bytes.set(otherHeap, this.#stackStart);
    this.#code.stackRestore(this.#stackStart);
    this.#thread = this.#main;
  }

  /** Pushes the compiled text as a function, or why it does not compile, and false. */
  load(text: Uint8Array, name: string): boolean {
    const size = text.length + name.length + 1;
    const block = this.#heap.resize(0, 0, size);
    const { bytes } = this.#heap;
    bytes.set(text, block);
    bytes.set(utf8(name), block + text.length);
    bytes[block + size - 1] = 0;
    const nameAt = block + text.length;
    const isLoaded = this.#code.luaL_loadbuffer(this.#thread, block, text.length, nameAt) === 0;
    this.#heap.resize(block, size, 0);
    return isLoaded;
  }

  /**
   * Calls the function below its `argumentCount` arguments, and leaves the results. False when it
   * fails: then the error is left, or what the function at `handler` made of it.
   */
  call(argumentCount: number, handler: number, resultCount = 1): boolean {
    return this.#code.lua_pcall(this.#thread, argumentCount, resultCount, handler) === 0;
  }

  /** Calls the function below its arguments, and leaves one result. Errors go to who called us. */
  callThrough(argumentCount: number): void {
    this.#code.lua_call(this.#thread, argumentCount, 1);
  }

  /** Raises the value on top as an error. */
  raise(): number {
    return this.#code.lua_error(this.#thread);
  }

  // Reading. An index counts from 1 at the bottom, or from -1 at the top.

  get top(): number {
    const { words } = this.#heap;
    const top = words[(this.#thread + layout.topAt) >> 2] as number;
    const base = words[(this.#thread + layout.baseAt) >> 2] as number;
    return (top - base) / layout.valueBytes;
  }

  /** The address of a value. */
  #at(index: number): number {
    const { words } = this.#heap;
    return index > 0
      ? (words[(this.#thread + layout.baseAt) >> 2] as number) + (index - 1) * layout.valueBytes
      : (words[(this.#thread + layout.topAt) >> 2] as number) + index * layout.valueBytes;
  }

  /** Of `luaTypes`; -1 above the top. */
  typeAt(index: number): number {
    const { words } = this.#heap;
    const at = this.#at(index);
    const isValue = at < (words[(this.#thread + layout.topAt) >> 2] as number);
    return isValue ? (words[(at + layout.typeOffset) >> 2] as number) : -1;
  }

  /** Also for a string that reads as one. */
  isNumberAt(index: number): boolean {
    return this.#code.lua_isnumber(this.#thread, index) !== 0;
  }

  numberAt(index: number): number {
    return this.typeAt(index) === luaTypes.number
      ? (this.#heap.doubles[this.#at(index) >> 3] as number)
      : this.#code.lua_tonumber(this.#thread, index);
  }

  booleanAt(index: number): boolean {
    const type = this.typeAt(index);
    return type === luaTypes.boolean
      ? this.#heap.words[this.#at(index) >> 2] !== 0
      : type > luaTypes.nil;
  }

  /** Of a string; a number becomes one. They must not be changed: others may get the same ones. */
  bytesAt(index: number): Uint8Array {
    if (this.typeAt(index) !== luaTypes.string) {
      this.#code.lua_tolstring(this.#thread, index, 0);
      if (this.typeAt(index) !== luaTypes.string) {
        return emptyBytes;
      }
    }
    const text = this.#pointerAt(index);
    this.#onWork(layout.lengthOf(this.#heap, text) / bytesPerStep);
    return this.#strings.at(this.#heap, text);
  }

  /** The same without a copy, while the value stays on the stack. See `countRead`. */
  viewAt(index: number): Uint8Array {
    if (this.typeAt(index) !== luaTypes.string) {
      return this.bytesAt(index);
    }
    return this.#strings.viewAt(this.#heap, this.#pointerAt(index));
  }

  /** For so many bytes of such a view, which are looked at one by one. */
  countRead(sizeBytes: number, stepsPerByte = 1 / 8): void {
    this.#onWork(sizeBytes * stepsPerByte);
  }

  /**
   * The values from `index` to the top; numbers as `ofNumber` writes them. Undefined when one is
   * neither a string nor a number.
   */
  wordsFrom(index: number, ofNumber: (value: number) => Uint8Array): Uint8Array[] | undefined {
    const list = this.#strings.wordsAt(this.#heap, this.#at(index), this.#at(0), ofNumber);
    this.#onWork(this.#strings.wordBytes / bytesPerStep);
    return list;
  }

  textAt(index: number): string {
    const bytes = this.bytesAt(index);
    this.loops.add(bytes.length);
    return fromUtf8(bytes);
  }

  /** Of a string: a character for each byte, in lower case. */
  nameAt(index: number): string {
    const text = this.#pointerAt(index);
    const length = layout.lengthOf(this.#heap, text);
    this.#onWork(length / bytesPerStep);
    this.loops.add(length);
    return this.#strings.nameAt(this.#heap, text);
  }

  /** Bytes of a string, or elements of a table as `#` tells them; 0 for anything else. */
  lengthAt(index: number): number {
    const type = this.typeAt(index);
    if (type === luaTypes.string) {
      return layout.lengthOf(this.#heap, this.#pointerAt(index));
    }
    return type === luaTypes.table ? this.#code.lua_objlen(this.#thread, index) : 0;
  }

  /** The slots of a table's array and hash parts; 0 for anything else. */
  slotsAt(index: number): number {
    return this.typeAt(index) === luaTypes.table ? slotsOf(this.#heap, this.#pointerAt(index)) : 0;
  }

  /** Whether the table at `index` has a hash part. */
  hasFieldsAt(index: number): boolean {
    return hasFields(this.#heap, this.#pointerAt(index));
  }

  /** A function of Lua's libraries, to be called in the place of the one that calls it. */
  libraryFunctionAt(index: number): HostFunction {
    const callee = this.#code.lua_tocfunction(this.#thread, index);
    const body = this.#code.__indirect_function_table.get(callee);
    return () => body(this.#thread);
  }

  // Pushing and popping.

  /** Grows the stack for `count` values, or returns false. */
  checkStack(count: number): boolean {
    return this.#code.lua_checkstack(this.#thread, count) !== 0;
  }

  setTop(index: number): void {
    this.#code.lua_settop(this.#thread, index);
  }

  pop(count = 1): void {
    this.#moveTop(-count);
  }

  #moveTop(count: number): void {
    const { words } = this.#heap;
    const at = (this.#thread + layout.topAt) >> 2;
    words[at] = (words[at] as number) + count * layout.valueBytes;
  }

  /** `word` is for what is no number. The stack always has some free slots. */
  #push(type: number, word: number): void {
    const { words } = this.#heap;
    const at = this.#at(0);
    words[at >> 2] = word;
    words[(at + layout.typeOffset) >> 2] = type;
    this.#moveTop(1);
  }

  insert(index: number): void {
    this.#code.lua_insert(this.#thread, index);
  }

  /** Puts the value on top in place of the one at `index`. */
  replace(index: number): void {
    this.#code.lua_replace(this.#thread, index);
  }

  pushCopy(index: number): void {
    this.#code.lua_pushvalue(this.#thread, index);
  }

  pushNil(): void {
    this.#push(luaTypes.nil, 0);
  }

  /** A value that is like nil, but may stand in a table. */
  pushNull(): void {
    this.#push(luaTypes.pointer, 0);
  }

  pushBoolean(value: boolean): void {
    this.#push(luaTypes.boolean, value ? 1 : 0);
  }

  pushNumber(value: number): void {
    this.#push(luaTypes.number, 0);
    this.#heap.doubles[this.#at(-1) >> 3] = value;
  }

  pushText(text: string): void {
    this.pushBytes(utf8(text));
  }

  pushBytes(value: Uint8Array): void {
    this.pushPart(value, 0, value.length);
  }

  /** Pushes the `length` bytes from `start` on. */
  pushPart(value: Uint8Array, start: number, length: number): void {
    this.#onWork(length / bytesPerStep);
    const block = length <= scratchBytes ? this.#scratch : this.#heap.resize(0, 0, length);
    const { bytes } = this.#heap;
    if (length > shortBytes) {
      bytes.set(length === value.length ? value : value.subarray(start, start + length), block);
    } else {
      for (let at = 0; at < length; at++) {
        bytes[block + at] = value[start + at] as number;
      }
    }
    this.#code.lua_pushlstring(this.#thread, block, length);
    if (block !== this.#scratch) {
      this.#heap.resize(block, length, 0);
    }
  }

  pushFunction(callee: HostFunction): void {
    this.pushNumber(this.#functions.push(callee) - 1);
    this.#code.lua_pushcclosure(this.#thread, this.#dispatchAt, 1);
  }

  // Tables, without metamethods.

  pushTable(elements: number, fields: number): void {
    this.#code.lua_createtable(this.#thread, elements, fields);
  }

  /** Pops a key and pushes its value in the table at `index`. */
  get(index: number): void {
    this.#code.lua_rawget(this.#thread, index);
  }

  /** The same as a script would get it, with metamethods. */
  getField(index: number): void {
    this.#code.lua_gettable(this.#thread, index);
  }

  /** Sets the key below the top to the value on top, and pops both. */
  set(index: number): void {
    this.#code.lua_rawset(this.#thread, index);
  }

  /** Pushes that of the table at `index`, if it has one. */
  getMetatable(index: number): boolean {
    return this.#code.lua_getmetatable(this.#thread, index) !== 0;
  }

  /** Pops it. */
  setMetatable(index: number): void {
    this.#code.lua_setmetatable(this.#thread, index);
  }

  getElement(index: number, element: number): void {
    this.#onWork(1);
    const from = elementAt(this.#heap, this.#pointerAt(index), element);
    if (from === 0) {
      this.#code.lua_rawgeti(this.#thread, index, element);
    } else {
      copyValue(this.#heap, from, this.#at(0));
      this.#moveTop(1);
    }
  }

  /** Pops the value on top. */
  setElement(index: number, element: number): void {
    const table = this.#pointerAt(index);
    const to = isMarked(this.#heap, table) ? 0 : elementAt(this.#heap, table, element);
    if (to === 0) {
      this.#code.lua_rawseti(this.#thread, index, element);
    } else {
      copyValue(this.#heap, this.#at(-1), to);
      this.#moveTop(-1);
    }
  }

  #pointerAt(index: number): number {
    return this.#heap.words[this.#at(index) >> 2] as number;
  }

  /** Replaces the key on top by the next one and its value; false, and no key, after the last. */
  next(index: number): boolean {
    this.#onWork(this.typeAt(-1) === luaTypes.nil ? this.slotsAt(index) / 8 : 1);
    return this.#code.lua_next(this.#thread, index) !== 0;
  }
}
