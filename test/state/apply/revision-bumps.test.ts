// How a revision bump derives from the leader's clock.

import { expect, it } from "vitest";
import {
  bumpedRevisionMax,
  bumpRevision,
  RevisionBumps,
} from "../../../src/state/apply/revision-bumps.ts";
import { RevisionTimes } from "../../../src/state/apply/revision-times.ts";
import { Alarms, FeatureLevel } from "../../../src/state/apply/index.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import { release03Level, toClusterId, toRevision } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { ColdStore } from "../mvcc/support/cold-store.ts";

const dayMs = 86_400_000;
const nowMs = Date.parse("2030-01-01");
/** Of a cluster that writes 100,000 times a second. */
const revisionsPerDay = 100 * dayMs;

/** The revision after bumps with these clocks, of which all but the first repeat it. */
function bumpedFrom(revision: number, ...clocksMs: readonly number[]): number {
  const cold = new ColdStore();
  cold.attempt(() => cold.store.skipTo(toRevision(revision)));
  const parts = {
    store: cold.store,
    data: new ColdStore().store,
    lessor: new Lessor(),
    membership: Membership.bootstrap(toClusterId(1n), []),
    alarms: new Alarms(),
    auth: new AuthStore(),
    features: new FeatureLevel(),
    bumps: new RevisionBumps(),
    times: new RevisionTimes(),
  };
  for (const wallClockMs of clocksMs) {
    const bump = { requestedIndex: 1, keepsRevision: false, wallClockMs };
    cold.attempt(() => bumpRevision(parts, bump, { push() {}, fault() {} }));
  }
  expect(parts.features.value).toBe(release03Level);
  return cold.store.revision;
}

it("passes what was written at full rate since an earlier bump, whichever backup is restored", () => {
  const first = bumpedFrom(5, nowMs);
  for (const days of [1, 100, 3_000]) {
    for (const backup of [5, first + 1_000]) {
      const reached = first + days * revisionsPerDay;
      expect(bumpedFrom(backup, nowMs + days * dayMs)).toBeGreaterThan(reached);
    }
  }
});

it("passes months of writes where the clock is behind", () => {
  for (const backup of [5, bumpedFrom(5, nowMs)]) {
    expect(bumpedFrom(backup, 0)).toBeGreaterThan(backup + 180 * revisionsPerDay);
  }
});

it("leaves space for writes where the clock is far ahead", () => {
  expect(bumpedFrom(5, Date.parse("2999-01-01"))).toBe(bumpedRevisionMax);
  expect(bumpedFrom(bumpedRevisionMax + 7, nowMs)).toBe(bumpedRevisionMax + 8);
});

it("is done once, however many leaders have proposed it", () => {
  expect(bumpedFrom(5, nowMs, nowMs + dayMs)).toBe(bumpedFrom(5, nowMs));
});
