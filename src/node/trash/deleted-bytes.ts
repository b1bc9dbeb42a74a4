// Estimates how much of the keyspace is in the trash or waits to be swept, so that clients are told
// the size of what they can see. The store knows only its total: keys count with the average size
// that they had when they were deleted.

import { headsRange, KeySpace, transientDatabase } from "../../state/keyspace/index.ts";
import type { DataStore } from "../../state/records/contract.ts";
import { keyspaceBytesOf } from "../expiry/data-sizes.ts";

export class DeletedBytes {
  bytes = 0;
  #keyCount = 0;
  #revision = 0;

  /** The sooner after a flush, the better the estimate. Throws MissingRecords. */
  follow(data: DataStore): void {
    if (data.revision === this.#revision) {
      return;
    }
    const keySpace = new KeySpace(data);
    let liveCount = 0;
    for (let index = 0; index <= transientDatabase; index++) {
      liveCount += keySpace.database(index).keyCount;
    }
    const keyCount = data.count(...headsRange) - liveCount;
    const added = keyCount - this.#keyCount;
    if (added > 0) {
      this.bytes += ((keyspaceBytesOf(data) - this.bytes) * added) / (added + liveCount);
    } else if (added < 0) {
      this.bytes *= keyCount / this.#keyCount;
    }
    this.#keyCount = keyCount;
    this.#revision = data.revision;
  }
}
