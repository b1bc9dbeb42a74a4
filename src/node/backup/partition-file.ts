// A scratch file to which records of many partitions are appended in any order, and from which each
// partition is then read by itself. Records are buffered in chunks, each of one partition.

import { concatBytes, emptyBytes, partOf, StorageError } from "../../base/index.ts";
import { checksum, type ScratchFile } from "../../storage/index.ts";

/** For the chunks that are being filled. */
const memoryBytes = 16 * 1024 * 1024;
const chunkBytesMin = 4 * 1024;
const chunkBytesMax = 256 * 1024;
const writeBytesMin = 1024 * 1024;

interface Chunk {
  readonly offset: number;
  readonly length: number;
  readonly checksum: number;
}

interface Partition {
  readonly chunks: Chunk[];
  filling: Uint8Array;
  length: number;
}

export class PartitionFile {
  readonly #file: ScratchFile;
  readonly #partitions: readonly Partition[];
  readonly #chunkBytes: number;
  /** Those with a record beyond that size. It must not wait there: all might have one. */
  readonly #large: Partition[] = [];
  /** Chunks that are to be written behind `#writtenBytes`. */
  #filled: Uint8Array[] = [];
  #filledBytes = 0;
  #writtenBytes = 0;

  constructor(file: ScratchFile, count: number) {
    this.#file = file;
    this.#partitions = Array.from({ length: count }, () => ({
      chunks: [],
      filling: emptyBytes,
      length: 0,
    }));
    const shareBytes = Math.floor(memoryBytes / count);
    this.#chunkBytes = Math.max(chunkBytesMin, Math.min(chunkBytesMax, shareBytes));
  }

  /** Space for a record, to be filled before the next call. */
  append(index: number, sizeBytes: number): Uint8Array {
    const partition = this.#partitions[index] as Partition;
    if (partition.length + sizeBytes > partition.filling.length) {
      this.#endChunk(partition);
      partition.filling = new Uint8Array(Math.max(this.#chunkBytes, sizeBytes));
    }
    if (sizeBytes >= this.#chunkBytes) {
      this.#large.push(partition);
    }
    partition.length += sizeBytes;
    return partOf(partition.filling, partition.length - sizeBytes, partition.length);
  }

  /** Writes the chunks that are full, if that is worth a write. */
  async writeFilled(): Promise<void> {
    this.#large.splice(0).forEach((partition) => this.#endChunk(partition));
    if (this.#filledBytes >= writeBytesMin) {
      await this.#write();
    }
  }

  async writeRest(): Promise<void> {
    for (const partition of this.#partitions) {
      this.#endChunk(partition);
      await this.writeFilled();
    }
    await this.#write();
  }

  /** The chunks of a partition, each with whole records. */
  async *read(index: number): AsyncGenerator<Uint8Array> {
    for (const { offset, length, checksum: expected } of (this.#partitions[index] as Partition)
      .chunks) {
      const bytes = await this.#file.read(offset, length);
      if (checksum(bytes) !== expected) {
        throw new StorageError(`a scratch file does not match its checksum at offset ${offset}`);
      }
      yield bytes;
    }
  }

  #endChunk(partition: Partition): void {
    const { filling, length } = partition;
    if (length > 0) {
      const bytes = partOf(filling, 0, length);
      const offset = this.#writtenBytes + this.#filledBytes;
      partition.chunks.push({ offset, length, checksum: checksum(bytes) });
      this.#filled.push(bytes);
      this.#filledBytes += length;
    }
    partition.filling = emptyBytes;
    partition.length = 0;
  }

  async #write(): Promise<void> {
    await this.#file.write(this.#writtenBytes, concatBytes(this.#filled));
    this.#writtenBytes += this.#filledBytes;
    this.#filled = [];
    this.#filledBytes = 0;
  }
}
