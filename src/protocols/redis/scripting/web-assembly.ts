// The part of WebAssembly's interface that is used here. TypeScript knows it from browsers only.

export interface WasmMemory {
  readonly buffer: ArrayBuffer;
}

export interface WasmTable {
  readonly length: number;
  grow(count: number): number;
  get(index: number): (...args: number[]) => number;
  set(index: number, callee: unknown): void;
}

export type Imports = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

export interface WasmApi {
  readonly Module: (new (
    bytes: Uint8Array,
  ) => object) & {
    imports(module: object): readonly { readonly module: string; readonly name: string }[];
  };
  readonly Instance: new (module: object, imports: Imports) => { readonly exports: unknown };
  /** What a trap throws. */
  readonly RuntimeError: new () => Error;
}

const { WebAssembly: api } = globalThis as unknown as { readonly WebAssembly: WasmApi };

export const wasm: WasmApi = api;

const i32 = 0x7f;

/**
 * A function of numbers that WebAssembly code can call through its table: tables take no plain
 * functions. Made by a module that imports `callee` and exports it again.
 */
export function asWasmFunction(
  parameterCount: number,
  hasResult: boolean,
  callee: (...args: number[]) => number | void,
): unknown {
  const parameters = Array.from({ length: parameterCount }, () => i32);
  const type = [0x60, parameterCount, ...parameters, ...(hasResult ? [1, i32] : [0])];
  const bytes = Uint8Array.of(
    ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    ...[1, type.length + 1, 1, ...type],
    // Imports "e" "f" as function 0, and exports it as "f".
    ...[2, 7, 1, 1, 0x65, 1, 0x66, 0, 0],
    ...[7, 5, 1, 1, 0x66, 0, 0],
  );
  const { exports } = new wasm.Instance(new wasm.Module(bytes), { e: { f: callee } });
  return (exports as { readonly f: unknown }).f;
}
