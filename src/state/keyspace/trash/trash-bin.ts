// The trash: what was deleted wholesale stays in the store, out of reach, until the leader discards
// it (docs/architecture/state.md#the-trash). An entry tells where it lies.

import { concatBytes, fromUtf8Exactly, prefixEnd, utf8, writeU64 } from "../../../base/index.ts";
import type { DataReader, DataWriter } from "../data-store.ts";
import { restorationKey, trashPrefix } from "../records.ts";

/** Who has deleted something, and when. */
export interface Deletion {
  /** As clients name it: "FLUSHALL". */
  readonly command: string;
  /** Empty without authentication. */
  readonly user: string;
  readonly clockMs: number;
}

export interface TrashEntry extends Deletion {
  /** Later entries have higher ones, in all bins together. */
  readonly id: number;
}

export class TrashBin<Entry extends TrashEntry> {
  readonly #prefix: Uint8Array;
  readonly #end: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
    this.#end = prefixEnd(prefix) as Uint8Array;
  }

  count(reader: DataReader): number {
    return reader.count(this.#prefix, this.#end);
  }

  oldest(reader: DataReader, limit: number): Entry[] {
    return reader.rows(this.#prefix, this.#end, limit, false).map(({ value }) => parse(value));
  }

  find(reader: DataReader, id: number): Entry | undefined {
    const record = reader.value(this.#keyOf(id));
    return record && parse(record);
  }

  put(writer: DataWriter, entry: Entry): void {
    writer.put(this.#keyOf(entry.id), utf8(JSON.stringify(entry)));
  }

  delete(writer: DataWriter, id: number): void {
    writer.delete(this.#keyOf(id));
  }

  #keyOf(id: number): Uint8Array {
    const bytes = new Uint8Array(8);
    writeU64(bytes, 0, id);
    return concatBytes([this.#prefix, bytes]);
  }
}

function parse<T>(record: Uint8Array): T {
  return JSON.parse(fromUtf8Exactly(record)) as T;
}

export interface TrashedSpace {
  readonly databaseIndex: number;
  readonly space: number;
}

export interface TrashedKeys extends TrashEntry {
  /** Of two for one database the first has the newer keys. */
  readonly spaces: readonly TrashedSpace[];
}

export const keyTrash: TrashBin<TrashedKeys> = new TrashBin(trashPrefix);

/** A database that lies in two spaces while its keys move to one from the trash. */
export interface Merge {
  /** Has the keys whose hash is below `boundary`. */
  readonly older: number;
  /** Has the others. */
  readonly newer: number;
  readonly boundary: number;
}

/** One entry is restored at a time. */
export interface Restoration {
  readonly id: number;
  readonly merge?: Merge | undefined;
}

export function readRestoration(reader: DataReader): Restoration | undefined {
  const record = reader.value(restorationKey);
  return record && parse(record);
}

export function writeRestoration(writer: DataWriter, restoration: Restoration | undefined): void {
  if (restoration === undefined) {
    writer.delete(restorationKey);
  } else {
    writer.put(restorationKey, utf8(JSON.stringify(restoration)));
  }
}
