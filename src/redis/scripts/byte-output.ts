// Bytes that are written one after the other, for a string of a script.

import { ByteWriter } from "../byte-writer.ts";
import { heapBytesMax } from "./lua-heap.ts";
import { LuaError } from "./lua-error.ts";

export class ByteOutput extends ByteWriter {
  protected override extend(count: number): number {
    if (this.length + count > heapBytesMax) {
      throw new LuaError("resulting string too large");
    }
    return super.extend(count);
  }
}
