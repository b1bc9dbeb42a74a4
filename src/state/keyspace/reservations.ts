// Tells whether a key was discarded between two entries of the log: deleted, flushed, replaced,
// renamed, swapped away, expired or evicted. Its record cannot tell that, since a key that is
// discarded need not exist, and one that loses its last element is gone without being discarded.
//
// A reservation of a key lasts until it is released or the key is discarded. Reservations stand
// behind the space and the clearing time in the record of their database, which each transaction
// reads anyway. So they cost nothing while there are none, and emptying or swapping ends them all.

import type { DataReader, DataWriter } from "./data-store.ts";
import { readU48, spaceKey, writeU48 } from "./records.ts";

const firstAt = 14;
/** The hash of the key, and the id. */
const reservationBytes = 12;
/** Of one database. The oldest is dropped: its member has probably failed before it released it. */
const reservationsMax = 256;

interface Reservation {
  readonly hash: number;
  readonly id: number;
}

/** In place of the hash of a key: all keys of the database. No key has this hash. */
export const anyHash = -1;

/** One number for a database and the hash of a key, or `anyHash`. */
export function discardOf(databaseIndex: number, hash: number): number {
  return hash * 16 + databaseIndex;
}

export function hasReservations(spaceRecord: Uint8Array): boolean {
  return spaceRecord.length > firstAt;
}

/** Of one of the databases that clients choose by a number. These are never cleared later. */
export class Reservations {
  readonly #reader: DataReader;
  readonly #writer: DataWriter;
  readonly #key: Uint8Array;
  readonly #space: number;

  constructor(reader: DataReader, writer: DataWriter, databaseIndex: number, space: number) {
    this.#reader = reader;
    this.#writer = writer;
    this.#key = spaceKey(databaseIndex);
    this.#space = space;
  }

  add(hash: number, id: number): void {
    this.#write([...this.#read(), { hash, id }].slice(-reservationsMax));
  }

  has(id: number): boolean {
    return this.#read().some((each) => each.id === id);
  }

  release(id: number): void {
    this.#remove((each) => each.id === id);
  }

  discard(hash: number): void {
    this.#remove((each) => each.hash === hash);
  }

  #remove(isMeant: (reservation: Reservation) => boolean): void {
    const all = this.#read();
    if (all.some(isMeant)) {
      this.#write(all.filter((each) => !isMeant(each)));
    }
  }

  #read(): Reservation[] {
    const record = this.#reader.value(this.#key);
    const all: Reservation[] = [];
    for (let at = firstAt; record !== undefined && at < record.length; at += reservationBytes) {
      all.push({ hash: readU48(record, at), id: readU48(record, at + 6) });
    }
    return all;
  }

  #write(all: readonly Reservation[]): void {
    const record = new Uint8Array(all.length === 0 ? 6 : firstAt + all.length * reservationBytes);
    writeU48(record, 0, this.#space);
    all.forEach(({ hash, id }, place) => {
      const at = firstAt + place * reservationBytes;
      writeU48(record, at, hash);
      writeU48(record, at + 6, id);
    });
    this.#writer.put(this.#key, record);
  }
}
