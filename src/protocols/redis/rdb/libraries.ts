// Function libraries in RDB: their source texts in sequence, as in FUNCTION DUMP and in files.

import { concatBytes } from "../../../base/index.ts";
import { RdbReader, RdbFormatError, type UnpackingMeter } from "./rdb-reader.ts";
import { readString, stringBytes } from "./strings.ts";

/** Precedes each library. */
export const libraryOpcode = 245;

export function libraryBytes(codes: readonly Uint8Array[]): Uint8Array {
  return concatBytes(codes.flatMap((code) => [Uint8Array.of(libraryOpcode), ...stringBytes(code)]));
}

/** Throws RdbFormatError. */
export function readLibraries(bytes: Uint8Array, meter?: UnpackingMeter): readonly Uint8Array[] {
  const reader = new RdbReader(bytes, meter);
  const codes: Uint8Array[] = [];
  while (reader.left > 0) {
    if (reader.byte() !== libraryOpcode) {
      throw new RdbFormatError("given type is not a function");
    }
    meter?.unpack(1, 0);
    codes.push(readString(reader));
  }
  return codes;
}
