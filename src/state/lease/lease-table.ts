// The replicated leases as a table of numbers: there may be half a million. A row belongs to a
// lease until one is removed; then the last row takes its place.

import type { LeaseId } from "../../base/index.ts";
import { Column } from "./column.ts";
import { IdTable } from "./id-table.ts";

/** The replicated part of a lease. */
export interface Lease {
  readonly id: LeaseId;
  readonly grantedTtlSeconds: number;
  /** Checkpointed remaining time, or 0 for none: then the whole TTL counts. */
  readonly remainingTtlSeconds: number;
}

export class LeaseTable {
  readonly #ids = new IdTable();
  readonly #granted = new Column();
  readonly #remaining = new Column();

  get size(): number {
    return this.#ids.size;
  }

  /** The row of a lease, or -1. */
  find(id: LeaseId): number {
    return this.#ids.find(id);
  }

  idAt(row: number): LeaseId {
    return this.#ids.idAt(row);
  }

  grantedTtlSeconds(row: number): number {
    return this.#granted.get(row);
  }

  remainingTtlSeconds(row: number): number {
    return this.#remaining.get(row);
  }

  /** What a new leader counts for a lease. */
  countedTtlSeconds(row: number): number {
    return this.#remaining.get(row) || this.#granted.get(row);
  }

  /** All ids, ascending. */
  sortedIds(): BigUint64Array {
    return this.#ids.sorted();
  }

  /** Adds a lease that is not there as the last row. */
  add({ id, grantedTtlSeconds, remainingTtlSeconds }: Lease): void {
    this.#ids.add(id);
    this.#granted.push(grantedTtlSeconds);
    this.#remaining.push(remainingTtlSeconds);
  }

  setRemaining(row: number, seconds: number): void {
    this.#remaining.set(row, seconds);
  }

  remove(row: number): void {
    this.#ids.remove(row);
    this.#granted.remove(row);
    this.#remaining.remove(row);
  }
}
