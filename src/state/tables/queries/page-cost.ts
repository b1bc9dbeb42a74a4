// The read capacity of a page. AWS rounds up once for each physical partition that a page touches,
// and once for each item that a local index fetches from its table.

import { compareBytes } from "../../../base/index.ts";
import { prefixOf, readUnitsOf } from "../items/index.ts";
import type { PageCost } from "./page.ts";
import type { PagePlan } from "./ranges.ts";

/** A new table that is billed by request has four partitions. These digests divide them. */
const partitionStarts = [0x40, 0x80, 0xc0].map((byte) => Uint8Array.of(byte));

/** Hears what is read, in the order of the keys if it is a scan. */
export class PageMeter {
  readonly #plan: PagePlan;
  /** Where the partitions begin that lie ahead, the nearest last. */
  readonly #borders: Uint8Array[] = [];
  /** Of the partitions that lie behind. */
  #sourceUnits = 0;
  #fetchUnits = 0;
  /** Of the one that is read. */
  #entryBytes = 0;
  #fetchUnitsHere = 0;

  constructor(plan: PagePlan) {
    const { table, index } = plan.source;
    this.#plan = plan;
    if (plan.isScan && table.settings.capacity.provisioned === undefined) {
      this.#borders = partitionStarts
        .map((digest) => prefixOf(table, index, [digest]))
        .filter((key) => compareBytes(plan.start, key) < 0 && compareBytes(key, plan.end) < 0)
        .reverse();
    }
  }

  /** `fetchedBytes` is undefined unless the entry's item was fetched. */
  add(row: { readonly key: Uint8Array }, entryBytes: number, fetchedBytes?: number): void {
    const borders = this.#borders;
    while (borders.length > 0 && compareBytes(borders.at(-1) as Uint8Array, row.key) <= 0) {
      this.#leavePartition();
    }
    this.#entryBytes += entryBytes;
    this.#fetchUnitsHere += fetchedBytes === undefined ? 0 : readUnitsOf(fetchedBytes);
  }

  /** `isAtEnd` if the page has read its range to the end. */
  finish(isAtEnd: boolean): PageCost {
    for (let left = isAtEnd ? this.#borders.length : 0; left >= 0; left--) {
      this.#leavePartition();
    }
    return this.#plan.source.index === undefined
      ? { tableUnits: this.#sourceUnits, indexUnits: 0 }
      : { tableUnits: this.#fetchUnits, indexUnits: this.#sourceUnits };
  }

  #leavePartition(): void {
    const { isScan, request } = this.#plan;
    const fetchUnitsMin = isScan && request.fetchesItems === true ? 1 : 0;
    this.#sourceUnits += readUnitsOf(this.#entryBytes);
    this.#fetchUnits += Math.max(fetchUnitsMin, this.#fetchUnitsHere);
    this.#entryBytes = 0;
    this.#fetchUnitsHere = 0;
    this.#borders.pop();
  }
}
