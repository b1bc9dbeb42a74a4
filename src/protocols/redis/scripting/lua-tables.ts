// Direct access to Lua's tables in its memory. `table` is the address of one.

import type { LuaHeap } from "./lua-heap.ts";
import { arrayAt, arraySizeAt, marksAt, nodesAt, nodeSizeAt, valueBytes } from "./lua-layout.ts";

/** The mark of what the collector has seen. */
const black = 4;
/** Of a value, without the space behind it. */
const valueWords = 3;

/** Whether a write to the table needs the collector's barrier. */
export function isMarked({ bytes }: LuaHeap, table: number): boolean {
  return ((bytes[table + marksAt] as number) & black) !== 0;
}

/** The address of a slot in the array part; 0 beyond it. */
export function elementAt({ words }: LuaHeap, table: number, element: number): number {
  return element > 0 && element <= (words[(table + arraySizeAt) >> 2] as number)
    ? (words[(table + arrayAt) >> 2] as number) + (element - 1) * valueBytes
    : 0;
}

/** Copies the value at one address to another one. */
export function copyValue({ words }: LuaHeap, from: number, to: number): void {
  for (let word = 0; word < valueWords; word++) {
    words[(to >> 2) + word] = words[(from >> 2) + word] as number;
  }
}

/** Whether the table has a hash part. */
export function hasFields(heap: LuaHeap, table: number): boolean {
  // Tables without fields share an empty one, which is no part of the heap.
  return heap.has(heap.words[(table + nodesAt) >> 2] as number);
}

/** The slots of the array and hash parts. */
export function slotsOf({ bytes, words }: LuaHeap, table: number): number {
  const elements = words[(table + arraySizeAt) >> 2] as number;
  return elements + 2 ** (bytes[table + nodeSizeAt] as number);
}
