// Leadership transfer before shutdown: the target, the duration, and the messages.

import { expect, test } from "vitest";
import type { Clock, Logger, MemberId, Timer } from "../../../src/base/index.ts";
import { silentLogger, toMemberId } from "../../../src/base/index.ts";
import { Leadership } from "../../../src/node/members/leadership.ts";
import type { RaftStatus } from "../../../src/raft/index.ts";

const [self, second, third] = [1n, 2n, 3n].map(toMemberId) as [MemberId, MemberId, MemberId];

/** A leader whose followers have the log up to here, and a clock that only `late` moves. */
function leaderOf(followers: ReadonlyMap<MemberId, number>) {
  const transfers: MemberId[] = [];
  const warnings: string[] = [];
  const timers = new Set<() => void>();
  const progress = new Map(
    [[self, 100] as const, ...followers].map(([id, match]) => [
      id,
      { match, recentlyActive: true, isLearner: false },
    ]),
  );
  let status = { role: "leader", leader: self, term: 4, progress } as unknown as RaftStatus;
  const clock = {
    monotonicMs: () => 0,
    after: (_ms: number, callback: () => void): Timer => {
      timers.add(callback);
      return { cancel: () => timers.delete(callback) };
    },
  } as unknown as Clock;
  const logger = {
    ...silentLogger,
    info: () => {},
    warn: (_fields: object, text: string) => warnings.push(text),
  } as unknown as Logger;
  const leadership = new Leadership(
    {
      self,
      electionTimeoutMs: 1000,
      status: () => status,
      transfer: (to) => transfers.push(to),
    },
    clock,
    logger,
  );
  return {
    leadership,
    transfers,
    warnings,
    timers,
    late: () => [...timers].forEach((callback) => callback()),
    elect: (leader: MemberId) => {
      const before = status;
      status = { ...before, role: "follower", leader, term: 5 as RaftStatus["term"] };
      leadership.follow(before, status);
    },
  };
}

test("the follower that is furthest takes over", async () => {
  const { leadership, transfers, warnings, timers, elect } = leaderOf(
    new Map([
      [second, 90],
      [third, 95],
    ]),
  );
  const done = leadership.handOver();
  expect(transfers).toEqual([third]);
  elect(third);
  await done;
  expect([warnings, timers.size]).toEqual([[], 0]);
});

test("the next is asked when the link to the first breaks, and nobody when all are gone", async () => {
  const { leadership, transfers, warnings, timers } = leaderOf(
    new Map([
      [second, 90],
      [third, 95],
    ]),
  );
  const done = leadership.handOver();
  leadership.unreachable(second);
  expect(transfers).toEqual([third]);
  leadership.unreachable(third);
  await expect.poll(() => transfers).toEqual([third, second]);
  leadership.unreachable(second);
  await done;
  expect([warnings, timers.size]).toEqual([[], 0]);
});

test("one that is there and does not take over is waited for, and named", async () => {
  const { leadership, transfers, warnings, late } = leaderOf(new Map([[second, 90]]));
  const done = leadership.handOver();
  leadership.unreachable(third);
  late();
  await done;
  expect(transfers).toEqual([second]);
  expect(warnings).toEqual(["leadership was not taken over in time"]);
});
