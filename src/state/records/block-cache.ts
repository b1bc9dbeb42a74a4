// The write-back cache: the blocks in memory, those that the next checkpoint must write or delete,
// and those that an operation has missed. Clean blocks are evicted by the CLOCK algorithm.

import { CorruptionError, emptyBytes } from "../../base/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";
import { type LoadedRecord, MissingRecords, type RecordSource } from "../paging/index.ts";
import { Block } from "./block.ts";
import { blockKey, idOfKey } from "./engine-keys.ts";
import type { Frames } from "./frames.ts";
import { Page } from "./page.ts";

/** An operation looks no further for what it misses. */
const missingBlocksMax = 1024;
const missingBytesMax = 16 * 1024 * 1024;
const pageBytesUsual = 3 * 1024;

/** Stands for a block that the engine did not have. */
class Absent extends Block {}

const isPage = (id: number): boolean => id % 2 === 0;

export class BlockCache {
  /** The number of the next checkpoint. Blocks that have it are dirty. */
  stamp: number;
  /** Even. A value gets the odd number behind it. */
  nextId: number;
  source: RecordSource | undefined;
  memoryBytes = 0;
  dirtyBytes = 0;
  readonly frames: Frames;
  /** Takes the pages that the source gives. */
  readonly #scratch: Uint8Array;
  /** Of the checkpoint that is being written. */
  #writingBytes = 0;
  #writtenStamp: number;
  /** The engine has no block from here on. */
  #unwrittenId: number;
  readonly #blocks = new Map<number, Block>();
  #hand = this.#blocks.values();
  readonly #dirty = new Set<Block>();
  #freed: number[] = [];
  /** For blocks that were read exactly: the checkpoint that the engine had then. */
  readonly #exactAt = new WeakMap<Block, number>();
  #missing: Uint8Array[] = [];
  #missingBytes = 0;
  #isRepeated = false;

  constructor(writtenStamp: number, nextId: number, frames: Frames) {
    this.frames = frames;
    this.#scratch = frames.take(1);
    this.#writtenStamp = writtenStamp;
    this.stamp = writtenStamp + 1;
    this.nextId = nextId;
    this.#unwrittenId = nextId;
  }

  get writtenStamp(): number {
    return this.#writtenStamp;
  }

  get hasChanges(): boolean {
    return this.#dirty.size > 0 || this.#freed.length > 0;
  }

  /** The page if it is in memory. */
  peek(id: number, stamp: number): Page | undefined {
    const block = this.#blocks.get(id);
    return block?.stamp === stamp ? (block as Page) : undefined;
  }

  /** Undefined if it is missing, which `takeMissing` then tells. */
  page(id: number, stamp: number): Page | undefined {
    const block = this.#blocks.get(id);
    if (block?.stamp === stamp) {
      block.isUsed = true;
      return block as Page;
    }
    return this.#miss(id, stamp, pageBytesUsual) as Page | undefined;
  }

  /** The same for a value. */
  value(id: number, lengthBytes: number): Uint8Array | undefined {
    const block = this.#blocks.get(id);
    if (block !== undefined && !(block instanceof Absent)) {
      block.isUsed = true;
      return block.bytes;
    }
    return this.#miss(id, 0, lengthBytes)?.bytes;
  }

  get isMissingAny(): boolean {
    return this.#missing.length > 0;
  }

  get isMissingEnough(): boolean {
    return this.#missing.length >= missingBlocksMax || this.#missingBytes >= missingBytesMax;
  }

