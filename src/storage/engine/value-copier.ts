// Writes the values that are still alive in a file of the value log anew (value-reclaim.ts).
//
// Only an iterator tells for sure which value a key has now, and one for each key costs several
// times as much as the copy. But a row that a scan has found is still in force unless its key was
// written since. A Bloom filter knows those keys.

import { assert } from "../../base/index.ts";
import { checksum } from "../checksum.ts";
import type { BatchOperation } from "./engine.ts";
import { type CheckedPointer, openStored } from "./engine-records.ts";
import {
  type Database,
  inPieces,
  isPointer,
  loadValues,
  readNewest,
  type StoredRow,
} from "./level-reader.ts";
import type { ValueLog } from "./value-log.ts";

/** 4 MiB: with a million keys, one in 300 others is taken for written. */
const filterBits = 25;
/** Values that are copied with one sync. In smaller pieces a busy member frees too slowly. */
const copiedBytesMax = 4 * 1024 * 1024;

export interface CopierEngine {
  readonly database: Database;
  readonly values: ValueLog;
  /** Runs `work` while nothing else writes. */
  alone(work: () => Promise<void>): Promise<void>;
  /** Only within `alone`. */
  write(batch: readonly BatchOperation[]): Promise<void>;
}

export class ValueCopier {
  readonly #engine: CopierEngine;
  /** Undefined outside of a pass. */
  #written: Uint8Array | undefined;

  constructor(engine: CopierEngine) {
    this.#engine = engine;
  }

  /** Must have ended before the scan begins whose rows are to be copied. */
  begin(): Promise<void> {
    return this.#engine.alone(async () => {
      this.#written = new Uint8Array(2 ** filterBits / 8);
    });
  }

  end(): void {
    this.#written = undefined;
  }

  /** Must be told the checksum of each key that is put or deleted. */
  noteWrite(keySum: number): void {
    const written = this.#written;
    if (written !== undefined) {
      for (const bit of bitsOf(keySum)) {
        written[bit >>> 3] = (written[bit >>> 3] as number) | (1 << (bit & 7));
      }
    }
  }

  /** `rows` are as the scan has found them. */
  async copy(rows: readonly StoredRow[]): Promise<void> {
    const { values } = this.#engine;
    for (const { keys, found } of inPieces(rows, copiedBytesMax)) {
      // Checkpoints need not wait while the values are read.
      const loaded = await loadValues(values, keys, found);
      await this.#engine.alone(async () => {
        const replaced = await this.#replaced(keys, found as CheckedPointer[]);
        const batch = keys.flatMap((key, at): BatchOperation[] =>
          replaced.has(at)
            ? []
            : [{ kind: "put", key, value: loaded[at] as Uint8Array, isApart: true }],
        );
        if (batch.length > 0) {
          await this.#engine.write(batch);
        }
      });
    }
  }

  /** The indexes of the keys that have another value by now, or none. */
  async #replaced(
    keys: readonly Uint8Array[],
    pointers: readonly CheckedPointer[],
  ): Promise<Set<number>> {
    const { database } = this.#engine;
    const keyAt = (at: number): Uint8Array => keys[at] as Uint8Array;
    /** Positive if the row points behind the listed value, and 0 if to that. */
    const compare = (at: number, stored: Uint8Array | undefined): number => {
      const found = stored && openStored(keyAt(at), stored);
      const { file, offset } = pointers[at] as CheckedPointer;
      return isPointer(found) ? found.file - file || found.offset - offset : -1;
    };
    const written = [...keys.keys()].filter((at) => this.#mayBeWritten(keyAt(at)));
    // A plain read may be outdated, but a value further on in the log is a newer one.
    const plain = written.length === 0 ? [] : await database.getMany(written.map(keyAt));
    const unsure = written.filter((at, index) => compare(at, plain[index]) <= 0);
    const exact = await readNewest(database, unsure.map(keyAt));
    const kept = unsure.filter((at, index) => compare(at, exact[index]) === 0);
    return new Set(written).difference(new Set(kept));
  }

  #mayBeWritten(key: Uint8Array): boolean {
    const written = this.#written;
    assert(written !== undefined, "values are copied within a pass");
    return bitsOf(checksum(key)).every(
      (bit) => ((written[bit >>> 3] as number) & (1 << (bit & 7))) !== 0,
    );
  }
}

function bitsOf(keySum: number): readonly [number, number] {
  return [keySum >>> (32 - filterBits), Math.imul(keySum, 0x9e37_79b1) >>> (32 - filterBits)];
}
