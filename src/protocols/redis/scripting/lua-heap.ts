// Lua's allocator: size classes, with a free list for each.
//
// Lua passes the size of what it frees, so blocks have no headers. Everything depends on the order
// of the calls alone. Hence a script finds the same addresses on every member, and tables that have
// tables as keys iterate in the same order.

import { assert } from "../../../base/index.ts";
import type { WasmMemory } from "./web-assembly.ts";

const granuleBytes = 16;
/** Up to here there is a size for each multiple of the granule; above it four for each doubling. */
const fineBytesMax = 1024;
const fineCount = fineBytesMax / granuleBytes;
const sizeCount = fineCount + 1 + 4 * 21;

/** @limit scripts: Memory of a script. It is rolled back. */
const heapBytesMax = 256 * 1024 * 1024;
const release02HeapBytesMax = 64 * 1024 * 1024;
/** @limit scripts: Length of a string that a library function makes. It is rolled back. */
export const textBytesMax: number = 64 * 1024 * 1024;

/** `isWeighted` is as in `StateOptions`. */
export function heapBytesOf(isWeighted: boolean): number {
  return isWeighted ? heapBytesMax : release02HeapBytesMax;
}

/** Larger free blocks are left out of copies. */
const copiedFreeBytesMax = 1024;

interface Piece {
  readonly address: number;
  readonly bytes: Uint8Array;
}

/** The heap at one moment. */
export interface HeapCopy {
  /** Where the heap ends. */
  readonly end: number;
  /** What is in use, with small free blocks between. */
  readonly pieces: readonly Piece[];
  readonly free: Int32Array;
}

export function sizeOfCopy({ pieces }: HeapCopy): number {
  return pieces.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

export class LuaHeap {
  /** The whole memory, which never grows. */
  readonly bytes: Uint8Array;
  /** The same as words of 32 bits, and as doubles. */
  readonly words: Int32Array;
  readonly doubles: Float64Array;
  readonly #start: number;
  readonly #bytesMax: number;
  readonly #onFull: () => never;
  #end: number;
  /** The first free block of each size; each names the next one in its first word. */
  readonly #free: Int32Array = new Int32Array(sizeCount);

  /** `onFull` throws. */
  constructor({ buffer }: WasmMemory, start: number, bytesMax: number, onFull: () => never) {
    assert(start + bytesMax <= buffer.byteLength, "the memory of Lua has room for its heap");
    this.#start = start;
    this.#end = start;
    this.#bytesMax = bytesMax;
    this.#onFull = onFull;
    this.bytes = new Uint8Array(buffer);
    this.words = new Int32Array(buffer);
    this.doubles = new Float64Array(buffer);
  }

  /** Whether an address is in the heap. */
  has(address: number): boolean {
    return address >= this.#start;
  }

  get usedBytes(): number {
    return this.#end - this.#start;
  }

  /** Nobody reads what a free block holds, except for the word that names the next one. */
  copy(): HeapCopy {
    const pieces: Piece[] = [];
    let address = this.#start;
    const addUpTo = (end: number): void => {
      pieces.push({ address, bytes: this.bytes.slice(address, end) });
    };
    for (const [block, size] of this.#largeFreeBlocks()) {
      addUpTo(block + granuleBytes);
      address = block + bytesOf(size);
    }
    addUpTo(this.#end);
    return { end: this.#end, pieces, free: this.#free.slice() };
  }

  /** With their sizes, in the order of addresses. */
  #largeFreeBlocks(): [block: number, size: number][] {
    const blocks: [number, number][] = [];
    for (let size = sizeOf(copiedFreeBytesMax) + 1; size < sizeCount; size++) {
      for (let block = this.#free[size]; block; block = this.words[block >> 2]) {
        blocks.push([block, size]);
      }
    }
    return blocks.sort(([one], [other]) => one - other);
  }

  restore({ end, pieces, free }: HeapCopy): void {
    for (const { address, bytes } of pieces) {
      this.bytes.set(bytes, address);
    }
    this.#end = end;
    this.#free.set(free);
  }

  /** Lua's allocator: allocates, frees and resizes blocks. */
  resize(block: number, oldBytes: number, newBytes: number): number {
    const oldSize = block === 0 ? -1 : sizeOf(oldBytes >>> 0);
    if (newBytes === 0) {
      this.#release(block, oldSize);
      return 0;
    }
    const newSize = sizeOf(newBytes >>> 0);
    if (oldSize === newSize) {
      return block;
    }
    const moved = this.#take(newSize);
    if (block !== 0) {
      this.bytes.copyWithin(moved, block, block + Math.min(oldBytes, newBytes));
      this.#release(block, oldSize);
    }
    return moved;
  }

  #release(block: number, size: number): void {
    if (block !== 0) {
      this.words[block >> 2] = this.#free[size] as number;
      this.#free[size] = block;
    }
  }

  #take(size: number): number {
    const block = this.#free[size] as number;
    if (block !== 0) {
      this.#free[size] = this.words[block >> 2] as number;
      return block;
    }
    const start = this.#end;
    const end = start + bytesOf(size);
    if (!(end - this.#start <= this.#bytesMax)) {
      this.#onFull();
    }
    this.#end = end;
    return start;
  }
}

/** The number of the smallest size that holds so many bytes; 1 or more. */
function sizeOf(bytes: number): number {
  if (bytes <= fineBytesMax) {
    return Math.max(1, (bytes + granuleBytes - 1) >> 4);
  }
  const exponent = 31 - Math.clz32(bytes - 1);
  const quarter = ((bytes - 1) >>> (exponent - 2)) & 3;
  return fineCount + (exponent - 10) * 4 + quarter + 1;
}

function bytesOf(size: number): number {
  if (size <= fineCount) {
    return size * granuleBytes;
  }
  const above = size - fineCount - 1;
  const exponent = 10 + (above >> 2);
  return 2 ** exponent + ((above & 3) + 1) * 2 ** (exponent - 2);
}
