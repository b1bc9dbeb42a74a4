// Values that are larger than a block of history.

import { describe, expect, it, vi } from "vitest";
import { equalBytes, utf8 } from "../../../src/base/index.ts";
import { HistoryBlock } from "../../../src/state/mvcc/history/history-block.ts";
import { ColdStore } from "./support/cold-store.ts";

const large = new Uint8Array(100_000).fill(7);

/** Writes a checkpoint; for each of its large records, whether it is to be stored apart. */
function placesOfLarge(cold: ColdStore): (boolean | undefined)[] {
  const { operations } = cold.store.checkpoint();
  cold.engine.write(operations, 0, true);
  cold.store.checkpointDone();
  return operations.flatMap((each) =>
    each.kind === "put" && each.value.length >= large.length ? [each.isApart] : [],
  );
}

describe("a large value", () => {
  it("is written once, apart from the engine's rows, also if it is the newest", () => {
    const cold = new ColdStore();
    cold.put("large", large);
    expect(placesOfLarge(cold)).toEqual([true]);
    cold.put("small", "value");
    expect(placesOfLarge(cold)).toEqual([]);
  });

  it("is not copied when it leaves the cache after a read", () => {
    const cold = new ColdStore();
    cold.put("large", large);
    cold.checkpoint();
    cold.reopen();
    const loads = (): number => cold.loadsOf(() => cold.store.value(utf8("large"))).block;
    expect(loads()).toBe(1);
    using extract = vi.spyOn(HistoryBlock.prototype, "extract");
    cold.store.trim(0);
    expect(extract).not.toHaveBeenCalled();
    expect(loads()).toBe(1);
  });

  it("is not written again after a restart", () => {
    const cold = new ColdStore();
    cold.put("large", large);
    cold.checkpoint();
    cold.reopen();
    cold.put("small", "value");
    expect(placesOfLarge(cold)).toEqual([]);
    cold.reopen();
    const found = cold.attempt(() => cold.store.value(utf8("large")));
    expect(found !== undefined && equalBytes(found, large)).toBe(true);
  });
});

it("counts history that waits for a checkpoint towards the budget", () => {
  const memoryBudgetBytes = 16_000_000;
  const cold = new ColdStore({ memoryBudgetBytes });
  for (let turn = 1; turn <= 300; turn++) {
    cold.put(`key${turn}`, new Uint8Array(100_000));
    cold.store.trim();
    expect(cold.store.memoryBytes).toBeLessThanOrEqual(memoryBudgetBytes);
    if (cold.store.isFullOfChanges) {
      cold.checkpoint();
    }
  }
});
