// Divides the bytes of the data store between the keys of Redis and Memcached and the tables, which
// have a quota each. Tables lie behind all other records, so the index of the store knows both.

import type { DataStore } from "../../state/records/contract.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import { reservedBytesOf, tableRecords } from "../../state/tables/index.ts";
import type { Parts } from "../parts.ts";

/** Throws MissingRecords. */
export function keyspaceBytesOf(data: DataStore): number {
  return data.liveBytesBelow(tableRecords.start[0] as number);
}

export class DataSizes {
  readonly #machine: Parts<"machine">["machine"];
  #measuredStore: DataStore | undefined;
  #measuredRevision = 0;
  #keyspaceBytes = 0;
  #tableBytes = 0;
  #reservedBytes = 0;
  #isLoading = false;

  constructor({ machine }: Parts<"machine">) {
    this.#machine = machine;
    this.#refresh();
  }

  get keyspaceBytes(): number {
    this.#refresh();
    return this.#tableBytes === 0 ? this.#machine.state.data.liveBytes : this.#keyspaceBytes;
  }

  get tableBytes(): number {
    this.#refresh();
    return this.#tableBytes;
  }

  /** What the backups and restores that are under way will add to the tables. */
  get reservedBytes(): number {
    this.#refresh();
    return this.#reservedBytes;
  }

  /** While the pages that tell them are being loaded, the sizes stay as they were last seen. */
  #refresh(): void {
    const { data } = this.#machine.state;
    if (data === this.#measuredStore && data.revision === this.#measuredRevision) {
      return;
    }
    try {
      this.#measure(data);
    } catch (error) {
      if (!(error instanceof MissingRecords)) {
        throw error;
      }
      this.#load();
    }
  }

  #measure(data: DataStore): void {
    this.#keyspaceBytes = keyspaceBytesOf(data);
    this.#tableBytes = data.liveBytes - this.#keyspaceBytes;
    this.#reservedBytes = this.#tableBytes === 0 ? 0 : reservedBytesOf(data);
    this.#measuredStore = data;
    this.#measuredRevision = data.revision;
  }

  #load(): void {
    if (this.#isLoading) {
      return;
    }
    this.#isLoading = true;
    const end = (): void => {
      this.#isLoading = false;
    };
    // A failure to read stops the member by itself.
    Promise.resolve(this.#machine.read(({ data }) => this.#measure(data))).then(end, end);
  }
}
