// JSON documents and Bloom filters in RDB. Redis has them in modules: the id of the type and of its
// version, then parts that each begin with their kind, then a zero.

import { ByteWriter, concatBytes, utf8 } from "../../../base/index.ts";
import { type BloomShape, isUsable, type Layer, totalOf } from "../commands/bloom/shape.ts";
import { readCborAsJson } from "./cbor.ts";
import { RdbFormatError, RdbReader } from "./rdb-reader.ts";
import { lengthBytes, longBytes, readLength, readLong, readString } from "./strings.ts";

export interface RdbBloomFilter {
  readonly type: "bloom";
  readonly shape: BloomShape;
  /** Of each layer. */
  readonly bits: readonly Uint8Array[];
}

export type RdbModuleValue = { readonly type: "json"; readonly text: Uint8Array } | RdbBloomFilter;

export const moduleKind = 7;
const parts = { end: 0, unsigned: 2, double: 4, string: 5 } as const;
const versionBits = 10;
/** The names "ReJSON-RL" and "MBbloom--", in 6 bits for each character. */
const ids = { json: 0x45e25238df912c00n, bloom: 0x3016e5a289bef800n } as const;
/** The last ones that all of Redis 8 reads. */
const writtenVersions = { json: 3n, bloom: 4n } as const;

function expectPart(reader: RdbReader, part: number): RdbReader {
  if (readLength(reader) !== part) {
    throw new RdbFormatError("a part of a module's value is of another kind");
  }
  return reader;
}

const readUnsigned = (reader: RdbReader): number => readLength(expectPart(reader, parts.unsigned));
const readDouble = (reader: RdbReader): number => expectPart(reader, parts.double).double();
const readText = (reader: RdbReader): Uint8Array => readString(expectPart(reader, parts.string));

/** Up to Redis 8.6 it is text, then CBOR. From version 5 on a zero says that it stands alone. */
function readJson(reader: RdbReader, version: number): Uint8Array {
  const content = readText(reader);
  if (version === 3) {
    return content;
  }
  const cbor = new RdbReader(content, reader.meter);
  if (version !== 4 && (version !== 5 || cbor.byte() !== 0)) {
    throw new RdbFormatError("this form of JSON is not known");
  }
  return utf8(readCborAsJson(cbor));
}

function readBloomFilter(reader: RdbReader, version: number): RdbBloomFilter {
  if (version !== 3 && version !== 4) {
    throw new RdbFormatError("this form of a Bloom filter is not known");
  }
  // The layers tell the number of items again.
  readUnsigned(reader);
  const [layerCount, options] = [readUnsigned(reader), readUnsigned(reader)];
  const shape: BloomShape = {
    options,
    expansion: version === 3 ? 2 : readUnsigned(reader),
    layers: [],
  };
  const bits: Uint8Array[] = [];
  while (bits.length < layerCount) {
    const layer = {
      capacity: readUnsigned(reader),
      errorRate: readDouble(reader),
      hashCount: readUnsigned(reader),
      bitsPerItem: readDouble(reader),
      sizeBytes: readUnsigned(reader) / 8,
      bitsPower: readUnsigned(reader),
    };
    bits.push(readText(reader));
    shape.layers.push({ ...layer, itemCount: readUnsigned(reader) });
  }
  if (
    !isUsable(shape) ||
    shape.layers.some(({ sizeBytes }, at) => sizeBytes !== bits[at]?.length)
  ) {
    throw new RdbFormatError("the layers of a Bloom filter do not fit");
  }
  return { type: "bloom", shape, bits };
}

/** Behind its kind. Throws RdbFormatError, also for the types of other modules. */
export function readModuleValue(reader: RdbReader): RdbModuleValue {
  const id = readLong(reader);
  const version = BigInt.asUintN(versionBits, id);
  if (id - version !== ids.json && id - version !== ids.bloom) {
    throw new RdbFormatError("the type of this module is not known");
  }
  const value: RdbModuleValue =
    id - version === ids.json
      ? { type: "json", text: readJson(reader, Number(version)) }
      : readBloomFilter(reader, Number(version));
  expectPart(reader, parts.end);
  return value;
}

function unsignedBytes(...values: readonly number[]): Uint8Array {
  return concatBytes(
    values.flatMap((value) => [Uint8Array.of(parts.unsigned), lengthBytes(value)]),
  );
}

function doubleBytes(value: number): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(parts.double);
  writer.float(value, 8, true);
  return writer.written;
}

function headBytes(type: keyof typeof ids): Uint8Array {
  return concatBytes([Uint8Array.of(moduleKind), longBytes(ids[type] + writtenVersions[type])]);
}

/** A filter is written as this, then for each layer `layerFrame` around its bits, then the end. */
export function bloomHeadBytes(shape: BloomShape): Uint8Array {
  const { layers, options, expansion } = shape;
  return concatBytes([
    headBytes("bloom"),
    unsignedBytes(totalOf(shape, "itemCount"), layers.length, options, expansion),
  ]);
}

export function layerFrame(layer: Layer): readonly [before: Uint8Array, behind: Uint8Array] {
  const before = concatBytes([
    unsignedBytes(layer.capacity),
    doubleBytes(layer.errorRate),
    unsignedBytes(layer.hashCount),
    doubleBytes(layer.bitsPerItem),
    unsignedBytes(8 * layer.sizeBytes, layer.bitsPower),
    Uint8Array.of(parts.string),
    lengthBytes(layer.sizeBytes),
  ]);
  return [before, unsignedBytes(layer.itemCount)];
}

export const moduleEndBytes: Uint8Array = Uint8Array.of(parts.end);

/** With its kind. */
export function moduleValueBytes(value: RdbModuleValue): Uint8Array {
  if (value.type === "json") {
    const { text } = value;
    return concatBytes([
      headBytes("json"),
      Uint8Array.of(parts.string),
      lengthBytes(text.length),
      text,
      moduleEndBytes,
    ]);
  }
  const layers = value.shape.layers.flatMap((layer, at) => {
    const [before, behind] = layerFrame(layer);
    return [before, value.bits[at] as Uint8Array, behind];
  });
  return concatBytes([bloomHeadBytes(value.shape), ...layers, moduleEndBytes]);
}
