// What every write keeps up to date: the sizes of the records, and their digest. That is the sum of
// a hash of each record, so members can compare a revision that is past.

import { digestOf, recordBytesOf } from "./leaf.ts";
import { keyEndOf, keyStartOf } from "./page.ts";

/** The digests of so many revisions are known: some seconds of a member under full load. */
const rememberedRevisions = 2 ** 17;

export class Totals {
  digest: number;
  liveBytes: number;
  /** By the first byte of the key. */
  readonly bytesByPrefix: number[];
  readonly #digests = new Int32Array(rememberedRevisions);
  #firstRevision = 0;
  #lastRevision = -1;

  constructor(digest: number, bytesByPrefix: readonly number[]) {
    this.digest = digest | 0;
    this.bytesByPrefix = Array.from({ length: 256 }, (_, byte) => bytesByPrefix[byte] ?? 0);
    this.liveBytes = this.bytesBelow(256);
  }

  /** An entry of a leaf has come (1) or gone (-1). */
  count(bytes: Uint8Array, entry: number, sign: 1 | -1): void {
    const keyStart = keyStartOf(bytes, entry);
    const prefix = keyStart < keyEndOf(bytes, entry) ? (bytes[keyStart] as number) : 0;
    const sizeBytes = sign * recordBytesOf(bytes, entry);
    this.bytesByPrefix[prefix] = (this.bytesByPrefix[prefix] as number) + sizeBytes;
    this.liveBytes += sizeBytes;
    this.digest = (this.digest + sign * digestOf(bytes, entry)) | 0;
  }

  bytesBelow(firstByte: number): number {
    let sum = 0;
    for (let byte = 0; byte < firstByte; byte++) {
      sum += this.bytesByPrefix[byte] as number;
    }
    return sum;
  }

  /** The digest is that of this revision. Earlier ones are forgotten unless it is the next one. */
  remember(revision: number): void {
    if (revision !== this.#lastRevision + 1) {
      this.#firstRevision = revision;
    }
    this.#lastRevision = revision;
    this.#digests[revision % rememberedRevisions] = this.digest;
  }

  /** Undefined if it is not known. */
  digestAt(revision: number): number | undefined {
    const first = Math.max(this.#firstRevision, this.#lastRevision - rememberedRevisions + 1);
    return revision >= first && revision <= this.#lastRevision
      ? (this.#digests[revision % rememberedRevisions] as number) >>> 0
      : undefined;
  }
}
