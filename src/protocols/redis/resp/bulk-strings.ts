// A reply that is encoded while its collection is read: bulk strings, and arrays of them.

import {
  concatBytes,
  emptyBytes,
  fromUtf8,
  newBytes,
  partOf,
  putPart,
  totalLength,
  utf8,
} from "../../../base/index.ts";
import { formatDouble } from "./doubles.ts";

type Item = Uint8Array | readonly Item[];

/** The type in RESP3; in RESP2 all are arrays. */
export type Shape = "array" | "set" | "map" | "scores";

const firstChunkBytes = 512;
const chunkBytes = 64 * 1024;
/** The largest framing of an item: its marker, its length and two line ends. */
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

  get reply(): this {
    return this;
  }

  /** The total size of `chunks`. */
  get sizeBytes(): number {
    return totalLength(this.#full) + this.#at;
  }

  /** The encoding, but for scores in RESP3. */
  get chunks(): readonly Uint8Array[] {
    return [...this.#full, partOf(this.#chunk, 0, this.#at)];
  }

  /** One by one, scores as strings. */
  get items(): readonly Item[] {
    const bytes = concatBytes(this.chunks);
    let at = 0;
    const next = (): Item => {
      const marker = bytes[at];
      const lineEnd = bytes.indexOf(carriageReturn, at);
      const length = Number(fromUtf8(bytes.subarray(at + 1, lineEnd)));
      at = lineEnd + 2;
      if (marker === star) {
        return Array.from({ length }, next);
      }
      at += length + 2;
      return bytes.subarray(lineEnd + 2, at - 2);
    };
    return Array.from({ length: this.count }, next);
  }

  /** The RESP3 encoding of members with scores: an array for each, with a double. */
  get nestedChunks(): readonly Uint8Array[] {
    let isSecond = false;
    return this.chunks.map((chunk) => {
      // The shortest string has six bytes.
      const nested = newBytes(2 * chunk.length);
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
        } else {
          nested[to++] = comma;
          at = start + 2;
        }
        while (at < end) {
          nested[to++] = chunk[at++] as number;
        }
      }
      return partOf(nested, 0, to);
    });
  }

  readonly add = (bytes: Uint8Array, start: number, end: number): void => {
    const length = end - start;
    const at = this.#begin(dollar, length, length);
    putPart(this.#chunk, at, bytes, start, length);
    this.#end(at + length);
  };

  addScore(score: number): void {
    this.#addText(formatDouble(score));
  }

  addEntry(id: string, fields: readonly Uint8Array[]): void {
    this.#at = this.#begin(star, 2, 0);
    this.#addText(id);
    this.#at = this.#begin(star, fields.length, 0);
    fields.forEach((field) => this.add(field, 0, field.length));
    this.count -= fields.length;
  }

  /** Characters up to U+007F. */
  #addText(text: string): void {
    const at = this.#begin(dollar, text.length, text.length);
    for (let i = 0; i < text.length; i++) {
      this.#chunk[at + i] = text.charCodeAt(i);
    }
    this.#end(at + text.length);
  }

  #reserve(sizeBytes: number): void {
    if (this.#at + sizeBytes + overheadBytes > this.#chunk.length) {
      if (this.#at > 0) {
        this.#full.push(this.#chunk.subarray(0, this.#at));
      }
      // They grow, since a reply may have thousands of short ones in it.
      const grownBytes = Math.min(chunkBytes, firstChunkBytes + 4 * this.#chunk.length);
      this.#chunk = newBytes(Math.max(grownBytes, sizeBytes + overheadBytes));
      this.#at = 0;
    }
  }

  /** Writes the length; returns where so many bytes go. */
  #begin(marker: number, length: number, sizeBytes: number): number {
    this.#reserve(sizeBytes);
    const chunk = this.#chunk;
    let digits = 1;
    for (let bound = 10; bound <= length; bound *= 10) {
      digits++;
    }
    chunk[this.#at] = marker;
    const end = this.#at + 1 + digits;
    for (let at = end - 1, rest = length; at > this.#at; at--) {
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
