// The size limit and eviction policy of the data store, from this member's flags and the cluster's
// settings.

import type { DataStoreSettings } from "../../state/apply/index.ts";
import type { EvictionPolicy } from "../../state/keyspace/index.ts";
import type { NodeConfig } from "../devices.ts";

export class DataLimits {
  readonly #quotaBytes: number;
  readonly #policy: EvictionPolicy;
  settings: DataStoreSettings = { evictionPolicy: undefined, maxBytes: 0 };

  constructor({ dataQuotaBytes, evictionPolicy }: NodeConfig) {
    this.#quotaBytes = dataQuotaBytes ?? 0;
    this.#policy = evictionPolicy ?? "noeviction";
  }

  get evictionPolicy(): EvictionPolicy {
    return this.settings.evictionPolicy ?? this.#policy;
  }

  /** The lower one of quota and setting; 0 for none. */
  get bytesMax(): number {
    const { maxBytes } = this.settings;
    return maxBytes === 0 || this.#quotaBytes === 0
      ? maxBytes + this.#quotaBytes
      : Math.min(maxBytes, this.#quotaBytes);
  }
}
