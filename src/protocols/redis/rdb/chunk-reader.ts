// Reads a file of any size in chunks, and computes its checksum.

import { emptyBytes } from "../../../base/index.ts";
import { RdbFormatError } from "./rdb-reader.ts";
import { Checksum } from "./checksum.ts";

/** Fills `into` from its start; gives how many bytes there were, 0 at the end. */
export type ReadChunk = (into: Uint8Array) => number;

const chunkBytes = 256 * 1024;
/** Of one value as it is saved, which is held in memory. */
const keptBytesMax = 2_000_000_000;

/** The bytes of a file one after the other. */
export class ChunkReader {
  readonly #read: ReadChunk;
  readonly #chunk = new Uint8Array(chunkBytes);
  readonly #checksum = new Checksum();
  #at = 0;
  #end = 0;
  /** What `keep` has copied of earlier chunks; undefined while it copies nothing. */
  #kept: Uint8Array[] | undefined;
  #keptBytes = 0;
  #keptFrom = 0;

  constructor(read: ReadChunk) {
    this.#read = read;
  }

  byte(): number {
    if (this.#at === this.#end) {
      this.#advance();
    }
    return this.#chunk[this.#at++] as number;
  }

  /** Undefined at the end. Nothing is read after it. */
  byteOrNone(): number | undefined {
    if (this.#at < this.#end) {
      return this.#chunk[this.#at];
    }
    return this.#read(this.#chunk) === 0 ? undefined : this.#chunk[0];
  }

  /** A few bytes. */
  bytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => this.byte());
  }

  skip(length: number): void {
    for (let left = length; left > 0;) {
      if (this.#at === this.#end) {
        this.#advance();
      }
      const step = Math.min(left, this.#end - this.#at);
      this.#at += step;
      left -= step;
    }
  }

  /** The bytes that `pass` consumes, behind `head`; undefined if they are too many. */
  keep(pass: () => void, head: Uint8Array = emptyBytes): Uint8Array | undefined {
    const kept = [head];
    this.#kept = kept;
    this.#keptBytes = 0;
    this.#keptFrom = this.#at;
    pass();
    this.#kept = undefined;
    const last = this.#chunk.subarray(this.#keptFrom, this.#at);
    kept.push(last);
    return this.#keptBytes + last.length > keptBytesMax ? undefined : Buffer.concat(kept);
  }

  /** Of everything up to here. */
  checksum(): Uint8Array {
    this.#checksum.update(this.#chunk.subarray(0, this.#at));
    return this.#checksum.bytes;
  }

  #copy(): void {
    if (this.#kept === undefined) {
      return;
    }
    this.#keptBytes += this.#at - this.#keptFrom;
    if (this.#keptBytes > keptBytesMax) {
      this.#kept.length = 0;
    } else {
      this.#kept.push(this.#chunk.slice(this.#keptFrom, this.#at));
    }
  }

  #advance(): void {
    this.#copy();
    this.#checksum.update(this.#chunk.subarray(0, this.#end));
    this.#keptFrom = 0;
    this.#at = 0;
    this.#end = this.#read(this.#chunk);
    if (this.#end === 0) {
      throw new RdbFormatError("it ends too early");
    }
  }
}
