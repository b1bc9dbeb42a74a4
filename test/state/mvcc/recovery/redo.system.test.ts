// What a start after a crash may cost: history read again, records loaded, memory held.

import { beforeAll, describe, expect, it } from "vitest";
import {
  compareBytes,
  fromUtf8,
  type LeaseId,
  SeededRng,
  utf8,
} from "../../../../src/base/index.ts";
import { groupsOfTree } from "../../../../src/state/mvcc/tree/directory.ts";
import { leaseLayout } from "../../../../src/state/mvcc/tree/key-entry.ts";
import {
  dataRecords,
  mainRecords,
  parseRecordKey,
} from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { parseGroup } from "../../../../src/state/mvcc/recovery/redo-input.ts";
import { attachmentKey } from "../../../../src/state/mvcc/tree/attachments.ts";
import { ColdStore } from "../support/cold-store.ts";

const value = new Uint8Array(100).fill(0x76);

function name(n: number): string {
  return `/keys/${String(n).padStart(6, "0")}`;
}

describe("redo", () => {
  it("reads no more than the bound says, whatever was written", () => {
    const bound = 200_000;
    const cold = new ColdStore({ redoSizeBytesMax: bound });
    const rng = new SeededRng(3);
    for (let n = 0; n < 20_000; n++) {
      cold.put(name(rng.below(2_000)), value);
      if (n % 100 === 0) {
        cold.checkpoint();
      }
      if (n % 1000 === 999) {
        cold.checkpoint();
        cold.reopen();
        expect(cold.redoBytes).toBeLessThan(bound + 30_000);
      }
    }
    expect(cold.store.revision).toBe(20_001);
  });

  it.each([
    { valueBytes: 1, nearer: "events" },
    { valueBytes: 1_000, nearer: "bytes" },
  ])("with values of $valueBytes bytes keeps to the bound on $nearer", ({ valueBytes }) => {
    const [bytesMax, eventsMax] = [1_000_000, 4_000];
    const cold = new ColdStore({
      redoSizeBytesMax: bytesMax,
      redoEventsMax: eventsMax,
      pageSizeBytesMax: 600,
      groupPagesMax: 8,
    });
    const rng = new SeededRng(5);
    let largestShare = 0;
    let mostPages = 0;
    for (let checkpoints = 0; checkpoints < 400; checkpoints++) {
      for (let n = 0; n < 50; n++) {
        cold.put(name(rng.below(2_000)), new Uint8Array(valueBytes));
      }
      const { operations } = cold.store.checkpoint();
      cold.engine.write(operations, 0, true);
      cold.store.checkpointDone();
      const pages = operations.filter(({ key }) => parseRecordKey(key).kind === "page");
      mostPages = checkpoints < 200 ? 0 : Math.max(mostPages, pages.length);
      if (checkpoints % 10 === 0) {
        const { redoBytes, redoEvents } = new ColdStore(cold.config, cold.engine);
        largestShare = Math.max(largestShare, redoBytes / bytesMax, redoEvents / eventsMax);
      }
    }
    expect(largestShare).toBeGreaterThan(0.7);
    expect(largestShare).toBeLessThan(1.1);
    // Of some 280. They would all be written together if the bound came as a surprise.
    expect(mostPages).toBeLessThan(100);
  });

  it.each([
    { redoKeysMany: 1_000, share: 1 },
    { redoKeysMany: 500, share: 1 / 2 },
    { redoKeysMany: 50, share: 1 / 4 },
  ])("reads $share of the bound where $redoKeysMany keys are many", ({ redoKeysMany, share }) => {
    const bound = 400_000;
    const cold = new ColdStore({ redoSizeBytesMax: bound, redoKeysMany });
    let mostBytes = 0;
    for (let n = 0; n < 8_000; n++) {
      cold.put(name(n % 1_000), value);
      if (n % 100 === 99) {
        cold.checkpoint();
        const { redoBytes } = new ColdStore(cold.config, cold.engine);
        mostBytes = n < 4_000 ? 0 : Math.max(mostBytes, redoBytes);
      }
    }
    expect(mostBytes / bound).toBeGreaterThan(0.7 * share);
    expect(mostBytes / bound).toBeLessThan(1.1 * share);
  });

  it("writes pages as late as the bound allows, and never many together", () => {
    const bound = 1_000_000;
    const cold = new ColdStore({
      redoSizeBytesMax: bound,
      pageSizeBytesMax: 600,
      groupPagesMax: 8,
    });
    const rng = new SeededRng(4);
    const keys = 3_000;
    for (let n = 0; n < keys; n++) {
      cold.put(name(n), value);
    }
    let historyBytes = 0;
    let pageBytes = 0;
    let largestShare = 0;
    while (historyBytes < 10 * bound) {
      for (let n = 0; n < 100; n++) {
        cold.put(name(rng.below(keys)), value);
      }
      const { operations } = cold.store.checkpoint();
      cold.engine.write(operations, 0, true);
      cold.store.checkpointDone();
      const bytes = { group: 0, page: 0, patch: 0, block: 0, other: 0 };
      for (const operation of operations) {
        const { kind } = parseRecordKey(operation.key);
        bytes[kind] += operation.kind === "put" ? operation.value.length : 0;
      }
      historyBytes += bytes.block;
      pageBytes += bytes.page;
      largestShare = Math.max(largestShare, bytes.page / bytes.block);
    }
    const treeBytes = keys * 55;
    expect(pageBytes).toBeGreaterThan(treeBytes * 8);
    expect(pageBytes).toBeLessThan((treeBytes * historyBytes) / (bound * 0.7));
    expect(largestShare).toBeLessThan(3);
  });

  describe("of an index that is larger than the bound, and written in patches", () => {
    const [keys, putsEach, checkpointsForBound] = [20_000, 100, 40];
    /** For each checkpoint, the share of all groups that it writes. */
    const shares: number[] = [];

    beforeAll(() => {
      const cold = new ColdStore({
        records: dataRecords,
        redoSizeBytesMax: 400_000,
        redoEventsMax: putsEach * checkpointsForBound,
        groupPagesMax: 4,
      });
      const rng = new SeededRng(6);
      for (let n = 0; n < keys; n++) {
        cold.put(name(n), "old");
      }
      cold.checkpoint();
      const groupCount = cold.engine.scanRange(dataRecords.groupRange).length;
      while (shares.length < 8 * checkpointsForBound) {
        for (let n = 0; n < putsEach; n++) {
          cold.put(name(rng.below(keys)), "new");
        }
        const { operations } = cold.store.checkpoint();
        cold.engine.write(operations, 0, true);
        cold.store.checkpointDone();
        const groups = operations.filter(({ key }) => parseRecordKey(key).kind === "group");
        shares.push(groups.length / groupCount);
      }
    });

    it("writes little of it at a time", () => {
      expect(Math.max(...shares)).toBeLessThan(4 / checkpointsForBound);
    });

    it("writes it about once for each bound", () => {
      const times = shares.reduce((sum, share) => sum + share) / 8;
      expect(times).toBeGreaterThan(0.8);
      expect(times).toBeLessThan(1.2);
    });
  });

  it("writes thousands of patches in several checkpoints, each of which asks for the next", () => {
    const cold = new ColdStore({ records: dataRecords, pageSizeBytesMax: 600, groupPagesMax: 16 });
    const writeBack = (): number[] => {
      const counts: number[] = [];
      cold.store.writeBack();
      do {
        const { operations } = cold.store.checkpoint();
        cold.engine.write(operations, 0, true);
        cold.store.checkpointDone();
        counts.push(operations.length);
      } while (cold.store.pendingBytes >= 2 ** 20);
      expect(cold.store.isWrittenBack).toBe(true);
      return counts;
    };
    for (let n = 0; n < 45_000; n++) {
      cold.put(name(n), "");
    }
    writeBack();
    for (let n = 0; n < 45_000; n += 10) {
      cold.put(name(n), "");
    }
    const counts = writeBack();
    expect(counts.reduce((sum, count) => sum + count)).toBeGreaterThan(4_200);
    expect(Math.max(...counts)).toBeLessThan(2_200);
  });

  it("has nothing to read once all is written back, a share at a time", () => {
    const memoryBudgetBytes = 4 * 1024 * 1024;
    const cold = new ColdStore({ memoryBudgetBytes, groupPagesMax: 4 });
    for (let n = 0; n < 20_000; n++) {
      cold.put(name(n), value);
    }
    cold.checkpoint();
    for (let n = 0; n < 20_000; n += 20) {
      cold.put(name(n), value);
    }
    cold.checkpoint();
    expect(cold.store.isWrittenBack).toBe(false);
    cold.store.writeBack();
    const sizes: number[] = [];
    while (!cold.store.isWrittenBack) {
      const { operations, sizeBytes } = cold.store.checkpoint();
      cold.engine.write(operations, 0, true);
      cold.store.checkpointDone();
      sizes.push(sizeBytes);
    }
    expect(sizes.length).toBeGreaterThan(1);
    expect(Math.max(...sizes)).toBeLessThan(memoryBudgetBytes / 8);
    cold.loads = { group: 0, page: 0, block: 0, rounds: 0 };
    cold.reopen();
    // Of the newest event, which the redo begins with.
    expect(cold.loads.page).toBeLessThanOrEqual(1);
    expect(cold.store.revision).toBe(21_001);
  });

  it("loads the pages of many events together", () => {
    const cold = new ColdStore({ pageSizeBytesMax: 600, redoSizeBytesMax: 100_000 });
    for (let n = 0; n < 3_000; n++) {
      cold.put(name(n), value);
      if (n % 50 === 49) {
        cold.checkpoint();
      }
    }
    const rng = new SeededRng(4);
    for (let n = 0; n < 200; n++) {
      cold.put(name(rng.below(2_000)), value);
    }
    cold.checkpoint();
    cold.loads = { group: 0, page: 0, block: 0, rounds: 0 };
    cold.reopen();
    expect(cold.loads.page).toBeGreaterThan(100);
    expect(cold.loads.rounds).toBeLessThan(20);
  });

  it("keeps a key of a lease whose group was empty for a while, behind a newer group", () => {
    const lease = 7n as LeaseId;
    const cold = new ColdStore({ pageSizeBytesMax: 300, groupPagesMax: 2 });
    for (let n = 0; n < 200; n++) {
      cold.put(name(n), "old", lease);
    }
    cold.checkpoint();
    cold.reopen();
    const headers = cold.engine.scanRange(mainRecords.groupRange).map(parseGroup);
    const [, newer, emptied, next] = groupsOfTree(headers, leaseLayout.id).map(({ firstKey }) =>
      Array.from({ length: 200 }, (_, n) => attachmentKey(lease, utf8(name(n)))).findIndex(
        (key) => compareBytes(key, firstKey) >= 0,
      ),
    ) as [number, number, number, number];
    // The group stays, since the page before it is not in memory.
    for (let n = emptied; n < next; n++) {
      cold.delete(name(n));
    }
    cold.put(name(emptied), "again", lease);
    // The group before it splits, so it is written. Then its last page changes.
    for (let n = 0; n < 30; n++) {
      cold.put(`${name(newer)}/${n}`, "new", lease);
    }
    cold.checkpoint();
    cold.delete(name(emptied - 1));
    cold.checkpoint();
    const attached = (): string[] => cold.attempt(() => cold.store.leaseKeys(lease)).map(fromUtf8);
    const before = attached();
    expect(before).toContain(name(emptied));
    cold.reopen();
    expect(attached()).toEqual(before);
  });
});
