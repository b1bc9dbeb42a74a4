// A table in a store whose records can be dropped from memory, written by the real write path.

import { readTogether } from "../../../../src/state/apply/index.ts";
import type { PinnedReader, ReadSteps } from "../../../../src/state/records/contract.ts";
import {
  type Item,
  itemKeyOf,
  ItemWriter,
  type Page,
  readItemAt,
  StoredItem,
  type TableSchema,
} from "../../../../src/state/tables/index.ts";
import { ColdRecords } from "../../records/cold-records.ts";

export class StoredTable {
  readonly schema: TableSchema;
  readonly cold: ColdRecords = new ColdRecords();
  /** By the steps that `run` has taken. */
  loadedBytes = 0;

  /** Its keys are the strings `pk` and `sk` unless told. */
  constructor(parts: Partial<TableSchema> = {}) {
    this.schema = {
      id: 1,
      name: "things",
      uuid: "",
      createdUnixMs: 0,
      partitionKey: [{ name: "pk", type: "S" }],
      sortKey: [{ name: "sk", type: "S" }],
      indexes: [],
      vectorIndexes: [],
      settings: { capacity: {}, isProtected: false },
      ...parts,
    };
  }

  write(items: readonly Item[], how: "put" | "delete" = "put"): void {
    this.cold.attempt(() =>
      this.cold.store.transact((transaction) => {
        const writer = new ItemWriter(transaction, { clockMs: 0, unixMs: 0 });
        for (const item of items) {
          const key = itemKeyOf(this.schema, item);
          const before = readItemAt(transaction, key);
          const after = how === "put" ? StoredItem.of(item) : undefined;
          writer.write(this.schema, { key, before, after, isExpiry: false });
        }
        writer.flush();
      }),
    );
  }

  /** Afterwards no item is in memory, and nothing counts as loaded. */
  forget(): void {
    this.cold.checkpoint();
    this.cold.reopen();
    this.cold.loads = { blocks: 0, rounds: 0 };
  }

  /** Takes the steps as a member does, and calls `between` after each. */
  run<T>(stepsOf: (pinned: PinnedReader) => ReadSteps<T>, between = (): void => undefined): T {
    const { store } = this.cold;
    const pinned = store.pin();
    const load: typeof store.load = (records) => {
      records.forEach(({ value }) => (this.loadedBytes += value?.length ?? 0));
      return store.load(records);
    };
    const steps = stepsOf(pinned);
    let next = steps.next();
    while (next.done !== true) {
      const step = next.value;
      this.cold.attempt(() => step && readTogether(pinned, step), { load });
      between();
      next = steps.next();
    }
    pinned.release();
    return next.value;
  }
}

export function itemsOf({ items }: Page): Item[] {
  return items.map((json) => JSON.parse(Buffer.from(json).toString()) as Item);
}
