// When a proposal can be considered lost with its former leader.

import { expect, test } from "vitest";
import type { Term } from "../../../src/base/index.ts";
import { FormerLeadership } from "../../../src/node/proposals/former-leadership.ts";

const term = (value: number): Term => value as Term;

test("nothing is lost while the term stays, or before an entry of a later one is applied", () => {
  const former = new FormerLeadership(term(3), 100);
  former.follow(term(3), 7);
  expect(former.lostUpTo(term(3), 1_000)).toBe(0);
  expect(former.lostUpTo(term(3), 2_000)).toBe(0);
  former.follow(term(4), 7);
  expect(former.lostUpTo(term(3), 3_000)).toBe(0);
  expect(former.lostUpTo(term(3), 9_000)).toBe(0);
});

test("what was given before is lost some time after an entry of a later term is applied", () => {
  const former = new FormerLeadership(term(3), 100);
  former.follow(term(4), 7);
  former.follow(term(4), 12);
  expect(former.lostUpTo(term(4), 1_000)).toBe(0);
  expect(former.lostUpTo(term(4), 1_099)).toBe(0);
  expect(former.lostUpTo(term(4), 1_100)).toBe(7);
  expect(former.lostUpTo(term(4), 5_000)).toBe(7);
});

test("with every new term the time begins anew", () => {
  const former = new FormerLeadership(term(3), 100);
  former.follow(term(4), 7);
  former.lostUpTo(term(4), 1_000);
  former.follow(term(6), 12);
  expect(former.lostUpTo(term(4), 1_100)).toBe(0);
  expect(former.lostUpTo(term(6), 1_150)).toBe(0);
  expect(former.lostUpTo(term(6), 1_250)).toBe(12);
});
