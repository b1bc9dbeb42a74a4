// When writes pause for removal, and how much removal the leader has in flight.

import { expect, it } from "vitest";
import type { DataStoreResult } from "../../../src/state/apply/index.ts";
import { RemovalSteps } from "../../../src/node/expiry/removal-steps.ts";
import { debtRecordsMax, RemovalDebt } from "../../../src/node/expiry/removal-debt.ts";

class Member {
  isPaused = false;
  endTimer = (): void => undefined;
  readonly #store = { recordCount: 1_000_000, liveBytes: 0 };
  readonly #debt = new RemovalDebt(
    { pauseWrites: () => (this.isPaused = true), onPaused: () => (this.isPaused = false) },
    {
      monotonicMs: () => 0,
      after: (_delayMs, callback) => {
        this.endTimer = callback;
        return { cancel: () => undefined };
      },
    },
  );

  add(records: number, bytes = 0): this {
    this.#store.liveBytes += bytes;
    return this.#apply(records, { kind: "operation" });
  }

  remove(records: number, isRemovalDue = true, tableSteps = 0): this {
    return this.#apply(-records, { kind: "dataMaintenance", isRemovalDue, tableSteps });
  }

  #apply(records: number, result: Partial<DataStoreResult>): this {
    this.#store.recordCount += records;
    this.#debt.applied(result as DataStoreResult, this.#store);
    return this;
  }
}

const many = 10 * debtRecordsMax;

it("does not count what was there, or was added before anything was due", () => {
  expect(new Member().remove(1).isPaused).toBe(false);
  expect(new Member().add(many).remove(1).add(1).isPaused).toBe(false);
});

it("pauses until more was removed than added, or all that was due", () => {
  const member = new Member().remove(1).add(many);
  expect(member.remove(many).isPaused).toBe(true);
  expect(member.remove(many / 4).isPaused).toBe(false);
  expect(member.add(many).remove(1, false).isPaused).toBe(false);
});

it("is paid by expiring items even where their streams take more than they did", () => {
  const member = new Member().remove(1).add(debtRecordsMax);
  expect(member.isPaused).toBe(true);
  for (let step = 0; step < 10; step++) {
    member.remove(-256, true, 1);
  }
  expect(member.isPaused).toBe(false);
});

it("counts large values by their size", () => {
  expect(new Member().remove(1).add(100, 100_000_000).isPaused).toBe(true);
});

it("drops a debt that is not paid in time", () => {
  const member = new Member().remove(1).add(many);
  member.endTimer();
  expect(member.isPaused).toBe(false);
  expect(member.remove(1).add(1).isPaused).toBe(false);
});

it("has few steps under way, and forgets those that were refused", () => {
  const steps = new RemovalSteps();
  expect([steps.countFor(0), steps.countFor(many)]).toEqual([1, 8]);
  [10, 10, 20].forEach((clockMs) => steps.appended(clockMs));
  steps.applied(10);
  expect([steps.countFor(0), steps.countFor(many)]).toEqual([0, 6]);
  steps.applied(21);
  expect(steps.countFor(0)).toBe(1);
});
