// Reads all values of the data store in key order, by an external sort, for a backup
// (docs/architecture/storage.md).
//
// Keys are ordered by a hash, and values by the time of their writing. Reading small values key by
// key would read a whole block for each. So they are sorted through a file instead:
//
//   1. The index is cut into partitions that fit into memory.
//   2. History is read once, and each value is appended to the partition of its key.
//   3. Each partition is read back. The index tells which values are current, and their order.

import {
  compareBytes,
  CorruptionError,
  emptyBytes,
  partOf,
  putBytes,
  readU32,
  readU64,
  writeU32,
  writeU64,
} from "../../base/index.ts";
import type { KeyRun, PutVisitor, ValueExport, ValueStore } from "../../state/mvcc/contract.ts";
import { positionName } from "../../state/mvcc/index.ts";
import type { EngineReader, Row } from "../../storage/engine/engine.ts";
import type { ScratchFile } from "../../storage/index.ts";
import { loading } from "../loading/loading.ts";
import { PartitionFile } from "./partition-file.ts";

const partitionKeysMax = 16_384;
const partitionBytesMax = 4 * 1024 * 1024;
/** It yields after this many values. */
const valuesAtOnce = 1_024;
/** A record of the file: revision 8, sub 4, length of the key 4 and of the value 4, key, value. */
const headBytes = 20;

export interface ValueSort {
  readonly view: EngineReader;
  /** Opened on `view`. */
  readonly store: ValueStore;
  /** Empty. */
  readonly file: ScratchFile;
  /** Yields to the event loop if that is due; rejects when the values are no longer wanted. */
  pause(): Promise<void>;
}

export async function* sortedValues(sort: ValueSort): AsyncGenerator<readonly Row[]> {
  const source = sort.store.beginValueExport();
  const current = new PositionFilter(sort.store.keyCount);
  const starts: Uint8Array[] = [];
  for (let start: Uint8Array | undefined = emptyBytes; start !== undefined;) {
    starts.push(start);
    const run = await readRun(sort, source, start);
    run.revisions.forEach((revision, at) => current.add(revision, run.subs[at] as number));
    start = run.next;
  }
  const partitions = new PartitionFile(sort.file, starts.length);
  await distribute(sort, source, partitions, (revision, sub, key, value) => {
    if (current.mayHave(revision, sub)) {
      const sizeBytes = headBytes + key.length + value.length;
      const record = partitions.append(partitionOf(starts, key), sizeBytes);
      writeU64(record, 0, revision);
      writeU32(record, 8, sub);
      writeU32(record, 12, key.length);
      writeU32(record, 16, value.length);
      putBytes(record, headBytes, key);
      putBytes(record, headBytes + key.length, value);
    }
  });
  for (const [partition, start] of starts.entries()) {
    const rows = await currentRows(await readRun(sort, source, start), partitions.read(partition));
    for (let from = 0; from < rows.length; from += valuesAtOnce) {
      await sort.pause();
      yield rows.slice(from, from + valuesAtOnce);
    }
  }
}

async function readRun(sort: ValueSort, source: ValueExport, start: Uint8Array): Promise<KeyRun> {
  await sort.pause();
  sort.store.trim();
  return loading(sort.view, sort.store, () =>
    source.keyRun(start, partitionKeysMax, partitionBytesMax),
  );
}

async function distribute(
  sort: ValueSort,
  source: ValueExport,
  partitions: PartitionFile,
  visitor: PutVisitor,
): Promise<void> {
  let values = 0;
  const counted: PutVisitor = (revision, sub, key, value) => {
    values++;
    visitor(revision, sub, key, value);
  };
  while (await loading(sort.view, sort.store, () => source.nextPuts(counted))) {
    sort.store.trim();
    await partitions.writeFilled();
    if (values >= valuesAtOnce) {
      values = 0;
      await sort.pause();
    }
  }
  await partitions.writeRest();
}

/** The last one that begins at or before the key. */
function partitionOf(starts: readonly Uint8Array[], key: Uint8Array): number {
  let low = 0;
  let high = starts.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    if (compareBytes(starts[middle] as Uint8Array, key) <= 0) {
      low = middle;
    } else {
      high = middle;
    }
  }
  return low;
}

async function currentRows(
  { revisions, subs }: KeyRun,
  chunks: AsyncIterable<Uint8Array>,
): Promise<readonly Row[]> {
  const ranks = new Map<number | string, number>();
  revisions.forEach((revision, rank) => ranks.set(positionName(revision, subs[rank] ?? 0), rank));
  const rows = revisions.map((): Row | undefined => undefined);
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const valueStart = at + headBytes + readU32(chunk, at + 12);
      const end = valueStart + readU32(chunk, at + 16);
      const rank = ranks.get(positionName(readU64(chunk, at), readU32(chunk, at + 8)));
      if (rank !== undefined) {
        rows[rank] = [partOf(chunk, at + headBytes, valueStart), partOf(chunk, valueStart, end)];
      }
      at = end;
    }
  }
  const lost = rows.indexOf(undefined);
  if (lost >= 0) {
    throw new CorruptionError(`event ${revisions[lost]}.${subs[lost]} is missing from history`);
  }
  return rows as Row[];
}

/**
 * A Bloom filter with one hash function. It keeps most of what was overwritten or deleted out of
 * the file.
 */
class PositionFilter {
  readonly #bits: Uint8Array;

  /** A byte for each position, up to 16 MiB. */
  constructor(count: number) {
    this.#bits = new Uint8Array(Math.min(count + 1, 16 * 1024 * 1024));
  }

  add(revision: number, sub: number): void {
    const bit = this.#bitOf(revision, sub);
    this.#bits[bit >>> 3] = (this.#bits[bit >>> 3] as number) | (1 << (bit & 7));
  }

  mayHave(revision: number, sub: number): boolean {
    const bit = this.#bitOf(revision, sub);
    return ((this.#bits[bit >>> 3] as number) & (1 << (bit & 7))) !== 0;
  }

  #bitOf(revision: number, sub: number): number {
    const mixed = Math.imul(Math.imul(revision, 0x9e3779b1) ^ sub, 0x85ebca6b);
    return ((mixed ^ (mixed >>> 15)) >>> 0) % (8 * this.#bits.length);
  }
}
