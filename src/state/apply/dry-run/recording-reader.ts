// Reads etcd's keys in a dry run. What is not in memory is noted, and looks as if it did not exist.

import type { LeaseId, Revision } from "../../../base/index.ts";
import type {
  Commit,
  KeyMeta,
  KeyRange,
  PairTest,
  RangeQuery,
  RangeResult,
  StoredKeyValue,
  StoreReader,
} from "../../mvcc/contract.ts";
import type { Misses } from "./misses.ts";

const noPairs: RangeResult = { kvs: [], more: false, count: 0 };

export class RecordingReader implements StoreReader {
  readonly #store: StoreReader;
  readonly #misses: Misses;

  constructor(store: StoreReader, misses: Misses) {
    this.#store = store;
    this.#misses = misses;
  }

  get revision(): Revision {
    return this.#store.revision;
  }

  get compactedRevision(): Revision {
    return this.#store.compactedRevision;
  }

  range(query: RangeQuery): RangeResult {
    return this.#misses.try(() => this.#store.range(query), noPairs);
  }

  rangeSizeBytes(range: KeyRange, keysMax: number, bytesMax: number): number {
    return this.#misses.try(() => this.#store.rangeSizeBytes(range, keysMax, bytesMax), 0);
  }

  everyPair(keys: KeyRange, wantsValues: boolean, test: PairTest): boolean | undefined {
    return this.#misses.try(() => this.#store.everyPair(keys, wantsValues, test), undefined);
  }

  meta(key: Uint8Array): KeyMeta | undefined {
    return this.#misses.try(() => this.#store.meta(key), undefined);
  }

  deletedAt(key: Uint8Array): Revision | undefined {
    return this.#misses.try(() => this.#store.deletedAt(key), undefined);
  }

  get(key: Uint8Array): StoredKeyValue | undefined {
    return this.#misses.try(() => this.#store.get(key), undefined);
  }

  at(revision: Revision, sub: number): StoredKeyValue | undefined {
    return this.#misses.try(() => this.#store.at(revision, sub), undefined);
  }

  leaseKeys(lease: LeaseId, limit?: number): Uint8Array[] {
    return this.#misses.try(() => this.#store.leaseKeys(lease, limit), []);
  }

  hasLeaseKey(lease: LeaseId, begin: Uint8Array, end: Uint8Array | undefined): boolean {
    return this.#misses.try(() => this.#store.hasLeaseKey(lease, begin, end), false);
  }

  events(from: Revision, to: Revision, maxEvents: number, firstSub?: number): Commit[] {
    return this.#misses.try(() => this.#store.events(from, to, maxEvents, firstSub), []);
  }
}
