// Appends to the segment in use. Each write is durable when it returns.
//
// Where it is known to pay, writes bypass the page cache (docs/architecture/README.md). They then
// consist of whole blocks: the last block of the log is written again with the new bytes behind its
// own, and zeros behind these. The disk gets the same blocks as it would from the page cache, so a
// crash leaves the same either way.

import { constants } from "node:fs";
import { statfs } from "node:fs/promises";
import { errorCode } from "../durable-files.ts";
import { blockBytes } from "./wal-codec.ts";
import { closeSegment, hasHoles, openSegment, statSegment, writeDurably } from "./wal-segments.ts";

/** Where batches are larger on average, the page cache is faster. */
const directBatchBytesMax = 32 * 1024;
/** So many smaller batches in a row show that the load has changed. */
export const smallBatchesMin = 64;
/** A larger batch takes several writes. */
const stagingBytes = 2 * 1024 * 1024;
/** ext4 and XFS (statfs(2)). Others may ignore the flag, or give it another meaning. */
const directFileSystems: ReadonlySet<number> = new Set([0xef53, 0x5846_5342]);

export class SegmentWriter {
  /** Writes through the page cache. */
  readonly file: number;
  /** Of the file as it is: an older release may have made it ahead, in another size. */
  readonly sizeBytes: number;
  #direct: DirectFile | undefined;
  /**
   * How many more small batches turn this segment to direct writes. Large ones do not turn it back:
   * a cached write would then depend on the page cache having dropped its old copy of the block.
   */
  #smallBatchesLeft = 0;

  private constructor(file: number, sizeBytes: number, direct: DirectFile | undefined) {
    this.file = file;
    this.sizeBytes = sizeBytes;
    this.#direct = direct;
  }

  /**
   * `lastBlock` has the segment's bytes from the last boundary of a block up to its end so far.
   * `batchBytes` is the size of recent batches.
   */
  static async open(path: string, lastBlock: Uint8Array, batchBytes = 0): Promise<SegmentWriter> {
    const file = await openSegment(path);
    try {
      const [stats, isKnown] = await Promise.all([statSegment(file), takesDirect(path)]);
      const hasWholeBlocks = stats.size % blockBytes === 0 && !hasHoles(stats);
      const direct = isKnown && hasWholeBlocks ? await DirectFile.open(path, lastBlock) : undefined;
      const writer = new SegmentWriter(file, stats.size, direct);
      writer.#smallBatchesLeft = batchBytes > directBatchBytesMax ? smallBatchesMin : 0;
      return writer;
    } catch (error) {
      await closeSegment(file);
      throw error;
    }
  }

  get isDirect(): boolean {
    return this.#direct !== undefined && this.#smallBatchesLeft === 0;
  }

  /**
   * `offset` is where the write before it has ended. Unless `isDirect`, `bytes` may have padding up
   * to the end of their last block, which the next write covers.
   */
  async append(bytes: Uint8Array, offset: number): Promise<void> {
    if (this.#smallBatchesLeft > 0) {
      this.#direct?.keepLastBlock(bytes, offset);
      const isSmall = bytes.length <= directBatchBytesMax;
      this.#smallBatchesLeft = isSmall ? this.#smallBatchesLeft - 1 : smallBatchesMin;
    } else if (this.#direct !== undefined) {
      try {
        await this.#direct.append(bytes, offset);
        return;
      } catch (error) {
        throwUnlessRefused(error);
        await this.#closeDirect();
      }
    }
    await writeDurably(this.file, bytes, offset);
  }

  async close(): Promise<void> {
    await Promise.all([this.#closeDirect(), closeSegment(this.file)]);
  }

  async #closeDirect(): Promise<void> {
    const direct = this.#direct;
    this.#direct = undefined;
    await direct?.close();
  }
}

async function takesDirect(path: string): Promise<boolean> {
  const found = await statfs(path).catch(() => undefined);
  return process.platform === "linux" && found !== undefined && directFileSystems.has(found.type);
}

/**
 * EINVAL refuses the flag or the alignment (open(2), write(2)). It says nothing about the disk, so
 * writing through the page cache instead is not the forbidden retry.
 */
function throwUnlessRefused(error: unknown): void {
  if (errorCode(error) !== "EINVAL") {
    throw error;
  }
}

class DirectFile {
  readonly #file: number;
  /**
   * V8 maps the pages of a resizable buffer by themselves, so it is aligned as no other is. It must
   * never shrink (docs/decisions/memory.md).
   */
  readonly #memory = new ArrayBuffer(stagingBytes, { maxByteLength: stagingBytes });
  /** Between writes it begins with the log's last block. */
  readonly #staged = new Uint8Array(this.#memory, 0, stagingBytes);

  private constructor(file: number, lastBlock: Uint8Array) {
    this.#file = file;
    this.#staged.set(lastBlock);
  }

  static async open(path: string, lastBlock: Uint8Array): Promise<DirectFile | undefined> {
    try {
      return new DirectFile(await openSegment(path, constants.O_DIRECT), lastBlock);
    } catch (error) {
      throwUnlessRefused(error);
      return undefined;
    }
  }

  async append(bytes: Uint8Array, offset: number): Promise<void> {
    const staged = this.#staged;
    for (let from = 0; from < bytes.length;) {
      const keptBytes = (offset + from) % blockBytes;
      const piece = bytes.subarray(from, from + stagingBytes - keptBytes);
      const end = keptBytes + piece.length;
      const paddedEnd = Math.ceil(end / blockBytes) * blockBytes;
      staged.set(piece, keptBytes);
      staged.fill(0, end, paddedEnd);
      await writeDurably(this.#file, staged.subarray(0, paddedEnd), offset + from - keptBytes);
      staged.copyWithin(0, end - (end % blockBytes), end);
      from += piece.length;
    }
  }

  /** Follows a write that was made through the page cache. */
  keepLastBlock(bytes: Uint8Array, offset: number): void {
    const lastBlockStart = Math.floor((offset + bytes.length - 1) / blockBytes) * blockBytes;
    const from = Math.max(offset, lastBlockStart);
    this.#staged.set(bytes.subarray(from - offset), from - lastBlockStart);
  }

  close(): Promise<void> {
    return closeSegment(this.#file);
  }
}
