import { expect, test } from "vitest";
import { compareIds, finish, SeededRng, toLeaseId } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";

test("all leases come by the time left, then by id; the first ones are the same", () => {
  const rng = new SeededRng(1);
  const lessor = new Lessor({ checkpointIntervalSeconds: 300 });
  const ttls = new Map<bigint, number>();
  for (let i = 1; i <= 2_000; i++) {
    // In no order, over all 64 bits, with many that end together and some centuries later.
    const id = toLeaseId(rng.next64());
    const ttlSeconds = i % 10 === 0 ? 9_000_000_000 - (i % 7) : 60 + ((i * 31) % 97);
    lessor.grant(id, ttlSeconds);
    ttls.set(id, ttlSeconds);
  }
  const right = [...ttls]
    .sort(([a, ttlA], [b, ttlB]) => ttlA - ttlB || compareIds(a, b))
    .map(([id]) => id);
  for (const isLeader of [false, true]) {
    if (isLeader) {
      lessor.promote(0, 0);
    }
    expect([...finish(lessor.byTimeLeft(1_000))]).toEqual(right);
    expect(lessor.firstByTimeLeft(1_000, 50)).toEqual(right.slice(0, 50));
    expect(lessor.firstByTimeLeft(1_000, 3_000)).toEqual(right);
  }
});

test("a list under way does not change with the leases", () => {
  const lessor = new Lessor();
  for (let id = 1n; id <= 20_000n; id++) {
    lessor.grant(toLeaseId(id), 60);
  }
  const sorting = lessor.byTimeLeft(0);
  expect(sorting.next().done).toBe(false);
  for (let id = 1n; id <= 20_000n; id += 2n) {
    lessor.revoke(toLeaseId(id));
  }
  const ids = finish(sorting);
  expect(ids).toHaveLength(20_000);
  expect(ids.every((id, at) => id === BigInt(at + 1))).toBe(true);
});
