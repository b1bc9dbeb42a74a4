// Estimates when keys were last read, for LRU eviction. Reads write nothing, so each member records
// its own and reports them to the others.
//
// The time is the revision of the data store, which is also known of every write. Nothing is kept
// for each key: a read marks two cells that the key's hash names, and the older of the two counts.
// A key may so look as if it had been read later than it was, but never earlier.
//
// Where keys are evicted by how often they are used, that is counted as well, and members report
// the counts that have risen.

import { DecodeError, readU32, writeU32 } from "../../base/index.ts";
import type { KeyFrequencies } from "./key-frequencies.ts";

/** Two tables of this many cells, 4 bytes each. */
const cellBits = 20;
const cellMask = 2 ** cellBits - 1;
/** Keys in one report. */
const reportedMax = 4096;
const hashBytes = 6;

export class KeyReads {
  /** Only while it `isOn`, and the policy asks for them. */
  frequencies: KeyFrequencies | undefined;
  readonly #revision: () => number;
  #first: Uint32Array | undefined;
  #second: Uint32Array | undefined;
  /** What is in the cells is counted from here. */
  #since = 0;
  /** Keys that were read since `#reportedAt`. */
  #unreported: number[] = [];
  #reportedAt = 1;

  constructor(revision: () => number) {
    this.#revision = revision;
  }

  get isOn(): boolean {
    return this.#first !== undefined;
  }

  /** Notes reads from now on, or no longer. */
  set isOn(isOn: boolean) {
    if (isOn === this.isOn) {
      return;
    }
    this.#first = isOn ? new Uint32Array(cellMask + 1) : undefined;
    this.#second = isOn ? new Uint32Array(cellMask + 1) : undefined;
    this.#since = this.#revision() - 1;
    this.#reportedAt = 1;
    this.#unreported = [];
  }

  /** Of a key, by its hash of 48 bits. */
  note(hash: number): void {
    if (this.#first === undefined) {
      return;
    }
    const isFirstRead = this.#mark(hash) < this.#reportedAt;
    const isReported = this.frequencies?.note(hash) ?? isFirstRead;
    if (isReported && this.#unreported.length < reportedMax) {
      this.#unreported.push(hash);
    }
  }

  /** Returns the key's previous timestamp. */
  #mark(hash: number): number {
    const { first, second } = this.#cells;
    let at = this.#revision() - this.#since;
    if (at > 0xffff_ffff) {
      first.fill(0);
      second.fill(0);
      this.#since += at - 1;
      this.#reportedAt = 1;
      at = 1;
    }
    const [one, other] = indexesOf(hash);
    const before = Math.min(first[one] as number, second[other] as number);
    first[one] = at;
    second[other] = at;
    return before;
  }

  get #cells(): { readonly first: Uint32Array; readonly second: Uint32Array } {
    return { first: this.#first as Uint32Array, second: this.#second as Uint32Array };
  }

  /** The revision at which the key was last read; 0 when that is not known. */
  lastRead(hash: number): number {
    if (this.#first === undefined) {
      return 0;
    }
    const { first, second } = this.#cells;
    const [one, other] = indexesOf(hash);
    const at = Math.min(first[one] as number, second[other] as number);
    return at === 0 ? 0 : this.#since + at;
  }

  /** Keys that were read here since the last call, for `merge` on other members. */
  takeReport(): Uint8Array | undefined {
    const hashes = this.#unreported;
    this.#unreported = [];
    this.#reportedAt = this.#revision() - this.#since;
    if (hashes.length === 0) {
      return undefined;
    }
    const bytes = new Uint8Array(hashes.length * hashBytes);
    hashes.forEach((hash, i) => {
      const high = Math.floor(hash / 2 ** 32);
      bytes[i * hashBytes] = high >>> 8;
      bytes[i * hashBytes + 1] = high & 0xff;
      writeU32(bytes, i * hashBytes + 2, hash % 2 ** 32);
    });
    return bytes;
  }

  /** Throws DecodeError. */
  merge(report: Uint8Array): void {
    if (report.length % hashBytes !== 0) {
      throw new DecodeError("keys that were read have 6 bytes each");
    }
    for (let at = 0; at < report.length && this.isOn; at += hashBytes) {
      const high = (report[at] as number) * 0x100 + (report[at + 1] as number);
      const hash = high * 2 ** 32 + readU32(report, at + 2);
      this.#mark(hash);
      this.frequencies?.raise(hash);
    }
  }
}

/** From bits of the hash that have nothing in common. */
function indexesOf(hash: number): readonly [number, number] {
  return [hash & cellMask, Math.floor(hash / 2 ** (48 - cellBits))];
}
