// A Bloom filter in a collection. Its header (shape.ts) is the element with the empty name. The
// bits of all layers follow each other, in blocks under their numbers (4 bytes). A block that was
// never written is zero and takes no space, and an item touches one block for each hash at most.

import { emptyBytes, readU32, writeU32 } from "../../../../base/index.ts";
import {
  bloomType,
  type Collection,
  type CollectionState,
  type Database,
  joinedBytesMax,
  TooMuchWork,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply } from "../../resp/reply.ts";
import { murmurHash, type Word } from "../murmur-hash.ts";
import {
  addLayer,
  type BloomShape,
  headerOf,
  isScaling,
  type Layer,
  shapeOfHeader,
  totalOf,
} from "./shape.ts";
import type { RdbBloomFilter } from "../../rdb/module-values.ts";

const blockBytes = 256;
const stepsPerBit = 25;
const firstSeed: Word = { high: 0xc6a4a793, low: 0x5bd1e995 };

const isFull = new ErrorReply("ERR non scaling filter is full");
const cannotGrow = new ErrorReply("ERR problem inserting into filter");

type Hashes = readonly [first: bigint, step: bigint];

export class BloomFilter implements CollectionState {
  readonly shape: BloomShape;
  readonly #elements: Collection;
  /** Those that were used in this transaction, by number. */
  readonly #blocks = new Map<number, Uint8Array>();
  readonly #changed = new Set<number>();
  #isHeaderChanged = false;

  private constructor(elements: Collection, shape: BloomShape) {
    this.#elements = elements;
    this.shape = shape;
    elements.state = this;
  }

  /** Undefined when there is no such key. Throws WrongTypeError. */
  static open(database: Database, key: Uint8Array): BloomFilter | undefined {
    const elements = database.collection(key, bloomType);
    if (elements.state instanceof BloomFilter) {
      return elements.state;
    }
    const shape = shapeOfHeader(elements.get(emptyBytes) ?? emptyBytes);
    return shape && new BloomFilter(elements, shape);
  }

  /** No bit is set. It replaces a filter, whose deadline stays. Throws WrongTypeError. */
  static create(database: Database, key: Uint8Array, shape: BloomShape): BloomFilter {
    const elements = database.collection(key, bloomType);
    elements.clear();
    elements.set(emptyBytes, headerOf(shape));
    return new BloomFilter(elements, shape);
  }

  has(item: Uint8Array): boolean {
    return this.#has(this.#hashesOf(item));
  }

