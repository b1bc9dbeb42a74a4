// Small collections as Redis packs them into one string: listpacks (since 7.0), ziplists (before),
// zipmaps (hashes before 2.6), and sets of integers.

import { ByteWriter, utf8 } from "../../../base/index.ts";
import { type RdbReader, RdbFormatError } from "./rdb-reader.ts";

const end = 0xff;

function textOf(value: bigint | number): Uint8Array {
  return utf8(String(value));
}

/**
 * The size of the whole (4 bytes) and the number of elements (2), which are not needed; the
 * elements, and an end mark.
 */
export function* readListpack(reader: RdbReader): Generator<Uint8Array, void> {
  reader.bytes(6);
  for (let code = reader.byte(); code !== end; code = reader.byte()) {
    const before = reader.left + 1;
    reader.meter?.unpack(1, 0);
    yield readListpackElement(reader, code);
    skipBackwardLength(reader, before - reader.left);
  }
}

/**
 * Each element is followed by its own length, for those who read backwards: 7 bits in a byte. These
 * lengths would just fit, but have a zero in front. The first releases of Redis 8.8 and 8.10 leave
 * it out.
 */
const paddedLengths: readonly number[] = [2 ** 14 - 1, 2 ** 21 - 1, 2 ** 28 - 1];

function skipBackwardLength(reader: RdbReader, length: number): void {
  const first = reader.byte();
  for (let rest = length; rest >= 128; rest = Math.floor(rest / 128)) {
    reader.byte();
  }
  if (length >= 128 && paddedLengths.includes(length) && first === 0) {
    reader.byte();
  }
}

function readListpackElement(reader: RdbReader, code: number): Uint8Array {
  if (code < 0x80) {
    return textOf(code);
  }
  if (code < 0xc0) {
    return reader.bytes(code & 0x3f);
  }
  if (code < 0xe0) {
    const value = ((code & 0x1f) << 8) | reader.byte();
    return textOf(value < 4096 ? value : value - 8192);
  }
  if (code < 0xf0) {
    return reader.bytes(((code & 0x0f) << 8) | reader.byte());
  }
  if (code === 0xf0) {
    return reader.bytes(reader.unsigned(4));
  }
  const integerBytes = [2, 3, 4, 8][code - 0xf1];
  if (integerBytes === undefined) {
    throw new RdbFormatError(`a listpack has no elements of kind ${code}`);
  }
  return textOf(reader.signed(integerBytes));
}

/** What `readListpack` reads. Numbers are written as such, in the shortest form or with 64 bits. */
export function listpackBytes(elements: readonly (bigint | Uint8Array)[]): Uint8Array {
  const writer = new ByteWriter();
  writer.bytes(new Uint8Array(6));
  for (const element of elements) {
    const start = writer.length;
    if (typeof element === "bigint") {
      writePackedInteger(writer, element);
    } else {
      writePackedText(writer, element);
    }
    const length = writer.length - start;
    writeBackwardLength(writer, length, paddedLengths.includes(length));
  }
  writer.byte(end);
  const packed = writer.written;
  const view = new DataView(packed.buffer, packed.byteOffset);
  view.setUint32(0, packed.length, true);
  view.setUint16(4, Math.min(elements.length, 0xffff), true);
  return packed;
}

function writePackedInteger(writer: ByteWriter, value: bigint): void {
  if (value >= 0n && value < 128n) {
    writer.byte(Number(value));
  } else {
    writer.byte(0xf4);
    writer.signed(value);
  }
}

function writePackedText(writer: ByteWriter, text: Uint8Array): void {
  const { length } = text;
  if (length < 64) {
    writer.byte(0x80 | length);
  } else if (length < 4096) {
    writer.byte(0xe0 | (length >>> 8));
    writer.byte(length & 0xff);
  } else {
    writer.byte(0xf0);
    for (let shift = 0; shift < 32; shift += 8) {
      writer.byte((length >>> shift) & 0xff);
    }
  }
  writer.bytes(text);
}

/** The highest 7 bits first; all bytes but the first one are flagged. */
function writeBackwardLength(writer: ByteWriter, length: number, isPadded: boolean): void {
  if (length < (isPadded ? 1 : 128)) {
    writer.byte(length);
  } else {
    writeBackwardLength(writer, length >>> 7, isPadded);
    writer.byte(0x80 | (length & 0x7f));
  }
}

/** The size of the whole, where the last element stands (4 bytes each), and the number of them. */
export function* readZiplist(reader: RdbReader): Generator<Uint8Array, void> {
  reader.bytes(10);
  // Each follows the length of the one before it.
  for (let length = reader.byte(); length !== end; length = reader.byte()) {
    if (length === 0xfe) {
      reader.bytes(4);
    }
    reader.meter?.unpack(1, 0);
    yield readZiplistElement(reader, reader.byte());
  }
}

const ziplistIntegerBytes: ReadonlyMap<number, number> = new Map([
  [0xc0, 2],
  [0xd0, 4],
  [0xe0, 8],
  [0xf0, 3],
  [0xfe, 1],
]);

function readZiplistElement(reader: RdbReader, code: number): Uint8Array {
  if (code < 0x40) {
    return reader.bytes(code);
  }
  if (code < 0x80) {
    return reader.bytes(((code & 0x3f) << 8) | reader.byte());
  }
  if (code === 0x80) {
    return reader.bytes(reader.bytes(4).reduce((length, byte) => length * 256 + byte, 0));
  }
  if (code > 0xf0 && code < 0xfe) {
    return textOf(code - 0xf1);
  }
  const integerBytes = ziplistIntegerBytes.get(code);
  if (integerBytes === undefined) {
    throw new RdbFormatError(`a ziplist has no elements of kind ${code}`);
  }
  return textOf(reader.signed(integerBytes));
}

export function* readIntegerSet(reader: RdbReader): Generator<Uint8Array, void> {
  const width = reader.unsigned(4);
  const length = reader.unsigned(4);
  if (![2, 4, 8].includes(width) || length * width !== reader.left) {
    throw new RdbFormatError("a set of integers has another length than it says");
  }
  reader.meter?.unpack(length, 0);
  while (reader.left > 0) {
    yield textOf(reader.signed(width));
  }
}

/**
 * The number of fields (1 byte), which is not needed; fields and values in turn, each behind its
 * length; and an end mark. The length of a value is followed by that of the unused bytes behind it.
 */
export function* readZipmap(reader: RdbReader): Generator<Uint8Array, void> {
  const lengthOf = (code: number): number => (code === 254 ? reader.unsigned(4) : code);
  reader.byte();
  for (let code = reader.byte(); code !== end; code = reader.byte()) {
    reader.meter?.unpack(2, 0);
    yield reader.bytes(lengthOf(code));
    const [valueBytes, unusedBytes] = [lengthOf(reader.byte()), reader.byte()];
    yield reader.bytes(valueBytes);
    reader.bytes(unusedBytes);
  }
}
