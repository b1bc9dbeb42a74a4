// A reply of very many strings, written as they are sent while a collection is read. An object for
// each of them would cost several times as much.

import { concatBytes, emptyBytes, putPart, utf8 } from "../base/index.ts";
import { latin1 } from "./commands/arguments.ts";

type Item = Uint8Array | readonly Item[];

/** How version 3 of the protocol tells them apart; in version 2 all are arrays. */
export type Shape = "array" | "set" | "map" | "pairs" | "scores";

/** Fewer strings are listed one by one. */
export const listedMax = 256;

const chunkBytes = 64 * 1024;
/** Of a length, with the marker and the ends of both lines. */
const overheadBytes = 20;

const [dollar, star, comma, zero, carriageReturn, lineFeed] = [0x24, 0x2a, 0x2c, 0x30, 0x0d, 0x0a];
const pairHead = utf8("*2\r\n");

export class BulkStrings {
  readonly kind = "bulkStrings";
  readonly shape: Shape;
  /** Without the items of arrays in it. */
  count = 0;
  readonly #full: Uint8Array[] = [];
  #chunk: Uint8Array = emptyBytes;
  #at = 0;

  constructor(shape: Shape) {
    this.shape = shape;
  }

  /** As they are sent, one after the other. */
  get chunks(): readonly Uint8Array[] {
    return [...this.#full, this.#chunk.subarray(0, this.#at)];
  }

  /** The strings and arrays one by one. */
  get items(): readonly Item[] {
    const bytes = concatBytes(this.chunks);
    let at = 0;
    const next = (): Item => {
      const isArray = bytes[at] === star;
      const lineEnd = bytes.indexOf(carriageReturn, at);
      const length = Number(latin1(bytes.subarray(at + 1, lineEnd)));
      at = lineEnd + 2 + (isArray ? 0 : length + 2);
      return isArray ? Array.from({ length }, next) : bytes.subarray(lineEnd + 2, at - 2);
    };
    return Array.from({ length: this.count }, next);
  }

  /** For pairs, as version 3 has them: an array for each. Scores are doubles there. */
  get nestedChunks(): readonly Uint8Array[] {
    const hasScores = this.shape === "scores";
    let isSecond = false;
    return this.chunks.map((chunk) => {
      // The shortest string has six bytes.
      const nested = new Uint8Array(2 * chunk.length);
      let to = 0;
      for (let at = 0; at < chunk.length; isSecond = !isSecond) {
        let length = 0;
        let start = at + 1;
        for (; chunk[start] !== carriageReturn; start++) {
          length = 10 * length + (chunk[start] as number) - zero;
        }
        const end = start + length + 4;
        if (!isSecond) {
          nested.set(pairHead, to);
          to += pairHead.length;
        } else if (hasScores) {
          nested[to++] = comma;
          at = start + 2;
        }
        while (at < end) {
          nested[to++] = chunk[at++] as number;
        }
      }
      return nested.slice(0, to);
    });
  }

  /** The next so many strings or arrays are the items of one. */
  beginArray(length: number): void {
    this.#at = this.#begin(star, length, 0);
    this.count += 1 - length;
  }

  readonly add = (bytes: Uint8Array, start: number, end: number): void => {
    const length = end - start;
    const at = this.#begin(dollar, length, length);
    putPart(this.#chunk, at, bytes, start, length);
    this.#end(at + length);
  };

  /** Characters up to U+007F. */
  addText(text: string): void {
    const at = this.#begin(dollar, text.length, text.length);
    for (let i = 0; i < text.length; i++) {
      this.#chunk[at + i] = text.charCodeAt(i);
    }
    this.#end(at + text.length);
  }

  /** Writes the length; returns where so many bytes go. */
  #begin(marker: number, length: number, sizeBytes: number): number {
    if (this.#at + sizeBytes + overheadBytes > this.#chunk.length) {
      if (this.#at > 0) {
        this.#full.push(this.#chunk.subarray(0, this.#at));
      }
      this.#chunk = new Uint8Array(Math.max(chunkBytes, sizeBytes + overheadBytes));
      this.#at = 0;
    }
    const chunk = this.#chunk;
    let digits = 1;
    for (let bound = 10; bound <= length; bound *= 10) {
      digits++;
    }
    chunk[this.#at] = marker;
    const end = this.#at + 1 + digits;
    for (let [at, rest] = [end - 1, length]; at > this.#at; at--) {
      chunk[at] = zero + (rest % 10);
      rest = Math.floor(rest / 10);
    }
    chunk[end] = carriageReturn;
    chunk[end + 1] = lineFeed;
    return end + 2;
  }

  #end(at: number): void {
    this.#chunk[at] = carriageReturn;
    this.#chunk[at + 1] = lineFeed;
    this.#at = at + 2;
    this.count++;
  }
}
