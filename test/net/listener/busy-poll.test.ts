// Busy polling: which clients trigger it, and its cost limit.

import type { Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { PassThrough } from "node:stream";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { utilizationMeter } from "../../../src/server/metrics/process-metrics.ts";
import { BusyPoll, busyPoll } from "../../../src/net/listener/busy-poll.ts";
import { InputQueue } from "../../../src/net/listener/index.ts";
import { ManualLoop } from "../../support/manual-loop.ts";

const turnMs = 0.002;
const answerMs = 0.01;

let loop: ManualLoop;
let poll: BusyPoll;
let preemptions: number;

beforeEach(() => {
  loop = new ManualLoop();
  preemptions = 0;
  poll = new BusyPoll(loop, () => preemptions);
  poll.isEnabled = true;
});

afterEach(() => {
  vi.restoreAllMocks();
});

/** The clients send in turns, each `pauseMs` after an answer. Returns how many found it awake. */
function talk(clients: readonly number[], count: number, pauseMs: (at: number) => number): number {
  let caught = 0;
  for (let at = 0; at < count; at++) {
    const dueMs = loop.nowMs + pauseMs(at);
    while (!loop.isIdle && loop.nowMs + turnMs < dueMs) {
      loop.nowMs += turnMs;
      loop.endTurn();
    }
    caught += loop.isIdle ? 0 : 1;
    loop.nowMs = dueMs + answerMs;
    poll.heard(clients[at % clients.length] as number);
    loop.endTurn();
  }
  return caught;
}

it("is awake for each request of a fast client, from the ninth on", () => {
  expect(talk([poll.addClient()], 10_000, () => 0.03)).toBe(9_992);
});

it("stays awake for a fast client that is late now and then", () => {
  const caught = talk([poll.addClient()], 10_000, (at) => (at % 20 === 19 ? 2 : 0.02));
  expect(caught).toBe(9_492);
});

it("sleeps a tenth of a millisecond after the last request", () => {
  talk([poll.addClient()], 100, () => 0.02);
  const sinceMs = loop.nowMs;
  for (let turns = 0; !loop.isIdle && turns < 1_000; turns++) {
    loop.nowMs += turnMs;
    loop.endTurn();
  }
  expect(loop.nowMs - sinceMs).toBeCloseTo(0.1, 2);
});

it("never polls for clients that take turns, and stops when a second one talks", () => {
  const clients = [poll.addClient(), poll.addClient()];
  expect([talk(clients, 1_000, () => 0.01), poll.polledMs]).toEqual([0, 0]);
  talk(clients.slice(0, 1), 100, () => 0.01);
  expect(loop.isIdle).toBe(false);
  talk(clients.slice(1), 1, () => 0.01);
  expect(loop.isIdle).toBe(true);
});

it.each([0.03, 0.06, 0.09, 0.2, 5, 1_000])(
  "spends at most 50 µs a caught request and a thousandth of the time, with pauses of %d ms",
  (pauseMs) => {
    const caught = talk([poll.addClient()], 20_000, () => pauseMs);
    expect(poll.polledMs).toBeGreaterThan(0);
    expect(poll.polledMs).toBeLessThanOrEqual(1 + caught * 0.05 + loop.nowMs / 1_000);
  },
);

it("gives up on a client that has become slow, and finds out when it is fast again", () => {
  const clients = [poll.addClient()];
  talk(clients, 100_000, () => 0.01);
  const polledMs = poll.polledMs;
  talk(clients, 1_000, () => 0.3);
  expect(poll.polledMs - polledMs).toBeLessThan(1.4);
  // 100 ms bring the budget for one try.
  talk(clients, 5_000, () => 0.01);
  expect(talk(clients, 1_000, () => 0.01)).toBe(1_000);
});

it("leaves the core to a client that needs it, until that has its own", () => {
  const clients = [poll.addClient()];
  const onSameCore = (): number => {
    preemptions++;
    return 0.01;
  };
  // A sample in each 100 ms.
  expect(talk(clients, 49_000, onSameCore)).toBe(10 * 32);
  talk(clients, 5_000, () => 0.01);
  expect(talk(clients, 1_000, () => 0.01)).toBe(1_000);
});

it("does not count a turn with other work as waiting", () => {
  talk([poll.addClient()], 8, () => 0.01);
  loop.nowMs += 50;
  loop.endTurn();
  expect([poll.polledMs, loop.isIdle]).toEqual([0.1, true]);
});

it("is off unless it is enabled, as in an embedded node", () => {
  expect(busyPoll.isEnabled).toBe(false);
  poll.isEnabled = false;
  talk([poll.addClient()], 100, () => 0.01);
  expect([poll.polledMs, loop.isIdle]).toEqual([0, true]);
});

it("hears of each chunk, and of which connection it is", () => {
  const heard = vi.spyOn(busyPoll, "heard").mockImplementation(() => {});
  const queue = new InputQueue(loop, { holdsRequests: false });
  const [one, other] = [new PassThrough(), new PassThrough()] as const;
  for (const socket of [one, other]) {
    queue.onChunk(socket as unknown as Socket, () => {});
  }
  for (const socket of [one, other, one]) {
    socket.emit("data", Buffer.from("request"));
  }
  const clients = heard.mock.calls.flat();
  expect(clients.map((client) => clients.indexOf(client))).toEqual([0, 1, 0]);
});

it("is not part of the event loop's utilization", () => {
  const polledMs = vi.spyOn(busyPoll, "polledMs", "get").mockReturnValue(1_000);
  const times = { active: 90, idle: 10, utilization: 0.9 };
  vi.spyOn(performance, "eventLoopUtilization").mockReturnValue(times);
  const utilization = utilizationMeter();
  polledMs.mockReturnValue(1_060);
  expect([utilization(), utilization()]).toEqual([0.3, 0.9]);
});
