// Writes that wait for keys to be evicted, by a clock that the test moves.

import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, it } from "vitest";
import { SpaceQueue } from "../../../src/node/expiry/space-queue.ts";

let nowMs: number;
let timers: { readonly atMs: number; readonly callback: () => void }[];
let room: SpaceQueue;
/** In the order in which they went on. */
let wentOn: string[];
let probes: { readonly resolve: (value?: unknown) => void; readonly reject: () => void }[];

beforeEach(() => {
  nowMs = 1_000;
  timers = [];
  wentOn = [];
  probes = [];
  const after = (delayMs: number, callback: () => void) => {
    const timer = { atMs: nowMs + delayMs, callback };
    timers.push(timer);
    return { cancel: () => (timers = timers.filter((each) => each !== timer)) };
  };
  room = new SpaceQueue(
    { monotonicMs: () => nowMs, after },
    () => new Promise((resolve, reject) => probes.push({ resolve, reject })),
  );
});

/** Entries go through the log at once, unless it `standsStill`. */
async function pass(ms: number, standsStill = false): Promise<void> {
  nowMs += ms;
  const due = timers.filter(({ atMs }) => atMs <= nowMs);
  timers = timers.filter(({ atMs }) => atMs > nowMs);
  due.forEach(({ callback }) => callback());
  probes.splice(0, standsStill ? 0 : probes.length).forEach(({ resolve }) => resolve());
  await setImmediate();
}

function wait(name: string, sizeBytes: number): void {
  void room.wait(sizeBytes).then(
    () => wentOn.push(name),
    () => wentOn.push(`${name} failed`),
  );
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
  expect(room.failsFast).toBe(false);
  await pass(1_500);
  room.changed(false, () => false);
  await pass(1_500);
  expect(wentOn).toEqual(["a"]);
  expect(room.failsFast).toBe(true);
  await pass(10_000);
  expect(room.failsFast).toBe(false);
});

it("waits as long as the queue moves", async () => {
  wait("a", 10);
  wait("b", 10);
  await pass(1_500);
  room.changed(false, (sizeBytes) => sizeBytes <= 15);
  await pass(1_500);
  expect(wentOn).toEqual(["a"]);
});

it("does not count the time in which the log stands still", async () => {
  wait("a", 10);
  await pass(1_500, true);
  await pass(5_000, true);
  await pass(0);
  await pass(500);
  expect(wentOn).toEqual([]);
  await pass(500);
  expect(wentOn).toEqual(["a"]);
});

it("fails the writes that have waited through an outage, and lets later ones wait", async () => {
  wait("a", 10);
  await pass(1_500, true);
  wait("b", 10);
  probes.shift()?.reject();
  await pass(0);
  expect(wentOn).toEqual(["a failed"]);
  expect(room.failsFast).toBe(false);
  await pass(1_500);
  await pass(1_500);
  expect(wentOn).toEqual(["a failed", "b"]);
});

it.each(["resolve", "reject"] as const)("ignores a probe of earlier writes: %s", async (end) => {
  wait("a", 10);
  await pass(1_500, true);
  room.changed(true, () => true);
  wait("b", 10);
  probes.shift()?.[end]();
  await pass(0);
  await pass(1_500, true);
  expect(wentOn).toEqual(["a"]);
});