  /** Whether the item is new, or why it cannot be added. */
  add(item: Uint8Array): boolean | ErrorReply {
    const { shape } = this;
    const hashes = this.#hashesOf(item);
    if (this.#has(hashes)) {
      return false;
    }
    const { itemCount, capacity, errorRate } = shape.layers.at(-1) as Layer;
    if (itemCount >= capacity && !isScaling(shape)) {
      return isFull;
    }
    if (itemCount >= capacity && !addLayer(shape, capacity * shape.expansion, errorRate / 2)) {
      return cannotGrow;
    }
    const last = shape.layers.at(-1) as Layer;
    const start = totalOf(shape, "sizeBytes") - last.sizeBytes;
    this.#everyBit(last, start, hashes, (offset, mask) => {
      const number = Math.floor(offset / blockBytes);
      if (!this.#isSet(offset, mask)) {
        (this.#changedBlock(number)[offset % blockBytes] as number) |= mask;
      }
      return true;
    });
    last.itemCount++;
    this.#isHeaderChanged = true;
    return true;
  }

  /** The bits of all layers from the byte `start` up to `end`. */
  read(start: number, end: number): Uint8Array {
    this.#elements.work.keep(0, end - start);
    this.store();
    const bytes = new Uint8Array(end - start);
    const [first, next] = [Math.floor(start / blockBytes), Math.ceil(end / blockBytes)];
    for (const { key, value } of this.#elements.walk(nameOf(first), nameOf(next))) {
      const at = readU32(key, 0) * blockBytes - start;
      bytes.set(value.subarray(Math.max(0, -at), bytes.length - at), Math.max(0, at));
    }
    return bytes;
  }

  /** Throws TooMuchWork for one that must be read in parts. */
  whole(): RdbBloomFilter {
    const { shape } = this;
    if (totalOf(shape, "sizeBytes") > joinedBytesMax) {
      throw new TooMuchWork("too much of a Bloom filter is read at once");
    }
    let end = 0;
    const bits = shape.layers.map(({ sizeBytes }) => this.read(end, (end += sizeBytes)));
    return { type: "bloom", shape, bits };
  }

  write(start: number, bytes: Uint8Array): void {
    this.#elements.work.read(0, bytes.length);
    for (let at = 0; at < bytes.length;) {
      const [number, from] = [Math.floor((start + at) / blockBytes), (start + at) % blockBytes];
      const part = bytes.subarray(at, at + blockBytes - from);
      const block = this.#block(number);
      if (part.some((byte, index) => byte !== block[from + index])) {
        this.#changedBlock(number).set(part, from);
      }
      at += part.length;
    }
  }

  store(): void {
    if (this.#isHeaderChanged) {
      this.#isHeaderChanged = false;
      this.#elements.set(emptyBytes, headerOf(this.shape));
    }
    for (const number of Uint32Array.from(this.#changed).sort()) {
      const block = this.#block(number);
      this.#elements.set(nameOf(number), block.subarray(0, block.findLastIndex(Boolean) + 1));
    }
    this.#changed.clear();
  }

  #hashesOf(item: Uint8Array): Hashes {
    this.#elements.work.read(1, 4 * item.length);
    const first = murmurHash(item, firstSeed);
    return [integerOf(first), integerOf(murmurHash(item, first))];
  }

  #has(hashes: Hashes): boolean {
    let start = 0;
    return this.shape.layers.some((layer) => {
      const isThere = this.#everyBit(layer, start, hashes, this.#isSet);
      start += layer.sizeBytes;
      return isThere;
    });
  }

  /** `start` is the first byte of the layer. */
  #everyBit(
    { hashCount, bitsPower, sizeBytes }: Layer,
    start: number,
    [first, step]: Hashes,
    test: (offset: number, mask: number) => boolean,
  ): boolean {
    const bitCount = BigInt(bitsPower === 0 ? 8 * sizeBytes : 2 ** bitsPower);
    for (let [left, hash] = [hashCount, first]; left > 0; left--) {
      this.#elements.work.spend(stepsPerBit);
      const bit = Number(hash % bitCount);
      if (!test(start + Math.floor(bit / 8), 1 << (bit % 8))) {
        return false;
      }
      hash = BigInt.asUintN(64, hash + step);
    }
    return true;
  }

  readonly #isSet = (offset: number, mask: number): boolean =>
    ((this.#block(Math.floor(offset / blockBytes))[offset % blockBytes] ?? 0) & mask) !== 0;

  /** What it lacks at its end is zero. */
  #block(number: number): Uint8Array {
    let block = this.#blocks.get(number);
    if (block === undefined) {
      this.#elements.work.hold(1);
      block = this.#elements.get(nameOf(number)) ?? emptyBytes;
      this.#blocks.set(number, block);
    }
    return block;
  }

  #changedBlock(number: number): Uint8Array {
    if (!this.#changed.has(number)) {
      this.#elements.work.keep(1, blockBytes);
      const copy = new Uint8Array(blockBytes);
      copy.set(this.#block(number));
      this.#blocks.set(number, copy);
      this.#changed.add(number);
      this.#elements.isChanged = true;
    }
    return this.#block(number);
  }
}

function integerOf({ high, low }: Word): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

function nameOf(number: number): Uint8Array {
  const name = new Uint8Array(4);
  writeU32(name, 0, number);
  return name;
}
