// Caches the conversion of Lua strings to bytes. Scripts pass the same keys, fields and options
// over and over. Comparing one with the cached bytes costs less than allocating an array, and a
// repeated array makes the key's look-up faster too.

import { commandNameBytesMax } from "../commands/limits.ts";
import { newBytes } from "../../../base/index.ts";
import { latin1 } from "../commands/arguments/arguments.ts";
import type { LuaHeap } from "./lua-heap.ts";
import {
  hashOffset,
  lengthOf,
  luaTypes,
  textOffset,
  typeOffset,
  valueBytes,
} from "./lua-layout.ts";

/** A power of two. */
const slotCount = 1024;
/** Longer ones are mostly values. */
const knownBytesMax = 64;
/** Beyond so many bytes equal arguments share a copy: a call may have one string 8,000 times. */
const copiedBytesMax = 1024 * 1024;

interface KnownName {
  readonly bytes: Uint8Array;
  readonly text: string;
}

export class StringCache {
  /** Of the strings that `wordsAt` has read last. */
  wordBytes = 0;

  /** The last string of each slot, which follows from Lua's hash of it. */
  readonly #slots: (Uint8Array | undefined)[] = Array.from({ length: slotCount });

  /** The same for names of commands, which other strings must not push out. */
  readonly #names: (KnownName | undefined)[] = Array.from({ length: slotCount });

  /** The bytes of the string at an address. */
  at(heap: LuaHeap, address: number): Uint8Array {
    const { words, bytes: memory } = heap;
    const length = lengthOf(heap, address);
    const start = address + textOffset;
    if (length > knownBytesMax) {
      const long = newBytes(length);
      long.set(memory.subarray(start, start + length));
      return long;
    }
    const place = (words[(address + hashOffset) >> 2] as number) & (slotCount - 1);
    const known = this.#slots[place];
    if (known !== undefined && isAt(known, memory, start, length)) {
      return known;
    }
    const copy = new Uint8Array(length);
    for (let at = 0; at < length; at++) {
      copy[at] = memory[start + at] as number;
    }
    this.#slots[place] = copy;
    return copy;
  }

  /** The same, and a long one is not copied. */
  viewAt(heap: LuaHeap, address: number): Uint8Array {
    const start = address + textOffset;
    const length = lengthOf(heap, address);
    return length > knownBytesMax
      ? heap.bytes.subarray(start, start + length)
      : this.at(heap, address);
  }

  /** As `LuaState.wordsFrom`, of the values between two addresses. */
  wordsAt(
    heap: LuaHeap,
    from: number,
    to: number,
    ofNumber: (value: number) => Uint8Array,
  ): Uint8Array[] | undefined {
    const { words, doubles } = heap;
    const list: Uint8Array[] = [];
    let copies: Map<number, Uint8Array> | undefined;
    this.wordBytes = 0;
    for (let at = from; at < to; at += valueBytes) {
      const type = words[(at + typeOffset) >> 2];
      if (type === luaTypes.string) {
        const address = words[at >> 2] as number;
        this.wordBytes += lengthOf(heap, address);
        if (this.wordBytes > copiedBytesMax) {
          copies ??= new Map();
        }
        const word = copies?.get(address) ?? this.at(heap, address);
        copies?.set(address, word);
        list.push(word);
      } else if (type === luaTypes.number) {
        list.push(ofNumber(doubles[at >> 3] as number));
      } else {
        return undefined;
      }
    }
    return list;
  }

  /** The string at an address in lower case, a character for each byte; empty for a long one. */
  nameAt(heap: LuaHeap, address: number): string {
    const { words, bytes: memory } = heap;
    const length = lengthOf(heap, address);
    const place = (words[(address + hashOffset) >> 2] as number) & (slotCount - 1);
    const known = this.#names[place];
    if (known !== undefined && isAt(known.bytes, memory, address + textOffset, length)) {
      return known.text;
    }
    if (length > commandNameBytesMax) {
      return "";
    }
    const bytes = this.at(heap, address);
    const text = latin1(bytes).toLowerCase();
    this.#names[place] = { bytes, text };
    return text;
  }
}

function isAt(known: Uint8Array, memory: Uint8Array, start: number, length: number): boolean {
  if (known.length !== length) {
    return false;
  }
  for (let at = 0; at < length; at++) {
    if (known[at] !== memory[start + at]) {
      return false;
    }
  }
  return true;
}
