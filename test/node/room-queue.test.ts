// Writes that wait for keys to be evicted, by a clock that the test moves.

import { beforeEach, expect, it } from "vitest";
import { RoomQueue } from "../../src/node/state/room-queue.ts";

let nowMs: number;
let timers: { readonly atMs: number; readonly callback: () => void }[];
let room: RoomQueue;
/** In the order in which they went on. */
let wentOn: string[];

beforeEach(() => {
  nowMs = 1_000;
  timers = [];
  wentOn = [];
  room = new RoomQueue({
    monotonicMs: () => nowMs,
    after: (delayMs, callback) => {
      const timer = { atMs: nowMs + delayMs, callback };
      timers.push(timer);
      return { cancel: () => (timers = timers.filter((each) => each !== timer)) };
    },
  });
});

async function pass(ms: number): Promise<void> {
  nowMs += ms;
  const due = timers.filter(({ atMs }) => atMs <= nowMs);
  timers = timers.filter(({ atMs }) => atMs > nowMs);
  due.forEach(({ callback }) => callback());
  await Promise.resolve();
}

function wait(name: string, sizeBytes: number): void {
  void room.wait(sizeBytes).then(() => wentOn.push(name));
}

it("lets writes go on in their order, as many as fit", async () => {
  wait("a", 10);
  wait("b", 10);
  wait("c", 1);
  room.changed(true, (sizeBytes) => sizeBytes <= 15);
  await pass(0);
  expect(wentOn).toEqual(["a"]);
  room.changed(false, (sizeBytes) => sizeBytes <= 15);
  await pass(0);
  expect(wentOn).toEqual(["a", "b", "c"]);
  expect(timers).toEqual([]);
});

it("waits as long as keys go, and then refuses for a while", async () => {
  wait("a", 10);
  for (let i = 0; i < 10; i++) {
    await pass(1_500);
    room.changed(true, () => false);
  }
  expect(wentOn).toEqual([]);
  expect(room.isInVain).toBe(false);
  await pass(1_500);
  room.changed(false, () => false);
  await pass(1_500);
  expect(wentOn).toEqual(["a"]);
  expect(room.isInVain).toBe(true);
  await pass(10_000);
  expect(room.isInVain).toBe(false);
});

it("waits as long as the queue moves", async () => {
  wait("a", 10);
  wait("b", 10);
  await pass(1_500);
  room.changed(false, (sizeBytes) => sizeBytes <= 15);
  await pass(1_500);
  expect(wentOn).toEqual(["a"]);
});
