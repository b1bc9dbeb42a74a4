// What the data store keeps under one key of the engine: a page, or a large value.

/** What the objects for a block take in V8's heap and in the allocator. */
const overheadBytes = 400;

export class Block {
  id: number;
  /** The number of the checkpoint that has written it, or will. 0 for a value that was loaded. */
  stamp: number;
  bytes: Uint8Array;
  /** Since eviction last came by. */
  isUsed = true;
  /** What the cache has counted for it. */
  countedBytes = 0;

  constructor(id: number, stamp: number, bytes: Uint8Array) {
    this.id = id;
    this.stamp = stamp;
    this.bytes = bytes;
  }

  get memoryBytes(): number {
    return this.bytes.length + overheadBytes;
  }

  /** The record for the engine. Its bytes stay as they are until the checkpoint is written. */
  seal(): Uint8Array {
    return this.bytes;
  }

  /** It has left the cache. */
  release(): void {}
}
