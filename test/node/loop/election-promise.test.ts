// How long a member refuses to vote for others, across restarts with different flags.

import { expect, it } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import type { NodeConfig } from "../../../src/node/index.ts";
import { ElectionPromise, restartPromiseTicks } from "../../../src/node/loop/election-promise.ts";
import { Incarnations } from "../../../src/storage/index.ts";
import type { IncarnationRecord } from "../../../src/storage/index.ts";

/** A member that starts on a disk with this record. */
async function startWith(
  settings: Pick<NodeConfig, "electionTimeoutMs" | "leaseReads">,
  disk: { record?: IncarnationRecord },
): Promise<{ readonly promise: ElectionPromise; readonly boundTicks: number }> {
  const config = { heartbeatIntervalMs: 101, ...settings } as NodeConfig;
  const rng = new SeededRng(1);
  const store = {
    record: disk.record,
    logStart: disk.record?.own.start,
    write: async (record: IncarnationRecord) => {
      disk.record = record;
    },
    writeLogStart: () => Promise.resolve(),
  };
  const incarnations = await Incarnations.begin(store, () => rng.next64());
  const promise = new ElectionPromise(config, incarnations, 0);
  return { promise, boundTicks: restartPromiseTicks(config, incarnations) };
}

it("relies on what a member has written down, even if its timeout is shorter afterwards", async () => {
  const usual = { electionTimeoutMs: 1_010, leaseReads: true };
  const shorter = { electionTimeoutMs: 505, leaseReads: true };
  const disk: { record?: IncarnationRecord } = {};
  const first = await startWith(usual, disk);
  expect(first).toMatchObject({ boundTicks: 0, promise: { toldMs: 0 } });
  expect(await first.promise.tick(0)).toBe(true);
  expect(first.promise.toldMs).toBe(900);
  expect(await first.promise.tick(1)).toBe(false);

  const second = await startWith(shorter, disk);
  expect(second).toMatchObject({ boundTicks: 10, promise: { toldMs: 400 } });
  await second.promise.tick(900);
  expect((await startWith(shorter, disk)).boundTicks).toBe(10);
  await second.promise.tick(901);
  expect((await startWith(shorter, disk)).boundTicks).toBe(5);
});

it("binds no member that does not use leases, but for what it promised before", async () => {
  const without = { electionTimeoutMs: 1_010, leaseReads: false };
  const disk: { record?: IncarnationRecord } = {};
  const first = await startWith(without, disk);
  const { record } = disk;
  expect(await first.promise.tick(5_000)).toBe(false);
  expect(disk.record).toBe(record);
  expect(await startWith(without, disk)).toMatchObject({ boundTicks: 0, promise: { toldMs: 0 } });

  const using = await startWith({ ...without, leaseReads: true }, disk);
  await using.promise.tick(0);
  const after = await startWith(without, disk);
  expect(after).toMatchObject({ boundTicks: 10, promise: { toldMs: 0 } });
  await after.promise.tick(901);
  expect((await startWith(without, disk)).boundTicks).toBe(0);
});
