// The cursor over RDB data, with the meter that counts what it unpacks as work.

import { ByteReader } from "../../../base/index.ts";

/** The input is not valid RDB. */
export class RdbFormatError extends Error {
  override name = "RdbFormatError";
}

/** Is told what is about to be unpacked, and may throw to prevent that. */
export interface UnpackingMeter {
  /** Elements are unpacked and checked as they are walked, which is possible once. */
  readonly isLazy?: boolean;
  unpack(elements: number, bytes: number): void;
}

export class RdbReader extends ByteReader {
  readonly meter: UnpackingMeter | undefined;

  constructor(bytes: Uint8Array, meter?: UnpackingMeter) {
    super(bytes, RdbFormatError);
    this.meter = meter;
  }
}
