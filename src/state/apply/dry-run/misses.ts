// Collects the records that a dry run finds not to be in memory, so that they are loaded together.

import { assert } from "../../../base/index.ts";
import { MissingRecords, nameOfRecord } from "../../paging/index.ts";

/** Beyond these a dry run ends by an error, so it must run in `tryOut`. */
export interface DryRunLimits {
  readonly missesMax: number;
  readonly missingBytesMax: number;
  /** Rows of one range, once something was missed. It is listed no further, without an error. */
  readonly rowsMax: number;
}

export const noLimits: DryRunLimits = {
  missesMax: Number.POSITIVE_INFINITY,
  missingBytesMax: Number.POSITIVE_INFINITY,
  rowsMax: Number.POSITIVE_INFINITY,
};

export class Misses {
  readonly limits: DryRunLimits;
  /** Reads that have missed something. */
  count = 0;
  /** What the records take at least. */
  sizeBytes = 0;
  readonly #keys = new Map<string, Uint8Array>();

  constructor(limits: DryRunLimits = noLimits) {
    this.limits = limits;
  }

  /** Each of them once. */
  get keys(): readonly Uint8Array[] {
    return [...this.#keys.values()];
  }

  /** `otherwise` stands for the result of a read that misses something. */
  try<T>(read: () => T, otherwise: T): T {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof MissingRecords)) {
        throw error;
      }
      const { size } = this.#keys;
      error.keys.forEach((key) => this.#keys.set(nameOfRecord(key), key));
      this.sizeBytes += this.#keys.size > size ? error.sizeBytes : 0;
      const { missesMax, missingBytesMax } = this.limits;
      const goesOn = ++this.count <= missesMax && this.sizeBytes <= missingBytesMax;
      assert(goesOn, "a dry run that misses too much");
      return otherwise;
    }
  }
}
