// Computes the origin of a restored member (peers/origins.ts) from what is restored. The file's own
// hash would not do, since backups of the same data from different members differ in their bytes.

import { crc32c, writeU64 } from "../../base/index.ts";
import { emptyOrigin } from "../../state/membership/index.ts";

export class OriginHash {
  readonly #number = new Uint8Array(8);
  #hash = 0;

  get origin(): number {
    return Math.max(this.#hash, emptyOrigin + 1);
  }

  addNumbers(...numbers: readonly number[]): void {
    for (const number of numbers) {
      writeU64(this.#number, 0, number);
      this.#hash = crc32c(this.#number, this.#hash);
    }
  }

  addId(id: bigint): void {
    this.addNumbers(Number(BigInt.asUintN(32, id >> 32n)), Number(BigInt.asUintN(32, id)));
  }

  addPair(key: Uint8Array, value: Uint8Array): void {
    this.addNumbers(key.length, value.length);
    this.#hash = crc32c(value, crc32c(key, this.#hash));
  }
}
