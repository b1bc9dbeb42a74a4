// A ByteWriter for the strings that Lua's libraries build, bounded by Lua's heap. Every NaN gets
// the same bits on all processors.

import { ByteWriter } from "../../../../base/index.ts";
import { textBytesMax } from "../lua-heap.ts";
import { LuaLimitError } from "../lua-error.ts";

/** By their sizes: the bits of 0/0 on x86-64. ARM makes it without the sign. */
const nanBits = { 4: 0xffc0_0000n, 8: 0xfff8_0000_0000_0000n } as const;

export class ByteOutput extends ByteWriter {
  override float(value: number, size: 4 | 8, isLittleEndian: boolean): void {
    if (Number.isNaN(value)) {
      this.integer(nanBits[size], size, isLittleEndian);
    } else {
      super.float(value, size, isLittleEndian);
    }
  }

  protected override extend(count: number): number {
    if (this.length + count > textBytesMax) {
      throw new LuaLimitError("resulting string too large");
    }
    return super.extend(count);
  }
}
