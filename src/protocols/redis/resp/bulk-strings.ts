// A large reply that is encoded while its collection is read: bulk strings, and the arrays and
// numbers among them. An object for each element would cost several times as much.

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

type Item = Uint8Array | number | null | readonly Item[];

/** The type in RESP3; in RESP2 all are arrays. */
export type Shape = "array" | "set" | "map" | "pairs" | "scores";

/** Replies with fewer strings are plain arrays. */
export const listedMax = 256;

const firstChunkBytes = 4 * 1024;
const chunkBytes = 64 * 1024;
/** The largest framing of an item: its marker, its length and two line ends. */
const overheadBytes = 20;
/** The same for a string below 100 kB. */
const framingBytes = 10;

const [dollar, star, comma, zero, carriageReturn, lineFeed] = [0x24, 0x2a, 0x2c, 0x30, 0x0d, 0x0a];
const [colon, minus, percent] = [0x3a, 0x2d, 0x25];
const pairHead = utf8("*2\r\n");
const resp3Null = utf8("_\r\n");

export class BulkStrings {
  readonly kind = "bulkStrings";
  readonly shape: Shape;
  /** Without the items of arrays in it. */
  count = 0;
  readonly #full: Uint8Array[] = [];
  #chunk: Uint8Array = emptyBytes;
  #at = 0;
  /** For each chunk, the offsets of doubles, nulls and maps, which differ in RESP3. */
  readonly #differences: (number[] | undefined)[] = [];

  /** Few strings of `textBytes` together get a chunk of their size. */
  constructor(shape: Shape, expected?: { readonly count: number; readonly textBytes: number }) {
    this.shape = shape;
    if (expected !== undefined) {
      this.#chunk = newBytes(expected.textBytes + expected.count * framingBytes + overheadBytes);
    }
  }

  /** The total size of `chunks`. */
  get sizeBytes(): number {
    return totalLength(this.#full) + this.#at;
  }

  /** The RESP2 encoding. */
  get chunks(): readonly Uint8Array[] {
    return [...this.#full, partOf(this.#chunk, 0, this.#at)];
  }

  /** The RESP3 encoding. */
  get resp3Chunks(): readonly Uint8Array[] {
    return this.chunks.map((chunk, index) => {
      const differences = this.#differences[index];
      return differences === undefined ? chunk : toResp3(chunk, differences);
    });
  }

  /** One by one, doubles as strings. */
  get items(): readonly Item[] {
    const bytes = concatBytes(this.chunks);
    let at = 0;
    const next = (): Item => {
      const marker = bytes[at];
      const lineEnd = bytes.indexOf(carriageReturn, at);
      const length = Number(fromUtf8(bytes.subarray(at + 1, lineEnd)));
      at = lineEnd + 2;
      if (marker === colon || length < 0) {
        return marker === colon ? length : null;
      }
      if (marker === star) {
        return Array.from({ length }, next);
      }
      at += length + 2;
      return bytes.subarray(lineEnd + 2, at - 2);
    };
    return Array.from({ length: this.count }, next);
  }

  /** All strings, nested ones too, as views; a null is an empty one. There must be no numbers. */
  *strings(): Iterable<Uint8Array> {
    for (const chunk of this.chunks) {
      for (let at = 0; at < chunk.length;) {
        const marker = chunk[at];
        const isNull = chunk[at + 1] === minus;
        let length = 0;
        for (at++; chunk[at] !== carriageReturn; at++) {
          length = 10 * length + (chunk[at] as number) - zero;
        }
        at += 2;
        if (marker === dollar) {
          yield isNull ? emptyBytes : partOf(chunk, at, at + length);
          at += isNull ? 0 : length + 2;
        }
      }
    }
  }

  /** The RESP3 encoding of pairs: an array for each, with scores as doubles. */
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

  /** The next `length` items form a nested array. */
  beginArray(length: number): void {
    this.#at = this.#begin(star, length, 0);
    this.count += 1 - length;
  }

  /** The same for a map, of which `length` counts names and values. */
  beginMap(length: number): void {
    this.#noteDifference(0);
    this.beginArray(length);
  }

  readonly add = (bytes: Uint8Array, start: number, end: number): void => {
    const length = end - start;
    const at = this.#begin(dollar, length, length);
    putPart(this.#chunk, at, bytes, start, length);
    this.#end(at + length);
  };

  /** Characters up to U+007F. */
  addText(text: string): void {
    this.#end(this.#putText(this.#begin(dollar, text.length, text.length), text));
  }

  addInteger(value: number | bigint): void {
    this.#addLine(`:${value}`);
  }

  addDouble(text: string): void {
    this.#noteDifference(text.length);
    this.addText(text);
  }

  addNull(isArray: boolean): void {
    this.#noteDifference(3);
    this.#addLine(isArray ? "*-1" : "$-1");
  }

  /** Marks the next item, of this size, as one that differs in RESP3. */
  #noteDifference(sizeBytes: number): void {
    this.#reserve(sizeBytes);
    (this.#differences[this.#full.length] ??= []).push(this.#at);
  }

  #addLine(text: string): void {
    this.#reserve(text.length);
    this.#end(this.#putText(this.#at, text));
  }

  /** Returns where it ends. */
  #putText(at: number, text: string): number {
    for (let i = 0; i < text.length; i++) {
      this.#chunk[at + i] = text.charCodeAt(i);
    }
    return at + text.length;
  }

  #reserve(sizeBytes: number): void {
    if (this.#at + sizeBytes + overheadBytes > this.#chunk.length) {
      if (this.#at > 0) {
        this.#full.push(this.#chunk.subarray(0, this.#at));
      }
      // They grow, since a reply may have thousands of short ones in it.
      const grownBytes = Math.min(chunkBytes, firstChunkBytes + 4 * this.#chunk.length);
      this.#chunk = new Uint8Array(Math.max(grownBytes, sizeBytes + overheadBytes));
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

/** Converts a chunk to RESP3, by replacing the first line of the items at `starts`. */
function toResp3(chunk: Uint8Array, starts: readonly number[]): Uint8Array {
  const changed = new Uint8Array(chunk.length);
  let at = 0;
  let to = 0;
  for (const start of starts) {
    putPart(changed, to, chunk, at, start - at);
    to += start - at;
    at = chunk.indexOf(lineFeed, start) + 1;
    if (chunk[start + 1] === minus) {
      changed.set(resp3Null, to);
      to += resp3Null.length;
    } else if (chunk[start] === star) {
      const pairs = utf8(`${Number(fromUtf8(chunk.subarray(start + 1, at))) / 2}\r\n`);
      changed[to++] = percent;
      changed.set(pairs, to);
      to += pairs.length;
    } else {
      changed[to++] = comma;
    }
  }
  putPart(changed, to, chunk, at, chunk.length - at);
  return changed.subarray(0, to + chunk.length - at);
}
