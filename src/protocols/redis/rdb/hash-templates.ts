// Hashes that share the names of their fields, from Redis 8.10 on. A saved file has the names once,
// as a template with a number. A dump has them in front of the values.

import { concatBytes } from "../../../base/index.ts";
import type { HashField } from "../../../state/keyspace/index.ts";
import { integerOf } from "../commands/arguments/arguments.ts";
import { RdbReader, RdbFormatError } from "./rdb-reader.ts";
import { readElements } from "./elements.ts";
import { readListpack } from "./packed-elements.ts";
import { readLength, readMany, readPacked, readString } from "./strings.ts";

/** The first byte of a value. Packed values follow the number of their template in a listpack. */
export const templateKinds = {
  packed: 29,
  packedInFile: 30,
  plain: 31,
  plainInFile: 32,
} as const;

/** How a dump has the names. */
const packedNames = 0;
const plainNames = 1;

function readNames(reader: RdbReader): Iterable<Uint8Array> {
  switch (readLength(reader)) {
    case packedNames:
      return readListpack(readPacked(reader));
    case plainNames:
      return readMany(reader, readString);
    default:
      throw new RdbFormatError("the fields of a template are of an unknown kind");
  }
}

/** Behind the kind of a dump. */
export function* readTemplateHash(reader: RdbReader, kind: number): Generator<HashField, void> {
  const names = readElements(reader, readNames);
  const packed = kind === templateKinds.packed ? readListpack(readPacked(reader)) : undefined;
  packed?.next();
  for (const field of names) {
    const value = packed === undefined ? readString(reader) : packed.next().value;
    if (value === undefined) {
      throw new RdbFormatError("an element lacks its value");
    }
    yield { field, value, deadlineMs: 0 };
  }
  if (packed?.next().done === false) {
    throw new RdbFormatError("a hash has more values than its template has fields");
  }
}

/** Those of one file. */
export class HashTemplates {
  /** How many names each has, and the names, as they are written. */
  readonly #names = new Map<number, Uint8Array>();

  add(number: number, names: Uint8Array): void {
    this.#names.set(number, names);
  }

  fieldCount(number: number): number {
    return readLength(new RdbReader(this.#get(number)));
  }

  /** Of packed values as they are written. */
  numberOf(values: Uint8Array): number {
    const [first] = readListpack(readPacked(new RdbReader(values)));
    return Number(first && integerOf(first));
  }

  /** What a dump has for these values. */
  withNames(kind: number, number: number, values: Uint8Array): Uint8Array {
    return concatBytes([Uint8Array.of(kind, plainNames), this.#get(number), values]);
  }

  #get(number: number): Uint8Array {
    const names = this.#names.get(number);
    if (names === undefined) {
      throw new RdbFormatError(`a hash has the template ${number}, which is missing`);
    }
    return names;
  }
}