  /** To be thrown once something is missing. */
  takeMissing(): MissingRecords {
    const missing = new MissingRecords(this.#missing, this.#isRepeated, this.#missingBytes);
    this.#missing = [];
    this.#missingBytes = 0;
    this.#isRepeated = false;
    return missing;
  }

  #miss(id: number, stamp: number, sizeBytes: number): Block | undefined {
    const keys = [blockKey(id)];
    if (!this.#blocks.has(id) && !this.isMissingAny) {
      const [record] =
        this.source?.({ keys, isRepeated: false }, isPage(id) ? this.#scratch : undefined) ?? [];
      if (record !== undefined) {
        const block = this.#install(record, this.#writtenStamp);
        if (block.stamp === stamp) {
          return block;
        }
      }
    }
    const other = this.#blocks.get(id);
    if (other !== undefined) {
      if ((this.#exactAt.get(other) ?? -1) >= stamp) {
        throw new CorruptionError(
          other instanceof Absent
            ? `block ${id} of the data store is missing`
            : `page ${id} of the data store is of checkpoint ${other.stamp}, not of ${stamp}`,
        );
      }
      this.#drop(other);
      this.#isRepeated = true;
    }
    this.#missing.push(...keys);
    this.#missingBytes += sizeBytes;
    return undefined;
  }

  /** `writtenStamp` is that from when the records began to be read. They are checked when used. */
  load(records: readonly LoadedRecord[], writtenStamp: number): void {
    for (const record of records) {
      if (!this.#blocks.has(idOfKey(record.key))) {
        this.#install(record, writtenStamp);
      }
    }
  }

  #install({ key, value, isExact }: LoadedRecord, writtenStamp: number): Block {
    const id = idOfKey(key);
    const block =
      value === undefined
        ? new Absent(id, -1, emptyBytes)
        : isPage(id)
          ? Page.parse(id, value, this.frames)
          : new Block(id, 0, value);
    if (block.stamp >= this.stamp) {
      throw new CorruptionError(`page ${id} of the data store is newer than its root`);
    }
    if (isExact === true) {
      this.#exactAt.set(block, writtenStamp);
    }
    this.#blocks.set(id, block);
    this.measure(block);
    return block;
  }

  newPage(height: number): Page {
    const page = new Page(this.#takeId(), 0, height, this.frames);
    this.#blocks.set(page.id, page);
    this.makeDirty(page);
    return page;
  }

  /** Takes the bytes over, and returns the id. */
  newValue(bytes: Uint8Array): number {
    const block = new Block(this.#takeId() + 1, 0, bytes);
    this.#blocks.set(block.id, block);
    this.makeDirty(block);
    return block.id;
  }

  #takeId(): number {
    this.nextId += 2;
    return this.nextId - 2;
  }

  makeDirty(block: Block): void {
    if (block.stamp !== this.stamp) {
      block.stamp = this.stamp;
      this.#dirty.add(block);
      this.dirtyBytes += block.countedBytes;
    }
    this.measure(block);
  }

  /** Must be called when a block has got another frame. */
  measure(block: Block): void {
    const grownBytes = block.memoryBytes - block.countedBytes;
    block.countedBytes += grownBytes;
    this.memoryBytes += grownBytes;
    if (block.stamp === this.stamp) {
      this.dirtyBytes += grownBytes;
    }
  }

  /** Nothing refers to the block any more. */
  free(id: number): void {
    const block = this.#blocks.get(id);
    if (block !== undefined) {
      this.dirtyBytes -= this.#dirty.delete(block) ? block.countedBytes : 0;
      this.#drop(block);
    }
    if (id < this.#unwrittenId) {
      this.#freed.push(id);
    }
  }

  #drop(block: Block): void {
    this.#blocks.delete(block.id);
    this.memoryBytes -= block.countedBytes;
    block.release();
  }

  /** Adds all changes to a checkpoint, and returns their bytes. */
  collectChanges(operations: BatchOperation[]): number {
    let sizeBytes = 0;
    for (const block of this.#dirty) {
      const value = block.seal();
      this.measure(block);
      sizeBytes += value.length;
      operations.push({ kind: "put", key: blockKey(block.id), value, isApart: true });
    }
    for (const id of this.#freed) {
      operations.push({ kind: "delete", key: blockKey(id) });
    }
    this.#dirty.clear();
    this.#freed = [];
    this.#writingBytes = this.dirtyBytes;
    this.dirtyBytes = 0;
    this.#unwrittenId = this.nextId;
    this.stamp++;
    return sizeBytes;
  }

  changesWritten(): void {
    this.#writtenStamp = this.stamp - 1;
    this.#writingBytes = 0;
    this.frames.endLease();
  }

  /** Not within an operation. Clean blocks keep a share of the budget, however much is dirty. */
  trim(budgetBytes: number): void {
    const heldBytes = this.dirtyBytes + this.#writingBytes;
    const bytesMax = Math.max(budgetBytes, heldBytes + budgetBytes / 4);
    for (let rounds = 0; this.memoryBytes > bytesMax && rounds < 3;) {
      const { value: block } = this.#hand.next();
      if (block === undefined) {
        this.#hand = this.#blocks.values();
        rounds++;
      } else if (block.isUsed) {
        block.isUsed = false;
      } else if (block.stamp <= this.#writtenStamp) {
        this.#drop(block);
      }
    }
  }
}
