// Reads all records of a store that does not change meanwhile, and compares them with the digest
// that its writes have kept.

import { compareBytes, CorruptionError, emptyBytes, must, successor } from "../../base/index.ts";
import { hashOfPart } from "../paging/index.ts";
import type { ValueRow } from "./contract.ts";
import { recordDigest } from "./leaf.ts";
import type { RecordStore } from "./record-store.ts";

export class DigestCheck {
  readonly #store: RecordStore;
  #digest = 0;
  #next: Uint8Array = emptyBytes;

  constructor(store: RecordStore) {
    this.#store = store;
  }

  /** Takes the next rows. Throws MissingRecords before it has taken any, and CorruptionError. */
  add(rows: readonly ValueRow[]): void {
    const revisions = rows.map(({ key }) => this.#store.revisionOf(key));
    rows.forEach(({ key, value }, at) => {
      if (compareBytes(key, this.#next) < 0 || revisions[at] === 0) {
        throw new CorruptionError("the records of the data store are out of order");
      }
      const [keyHash, valueHash] = [
        hashOfPart(key, 0, key.length),
        hashOfPart(value, 0, value.length),
      ];
      this.#digest = (this.#digest + recordDigest(keyHash, valueHash, revisions[at] as number)) | 0;
      this.#next = successor(key);
    });
  }

  /** By how much the digest of the rows so far exceeds that of the store, modulo 2^32. */
  get error(): number {
    return (this.#digest - must(this.#store.digestAt(this.#store.revision))) >>> 0;
  }

  /** Returns the digest. Throws CorruptionError. */
  finish(): number {
    if (this.error !== 0) {
      throw new CorruptionError("the records of the data store do not match their digest");
    }
    return this.#digest >>> 0;
  }
}
