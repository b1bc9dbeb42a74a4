// A temporary limit for writes while the data is evicted down to a lowered limit.
//
// That may take minutes, and Redis takes writes meanwhile. So the limit falls from the size of the
// data by half of what is evicted, and writes get the other half.

import { reserveBytesOf } from "./eviction.ts";

export class FallingLimit {
  /** 0 while it is not in force. */
  bytesMax = 0;
  #sizeBytes = 0;

  /** Must be called after each change of the data. `targetBytes` is the limit that was set. */
  follow(sizeBytes: number, targetBytes: number, hasEvicted: boolean): void {
    const beforeBytes = this.#sizeBytes;
    this.#sizeBytes = sizeBytes;
    const evictedBytes = hasEvicted ? Math.max(0, beforeBytes - sizeBytes) : 0;
    if (this.bytesMax === 0 && evictedBytes > 0 && sizeBytes >= targetBytes) {
      this.bytesMax = beforeBytes;
    }
    // What nobody writes is not saved up for later.
    const bytesMax = Math.min(
      this.bytesMax - evictedBytes / 2,
      sizeBytes + reserveBytesOf(targetBytes),
    );
    this.bytesMax = targetBytes > 0 && bytesMax > targetBytes ? bytesMax : 0;
  }
}
