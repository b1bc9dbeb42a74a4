// A renewal that has arrived and is not confirmed yet.

import { beforeEach, expect, test } from "vitest";
import { toLeaseId } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";

const id = toLeaseId(1n);
let lessor: Lessor;

beforeEach(() => {
  lessor = new Lessor();
  lessor.grant(id, 5);
  lessor.promote(0, 0);
});

test("it adds nothing to the time that is told, and delays the end by one TTL at most", () => {
  lessor.hold(id, 4_000);
  expect(lessor.remainingMs(id, 4_000)).toBe(1_000);
  expect([lessor.expired(8_990, 10), lessor.expired(9_000, 10)]).toEqual([[], [id]]);
});

test.for([
  [4_999, "renewed"],
  [5_000, "notFound"],
] as const)("one that came at %i ms ends as %s", ([atMs, kind]) => {
  lessor.hold(id, atMs);
  expect(lessor.renew(id, 7_000).kind).toBe(kind);
});

test("it does not count for a later lease with the same id", () => {
  lessor.hold(id, 1_000);
  lessor.revoke(id);
  lessor.grant(id, 1);
  expect([lessor.expired(1_000, 10), lessor.expired(2_000, 10)]).toEqual([[], [id]]);
});
