// When a member rewrites its files to reclaim space, with fake sizes.

import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { SpaceMonitor } from "../../src/node/compaction/space-monitor.ts";
import type { Engine } from "../../src/storage/engine/engine.ts";

const mebibyte = 1024 * 1024;
const minuteMs = 60_000;

class World {
  nowMs = 0;
  inUse = 100 * mebibyte;
  size = 100 * mebibyte;
  data = { revision: 1, sizeInUseBytes: 0 };
  unswept = 0;
  compacted = 1;
  isCompacting = false;
  /** What a pass leaves. */
  afterPass = 100 * mebibyte;
  passMs = 0;
  /** Until then the engine lacks what compaction has deleted, and a pass wins nothing. */
  writtenAtMs = 0;
  readonly passesAtMs: number[] = [];
  #pass: { readonly endMs: number; readonly end: (wonBytes: number) => void } | undefined;
  #onWritten: (() => void) | undefined;
  readonly #watch: SpaceMonitor;

  constructor() {
    const engine = {
      sizeBytes: () => this.size,
      reclaim: () => {
        this.passesAtMs.push(this.nowMs);
        if (this.nowMs < this.writtenAtMs) {
          return Promise.resolve(0);
        }
        return new Promise<number>((end) => {
          this.#pass = { endMs: this.nowMs + this.passMs, end };
        });
      },
    } as unknown as Engine;
    const node = {
      isLeader: () => false,
      alarms: () => [],
      sizeInUseBytes: () => this.inUse,
      storedBytes: () => this.inUse,
      data: () => this.data,
      unsweptBytes: () => this.unswept,
      sizeBytes: () => this.size,
      engine: () => engine,
      compactedRevision: () => this.compacted,
      isCompacting: () => this.isCompacting,
      flush: () =>
        new Promise<void>((resolve) => {
          this.#onWritten = resolve;
        }),
      propose: () => Promise.reject(new Error("nothing is proposed")),
      onReclaim: () => {},
      onFatal: (error: unknown) => {
        throw error;
      },
    };
    const clock = {
      monotonicMs: () => this.nowMs,
      wallMs: () => this.nowMs,
      after: () => ({ cancel: () => {} }),
      soon: () => {},
    };
    this.#watch = new SpaceMonitor(node, 0, clock, silentLogger);
  }

