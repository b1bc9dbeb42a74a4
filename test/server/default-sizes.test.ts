import { expect, it } from "vitest";
import { defaultMemoryBudgetBytes } from "../../src/server/index.ts";
import { quotaOfDisk } from "../../src/server/default-sizes.ts";

const mib = 1024 * 1024;

it.each([
  [512, 256],
  [4_096, 256],
  [8_192, 512],
  [24_000, 1_024],
  [1_000_000, 1_024],
])("of %d MiB it takes %d by default", (availableMiB, budgetMiB) => {
  expect(defaultMemoryBudgetBytes(availableMiB * mib)).toBe(budgetMiB * mib);
});

it("asks the machine unless it is told", () => {
  const bytes = defaultMemoryBudgetBytes();
  expect(bytes).toBeGreaterThanOrEqual(256 * mib);
  expect(bytes).toBeLessThanOrEqual(1_024 * mib);
});

it.each([
  [0, 8],
  [40, 8],
  [255.7, 31],
  [4_000, 500],
])("a disk of %d GiB gives the data store quotas of %d by default", (diskGiB, quotaGiB) => {
  expect(quotaOfDisk(diskGiB * 1024 * mib)).toBe(quotaGiB * 1024 * mib);
});
