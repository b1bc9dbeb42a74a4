// When requests wait for connections to be accepted, and for how long.

import { beforeEach, expect, it } from "vitest";
import { AcceptQueue } from "../../../src/net/listener/accept-queue.ts";
import { ManualLoop } from "../../support/manual-loop.ts";

let loop: ManualLoop;
let queue: AcceptQueue;

beforeEach(() => {
  loop = new ManualLoop();
  queue = new AcceptQueue(loop);
});

function acceptInTurn(turnMs: number): void {
  queue.accepted();
  loop.nowMs += turnMs;
  loop.endTurn();
}

function turnsOfPhase(turnMs: number): number {
  const { holdsRequests } = queue;
  let turns = 0;
  for (; queue.holdsRequests === holdsRequests && turns < 10_000; turns++) {
    acceptInTurn(turnMs);
  }
  return turns;
}

it("holds nothing for connections that come one by one", () => {
  for (let count = 0; count < 10; count++) {
    acceptInTurn(100);
    expect(queue.holdsRequests).toBe(false);
    loop.endTurn();
    expect([queue.holdsRequests, loop.isIdle]).toEqual([false, true]);
  }
});

it("holds requests until a turn has no connection", () => {
  expect(turnsOfPhase(1)).toBe(20);
  loop.endTurn();
  expect([queue.holdsRequests, loop.isIdle]).toEqual([false, true]);
});

it("serves requests for half of the time in an endless flood of connections", () => {
  expect([50, 0.125, 1, 10, 10].map(turnsOfPhase)).toEqual([3, 512, 64, 50, 50]);
});