  async run(forMs: number, everyMs = 1_000): Promise<void> {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += everyMs) {
      this.#watch.tick(this.nowMs);
      if (this.nowMs >= this.writtenAtMs) {
        this.#onWritten?.();
        await Promise.resolve();
      }
      if (this.#pass !== undefined && this.nowMs >= this.#pass.endMs) {
        const before = this.size;
        this.size = Math.min(this.size, this.afterPass);
        this.#pass.end(before - this.size);
        this.#pass = undefined;
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

test("a compaction that leaves the files half as large again as the data begins a pass", async () => {
  const world = new World();
  await world.run(minuteMs);
  expect(world.passesAtMs).toEqual([]);
  world.size = 200 * mebibyte;
  world.compacted = 2;
  await world.run(minuteMs);
  expect(world.passesAtMs).toHaveLength(1);
  expect(world.size).toBe(100 * mebibyte);
});

test("a pass waits until a slow disk has what compaction deleted", async () => {
  const world = new World();
  world.size = 200 * mebibyte;
  world.compacted = 2;
  world.writtenAtMs = 10_000;
  await world.run(minuteMs);
  expect(world.passesAtMs).toEqual([10_000]);
  expect(world.size).toBe(100 * mebibyte);
});

test("files that catch up with the data in memory are no garbage", async () => {
  const world = new World();
  world.size = 0;
  await world.run(minuteMs);
  world.size = 100 * mebibyte;
  world.inUse = 0;
  world.unswept = world.size;
  world.isCompacting = true;
  await world.run(minuteMs);
  expect(world.passesAtMs).toEqual([]);
});

test("space that a pass cannot win is tried again, less and less often", async () => {
  const world = new World();
  world.size = 200 * mebibyte;
  world.afterPass = 200 * mebibyte;
  for (let hour = 0; hour < 24; hour++) {
    world.compacted++;
    await world.run(60 * minuteMs, minuteMs);
  }
  expect(world.passesAtMs.length).toBeGreaterThan(4);
  expect(world.passesAtMs.length).toBeLessThan(10);
});

test("new garbage that is little beside the store begins no pass", async () => {
  const world = new World();
  world.inUse = 10_000 * mebibyte;
  world.size = 20_000 * mebibyte;
  world.afterPass = Number.POSITIVE_INFINITY;
  for (let i = 0; i < 4 * 12; i++) {
    world.compacted++;
    world.size += 20 * mebibyte;
    await world.run(5 * minuteMs, minuteMs);
  }
  expect(world.passesAtMs.length).toBeGreaterThan(2);
  expect(world.passesAtMs.length).toBeLessThan(7);
});

test("more to win begins a pass at once, whatever the last one left", async () => {
  const world = new World();
  world.size = 200 * mebibyte;
  world.afterPass = 200 * mebibyte;
  await world.run(minuteMs);
  world.size = 300 * mebibyte;
  world.afterPass = 300 * mebibyte;
  world.compacted++;
  await world.run(minuteMs);
  expect(world.passesAtMs).toHaveLength(2);
});

test("a compaction that never ends does not keep much garbage on the disk", async () => {
  const world = new World();
  world.isCompacting = true;
  world.size = 150 * mebibyte;
  await world.run(minuteMs);
  expect(world.passesAtMs).toEqual([]);
  for (let i = 0; i < 60; i++) {
    world.compacted++;
    world.size += 10 * mebibyte;
    await world.run(1_000);
    expect(world.size).toBeLessThan(2.2 * world.inUse);
  }
  expect(world.passesAtMs.length).toBeGreaterThan(3);
});

test("what compaction has only marked begins no pass, and its sweep a few", async () => {
  const world = new World();
  const stepBytes = 30 * mebibyte;
  world.inUse = world.size = world.afterPass = 51 * stepBytes;
  world.isCompacting = true;
  for (let second = 0; second < 50; second++) {
    world.inUse -= stepBytes;
    world.unswept += stepBytes;
    await world.run(1_000);
  }
  expect(world.passesAtMs).toEqual([]);
  for (let second = 0; second < 50; second++) {
    world.unswept -= stepBytes / 10;
    world.afterPass -= stepBytes / 10;
    await world.run(1_000);
  }
  expect(world.passesAtMs).toHaveLength(3);
});

test("under steady overwriting passes follow each other before the files have grown much", async () => {
  const world = new World();
  world.inUse = 300 * mebibyte;
  // Compaction leaves blocks that are less than half dead: no pass wins them.
  world.afterPass = 480 * mebibyte;
  world.size = 480 * mebibyte;
  let largest = 0;
  for (let second = 0; second < 600; second++) {
    world.isCompacting = second % 30 < 5;
    world.compacted += second % 30 === 0 ? 1 : 0;
    world.size += mebibyte;
    largest = Math.max(largest, world.size);
    await world.run(1_000);
  }
  expect(largest).toBeLessThan(550 * mebibyte);
  expect(world.passesAtMs.length).toBeLessThan(30);
});

test("the rest after a long pass that won little ends when much garbage has come", async () => {
  const world = new World();
  world.inUse = 500 * mebibyte;
  world.isCompacting = true;
  world.size = 900 * mebibyte;
  world.afterPass = 890 * mebibyte;
  world.passMs = 10_000;
  await world.run(11_000);
  world.size += 50 * mebibyte;
  await world.run(10_000);
  expect(world.passesAtMs).toEqual([0]);
  world.size += 50 * mebibyte;
  await world.run(1_000);
  expect(world.passesAtMs).toEqual([0, 21_000]);
});

test("the next pass after a long one waits a little for further compactions", async () => {
  const world = new World();
  world.isCompacting = true;
  world.size = 300 * mebibyte;
  world.afterPass = 180 * mebibyte;
  world.passMs = 10_000;
  await world.run(5_000);
  world.isCompacting = false;
  await world.run(minuteMs);
  expect(world.passesAtMs.slice(0, 2)).toEqual([0, 12_000]);
});

test("garbage as large as the data store stays while that is written to", async () => {
  const world = new World();
  await world.run(1_000);
  world.size = 240 * mebibyte;
  world.compacted = 2;
  for (let revision = 2; revision < 60; revision++) {
    world.data = { revision, sizeInUseBytes: 100 * mebibyte };
    await world.run(1_000);
  }
  expect(world.passesAtMs).toEqual([]);
  await world.run(minuteMs);
  expect(world.size).toBe(100 * mebibyte);
});
