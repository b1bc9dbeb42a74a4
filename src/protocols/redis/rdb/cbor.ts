// Turns the CBOR (RFC 8949) in which Redis saves JSON into text. Decoders of CBOR give plain
// numbers, and so would make the double 2.0 an integer.

import { fromUtf8Exactly } from "../../../base/index.ts";
import { textOfNumber } from "../commands/json/numbers.ts";
import { depthMax } from "../commands/json/syntax.ts";
import { RdbFormatError, type RdbReader } from "./rdb-reader.ts";

const majors = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 };
/** Redis' own: a string that gets the next number, and the number of such a string. */
const [definingTag, referringTag] = [6, 7];
const constants: Readonly<Record<number, string>> = { 20: "false", 21: "true", 22: "null" };

type ReadNumber = (view: DataView, at: number) => bigint | number;

const scratch = new DataView(new ArrayBuffer(4));

/** The upper half of a float of 32 bits. */
function brainFloat(bits: number): number {
  scratch.setUint32(0, bits << 16);
  return scratch.getFloat32(0);
}

function roundToBrainFloat(value: number): number {
  scratch.setFloat32(0, value);
  const bits = scratch.getUint32(0);
  return brainFloat((bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16);
}

/** With the fewest digits that give the same narrow float, as Redis shows it. */
function shortest(value: number, round: (value: number) => number): number {
  for (let digits = 1; digits < 10 && value !== 0; digits++) {
    const short = Number(value.toPrecision(digits));
    if (round(short) === value) {
      return short;
    }
  }
  return value;
}

/** By their tags (RFC 8746), all little endian. The last one is Redis' own. */
const typedArrays = new Map<number, readonly [elementBytes: number, read: ReadNumber]>([
  [64, [1, (view, at) => BigInt(view.getUint8(at))]],
  [69, [2, (view, at) => BigInt(view.getUint16(at, true))]],
  [70, [4, (view, at) => BigInt(view.getUint32(at, true))]],
  [71, [8, (view, at) => view.getBigUint64(at, true)]],
  [72, [1, (view, at) => BigInt(view.getInt8(at))]],
  [77, [2, (view, at) => BigInt(view.getInt16(at, true))]],
  [78, [4, (view, at) => BigInt(view.getInt32(at, true))]],
  [79, [8, (view, at) => view.getBigInt64(at, true)]],
  [84, [2, (view, at) => shortest(view.getFloat16(at, true), Math.f16round)]],
  [85, [4, (view, at) => shortest(view.getFloat32(at, true), Math.fround)]],
  [86, [8, (view, at) => view.getFloat64(at, true)]],
  [0x10000, [2, (view, at) => shortest(brainFloat(view.getUint16(at, true)), roundToBrainFloat)]],
]);

/** All that is left of `reader`. Throws RdbFormatError. */
export function readCborAsJson(reader: RdbReader): string {
  const text = new CborReader(reader).value(0);
  reader.end();
  return text;
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

function fail(): never {
  throw new RdbFormatError("a JSON document is damaged");
}

class CborReader {
  readonly #reader: RdbReader;
  readonly #defined: string[] = [];

  constructor(reader: RdbReader) {
    this.#reader = reader;
  }

  value(depth: number): string {
    const reader = this.#reader;
    const first = reader.byte();
    reader.meter?.unpack(1, 0);
    if (first >>> 5 === majors.simple) {
      return constants[first & 31] ?? textOfNumber(this.#float(first & 31));
    }
    const argument = this.#argument(first);
    const count = Number(argument);
    switch (depth > depthMax + 1 ? undefined : first >>> 5) {
      case majors.unsigned:
        return String(argument);
      case majors.negative:
        return String(-1n - argument);
      case majors.text:
        return JSON.stringify(fromUtf8Exactly(reader.bytes(count)));
      case majors.array:
        return `[${this.#joined(count, () => this.value(depth + 1))}]`;
      case majors.map:
        return `{${this.#joined(count, () => `${this.value(depth + 1)}:${this.value(depth + 1)}`)}}`;
      case majors.tag:
        return this.#tagged(count, depth);
      default:
        return fail();
    }
  }

  #argument(first: number): bigint {
    const rest = first & 31;
    if (rest < 24) {
      return BigInt(rest);
    }
    return this.#reader
      .bytes(rest < 28 ? 2 ** (rest - 24) : fail())
      .reduce((sum, byte) => sum * 256n + BigInt(byte), 0n);
  }

  #float(form: number): number {
    const view = viewOf(this.#reader.bytes(form >= 25 && form <= 27 ? 2 ** (form - 24) : fail()));
    return form === 25 ? view.getFloat16(0) : form === 26 ? view.getFloat32(0) : view.getFloat64(0);
  }

  #tagged(tag: number, depth: number): string {
    if (tag === definingTag) {
      const text = this.value(depth + 1);
      this.#defined.push(text);
      return text;
    }
    if (tag === referringTag) {
      const text = this.#defined[Number(this.value(depth + 1))] ?? fail();
      this.#reader.meter?.unpack(0, 2 * text.length);
      return text;
    }
    const [elementBytes, read] = typedArrays.get(tag) ?? fail();
    const first = this.#reader.byte();
    const view = viewOf(
      this.#reader.bytes(first >>> 5 === majors.bytes ? Number(this.#argument(first)) : fail()),
    );
    const count = view.byteLength % elementBytes === 0 ? view.byteLength / elementBytes : fail();
    this.#reader.meter?.unpack(2 * count, 0);
    return `[${this.#joined(count, (at) => textOfNumber(read(view, at * elementBytes)))}]`;
  }

  #joined(count: number, item: (at: number) => string): string {
    const items: string[] = [];
    while (items.length < count) {
      items.push(item(items.length));
    }
    const text = items.join(",");
    this.#reader.meter?.unpack(0, text.length >>> 3);
    return text;
  }
}
