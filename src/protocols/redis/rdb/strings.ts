// The RDB encoding of lengths and strings, which all values consist of.

import { utf8, writeU32, writeU64 } from "../../../base/index.ts";
import { stringBytesMax } from "../commands/limits.ts";
import { RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { decompress, decompressInChunks, isPossibleLength } from "./compression.ts";

const longMark = 0x81;
const compressedMark = 0xc3;

export interface Length {
  readonly value: number;
  /** The value is not a length, but says how a string is written. */
  readonly isSpecial: boolean;
}

export function readAnyLength(
  reader: Pick<RdbReader, "byte" | "bytes">,
  first: number = reader.byte(),
): Length {
  const rest = first & 0x3f;
  switch (first >>> 6) {
    case 0:
      return { value: rest, isSpecial: false };
    case 1:
      return { value: rest * 256 + reader.byte(), isSpecial: false };
    case 2: {
      const bytes = reader.bytes(first === 0x80 ? 4 : 8);
      return { value: bytes.reduce((sum, byte) => sum * 256 + byte, 0), isSpecial: false };
    }
    default:
      return { value: rest, isSpecial: true };
  }
}

export function readLength(reader: RdbReader): number {
  const { value, isSpecial } = readAnyLength(reader);
  if (isSpecial) {
    throw new RdbFormatError("a length is expected");
  }
  return value;
}

export function readString(reader: RdbReader): Uint8Array {
  const { value, isSpecial } = readAnyLength(reader);
  if (!isSpecial) {
    return reader.bytes(value);
  }
  if (value < 3) {
    return utf8(String(reader.signed(2 ** value)));
  }
  if (value > 3) {
    throw new RdbFormatError(`there are no strings of kind ${value}`);
  }
  const packedLength = readLength(reader);
  const length = readLength(reader);
  const packed = reader.bytes(packedLength);
  if (isPossibleLength(packed, length)) {
    reader.meter?.unpack(0, length);
  }
  return decompress(packed, length);
}

/** The same for one of up to 512 MiB. A chunk is good until the next one is asked for. */
export function readStringInChunks(reader: RdbReader): Iterable<Uint8Array> {
  if (reader.rest[0] !== compressedMark) {
    return [readString(reader)];
  }
  reader.byte();
  const [packedLength, length] = [readLength(reader), readLength(reader)];
  if (length === 0 || length > stringBytesMax) {
    throw new RdbFormatError("no string has that length");
  }
  return decompressInChunks(reader.bytes(packedLength), length);
}

/** A string that has elements packed into it. */
export function readPacked(reader: RdbReader): RdbReader {
  return new RdbReader(readString(reader), reader.meter);
}

/** As many as the length before them says; each has a byte at least. */
export function* readMany<T>(
  reader: RdbReader,
  read: (reader: RdbReader) => T,
): Generator<T, void> {
  const length = readLength(reader);
  if (length > reader.left) {
    throw new RdbFormatError("there are fewer elements than it says");
  }
  reader.meter?.unpack(length, 0);
  for (let done = 0; done < length; done++) {
    yield read(reader);
  }
}

/** The same for nodes, each of which has several elements. */
export function* readNodes<T>(
  reader: RdbReader,
  read: (reader: RdbReader) => Iterable<T>,
): Generator<T, void> {
  for (const elements of readMany(reader, read)) {
    yield* elements;
  }
}

/** A number of up to 64 bits, written as a length. */
export function readLong(reader: RdbReader): bigint {
  const first = reader.byte();
  return first === longMark
    ? reader.bytes(8).reduce((value, byte) => value * 256n + BigInt(byte), 0n)
    : BigInt(readAnyLength(reader, first).value);
}

export function longBytes(value: bigint): Uint8Array {
  const bytes = new Uint8Array(9);
  bytes[0] = longMark;
  new DataView(bytes.buffer).setBigUint64(1, value);
  return bytes;
}

/** Those of one byte, which most texts have. */
const shortLengths = Array.from({ length: 64 }, (_, length) => Uint8Array.of(length));

export function lengthBytes(length: number): Uint8Array {
  const short = shortLengths[length];
  if (short !== undefined) {
    return short;
  }
  if (length < 16_384) {
    return Uint8Array.of(0x40 | (length >>> 8), length & 0xff);
  }
  const isLong = length >= 2 ** 32;
  const bytes = new Uint8Array(isLong ? 9 : 5);
  bytes[0] = isLong ? 0x81 : 0x80;
  if (isLong) {
    writeU64(bytes, 1, length);
  } else {
    writeU32(bytes, 1, length);
  }
  return bytes;
}

export function stringBytes(text: Uint8Array): Uint8Array[] {
  return [lengthBytes(text.length), text];
}
