// Loads Lua 5.1 as WebAssembly, and gives it the few functions that it needs of its surroundings.
//
// The package's own JavaScript is not used: it loads asynchronously, and is not safe for bytes.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { AssertionError, StorageError } from "../../../base/index.ts";
import { LoopCounter, withLoopCounter } from "./loop-counter.ts";
import { heapBytesOf } from "./lua-heap.ts";
import { luaPatches, weightedLuaPatches, withMemory } from "./lua-patches.ts";
import { asWasmFunction, wasm, type WasmMemory, type WasmTable } from "./web-assembly.ts";

const file = "wasmoon-lua5.1/dist/liblua5.1.wasm";
/** All members must execute the same code. */
const fileSha256 = "cba969b97e8a319eba8996b5df488aed5cdd22a56f2de53b42598e474014e610";

/** Data, stack and allocations of C code. */
const belowHeapBytesMax = 5 * 1024 * 1024;

/** What C code throws to return to a protected call. */
const longJump = Number.POSITIVE_INFINITY;

type LuaFunction =
  | `luaopen_${"base" | "debug" | "math" | "string" | "table"}`
  | `lua_${"call" | "checkstack" | "concat" | "createtable" | "error" | "gettable"}`
  | `lua_${"insert" | "isnumber" | "newstate"}`
  | `lua_${"getmetatable" | "setmetatable"}`
  | `lua_${"next" | "pcall" | "pushcclosure"}`
  | `lua_${"pushlstring" | "pushvalue" | "rawget" | "rawgeti"}`
  | `lua_${"objlen" | "rawset" | "rawseti" | "replace" | "sethook" | "settop"}`
  | `lua_${"tocfunction" | "tolstring" | "tonumber" | "topointer" | "type"}`
  | `luaL_${"loadbuffer" | "where"}`
  | `emscripten_stack_${"get_base" | "get_end" | "init"}`
  | "__wasm_call_ctors"
  | "setThrew"
  | "stackRestore"
  | "stackSave";

/** Lua's C functions. The first argument of most is the state. */
export type LuaFunctions = Readonly<Record<LuaFunction, (...args: number[]) => number>>;

export interface LuaCode extends LuaFunctions {
  readonly memory: WasmMemory;
  readonly __indirect_function_table: WasmTable;
}

let fileBytes: Uint8Array | undefined;
/** By whether they are weighted. */
const modules = new Map<boolean, object>();

/** Reads it once. Throws StorageError: other members may well have the file. */
export function readLuaFile(): Uint8Array {
  try {
    return (fileBytes ??= readFileSync(createRequire(import.meta.url).resolve(file)));
  } catch (error) {
    throw new StorageError(`${file} cannot be read`, { cause: error });
  }
}

/** Compiles it when it is first needed: tens of milliseconds. */
function compile(isWeighted: boolean): object {
  let compiled = modules.get(isWeighted);
  if (compiled === undefined) {
    const bytes = readLuaFile();
    const sha256 = createHash("sha256").update(bytes).digest("hex");
    if (sha256 !== fileSha256) {
      throw new StorageError(`${file} is not the file that all members use`);
    }
    const whole = withMemory(bytes, belowHeapBytesMax + heapBytesOf(isWeighted));
    const patches = isWeighted ? weightedLuaPatches : luaPatches;
    compiled = new wasm.Module(withLoopCounter(whole, isWeighted, patches));
    modules.set(isWeighted, compiled);
  }
  return compiled;
}

/**
 * `onError` is called before Lua raises an error, and may throw itself. `copy` moves long runs of
 * bytes within its memory.
 */
export function instantiateLua(
  isWeighted: boolean,
  onError: () => void,
  copy: (to: number, from: number, length: number) => void,
): LuaCode {
  const module = compile(isWeighted);
  /** By their places in the table, from which they never go. */
  const called: ((...args: number[]) => number)[] = [];
  const imports: Record<string, Record<string, unknown>> = {};
  for (const { module: from, name } of wasm.Module.imports(module)) {
    imports[from] ??= {};
    // Files, clocks and the like; no function that scripts can reach uses them.
    imports[from][name] = () => {
      throw new AssertionError(`Lua calls ${name}`);
    };
  }
  const code = new wasm.Instance(module, {
    ...imports,
    env: {
      ...imports["env"],
      emscripten_memcpy_js: copy,
      _emscripten_throw_longjmp: () => {
        onError();
        // oxlint-disable-next-line typescript/only-throw-error -- costs no stack trace
        throw longJump;
      },
      invoke_vii: (callee: number, first: number, second: number) => {
        const stack = code.stackSave();
        try {
          (called[callee] ??= code.__indirect_function_table.get(callee))(first, second);
        } catch (error) {
          if (error !== longJump) {
            throw error;
          }
          code.stackRestore(stack);
          code.setThrew(1, 0);
        }
      },
    },
    wasi_snapshot_preview1: {
      ...imports["wasi_snapshot_preview1"],
      environ_sizes_get: () => 0,
      environ_get: () => 0,
    },
  }).exports as LuaCode;
  code.emscripten_stack_init();
  new LoopCounter({ words: new Int32Array(code.memory.buffer) }).lift();
  code.__wasm_call_ctors();
  return code;
}

/** Makes a function callable for C code, by the number that is returned. */
export function placeFunction(
  { __indirect_function_table: table }: LuaCode,
  parameters: number,
  callee: (...args: [number, number, number, number]) => number | void,
  hasResult = true,
): number {
  const at = table.grow(1);
  table.set(at, asWasmFunction(parameters, hasResult, callee));
  return at;
}
