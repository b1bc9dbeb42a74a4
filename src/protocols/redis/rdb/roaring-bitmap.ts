// The compressed bitmaps of Redis 8.12, which become strings here. The format is the one for
// 64 bits of https://github.com/RoaringBitmap/RoaringFormatSpec.

import { type RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { readLength, readPacked } from "./strings.ts";

/** 2^32 bits, as in the longest string. */
const lengthBytesMax = 2 ** 29;
const cookies = { withoutRuns: 12_346, withRuns: 12_347 } as const;
/** With runs and fewer containers, their offsets are left out. */
const containersWithOffsetsMin = 4;
const containerBits = 65_536;
/** A container with more bits that are set has all its bits; others list their positions. */
const listedBitsMax = 4_096;

/** Roaring begins a byte with its lowest bit, a string with its highest. */
const mirrored = Uint8Array.from({ length: 256 }, (_, byte) =>
  [0, 1, 2, 3, 4, 5, 6, 7].reduce((turned, bit) => (turned << 1) | ((byte >>> bit) & 1), 0),
);

/** Takes bits in ascending order only, so that no input makes it write a part again and again. */
class BitWriter {
  readonly text: Uint8Array;
  #next = 0;

  constructor(lengthBytes: number) {
    this.text = new Uint8Array(lengthBytes);
  }

  setRange(first: number, count: number): void {
    const end = first + count;
    this.#claim(first, end);
    let at = first;
    for (; at < end && at % 8 !== 0; at++) {
      this.#set(at);
    }
    const wholeBytes = (end - at) >>> 3;
    this.text.fill(0xff, at >>> 3, (at >>> 3) + wholeBytes);
    for (at += 8 * wholeBytes; at < end; at++) {
      this.#set(at);
    }
  }

  /** `first` is that of a container. */
  setAll(first: number, bits: Uint8Array): void {
    const usedBytes = bits.findLastIndex((byte) => byte !== 0) + 1;
    this.#claim(first, first + 8 * usedBytes);
    for (let at = 0; at < usedBytes; at++) {
      this.text[first / 8 + at] = mirrored[bits[at] as number] as number;
    }
  }

  #set(bit: number): void {
    this.text[bit >>> 3] = (this.text[bit >>> 3] as number) | (0x80 >>> (bit % 8));
  }

  #claim(first: number, end: number): void {
    if (first < this.#next || end > 8 * this.text.length) {
      throw new RdbFormatError("the bits of a bitmap are out of order or beyond its end");
    }
    this.#next = end;
  }
}

/** Those of 2^32 bits, from `start` on. */
function readContainers(reader: RdbReader, start: number, writer: BitWriter): void {
  const cookie = reader.unsigned(4);
  const hasRuns = cookie % 65_536 === cookies.withRuns;
  if (!hasRuns && cookie !== cookies.withoutRuns) {
    throw new RdbFormatError("a bitmap is of an unknown kind");
  }
  const count = hasRuns ? (cookie >>> 16) + 1 : reader.unsigned(4);
  const runFlags = reader.bytes(hasRuns ? Math.ceil(count / 8) : 0);
  const heads = reader.bytes(4 * count);
  const view = new DataView(heads.buffer, heads.byteOffset, heads.length);
  reader.bytes(hasRuns && count < containersWithOffsetsMin ? 0 : 4 * count);
  for (let at = 0; at < count; at++) {
    const first = start + view.getUint16(4 * at, true) * containerBits;
    const bitCount = view.getUint16(4 * at + 2, true) + 1;
    if ((((runFlags[at >>> 3] ?? 0) >>> (at % 8)) & 1) === 1) {
      for (let left = reader.unsigned(2); left > 0; left--) {
        writer.setRange(first + reader.unsigned(2), reader.unsigned(2) + 1);
      }
    } else if (bitCount > listedBitsMax) {
      writer.setAll(first, reader.bytes(containerBits / 8));
    } else {
      for (let left = bitCount; left > 0; left--) {
        writer.setRange(first + reader.unsigned(2), 1);
      }
    }
  }
}

/** Behind the kind. Throws RdbFormatError, also for one that is longer than any string. */
export function readRoaringBitmap(reader: RdbReader): Uint8Array {
  const lengthBytes = readLength(reader);
  if (lengthBytes > lengthBytesMax) {
    throw new RdbFormatError("a bitmap is longer than any string");
  }
  const packed = readPacked(reader);
  // A position takes two bytes, and far less time than an element.
  reader.meter?.unpack(packed.left >>> 3, lengthBytes);
  const writer = new BitWriter(lengthBytes);
  for (let left = packed.unsigned(8); left > 0; left--) {
    readContainers(packed, packed.unsigned(4) * 2 ** 32, writer);
  }
  if (packed.left > 0) {
    throw new RdbFormatError("a bitmap has more bytes than its containers");
  }
  return writer.text;
}
