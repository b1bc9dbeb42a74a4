// Writes that come faster than compaction frees space.

import { expect, it } from "vitest";
import { type Clock, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { CommandKind } from "../../../src/node/handle.ts";
import { CompactionWait } from "../../../src/node/compaction/compaction-wait.ts";
import { CompactionRequest, PutRequest } from "../../../src/wire/index.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

it("do not make a store grow whose disk reads slowly", async () => {
  const cluster = await VirtualCluster.start(1, {
    memoryBudgetBytes: 512 * 1024,
    redoSizeBytesMax: 500_000,
    readTailMs: 300,
  });
  const { leader } = cluster;
  const rng = new SeededRng(1);
  const [keys, valueBytes, puts] = [300, 10_000, 3_000];
  let acknowledged = 0;
  let largestBytes = 0;
  const propose = async (kind: CommandKind, request: Uint8Array): Promise<void> => {
    expect((await leader.node?.propose(kind, request))?.kind).toBe(kind);
  };
  const write = async (): Promise<void> => {
    while (acknowledged < puts) {
      const [key, value] = [utf8(`key ${rng.below(keys)}`), new Uint8Array(valueBytes)];
      await propose("put", PutRequest.encode(PutRequest.create({ key, value })));
      if (++acknowledged % 100 === 0) {
        largestBytes = Math.max(largestBytes, leader.status()?.sizeInUseBytes ?? 0);
        const request = { revision: acknowledged, physical: false };
        await propose("compaction", CompactionRequest.encode(request));
      }
    }
  };
  let writers: Promise<unknown> | undefined;
  leader.process?.run(() => {
    writers = Promise.all(Array.from({ length: 10 }, write));
  });
  for (let seconds = 0; seconds < 100 && acknowledged < puts; seconds++) {
    await cluster.run(1_000);
  }
  await cluster.run(1_000);
  expect(acknowledged).toBeGreaterThanOrEqual(puts);
  await writers;
  expect(largestBytes).toBeGreaterThan(keys * valueBytes);
  expect(largestBytes).toBeLessThan(3 * keys * valueBytes);
});

class Writes {
  isBehind = true;
  nowMs = 0;
  readonly waitsMs: number[] = [];
  readonly wait: CompactionWait;
  #timer: { readonly atMs: number; readonly callback: () => void } | undefined;

  constructor() {
    const clock: Partial<Clock> = {
      monotonicMs: () => this.nowMs,
      after: (delayMs, callback) => {
        this.#timer = { atMs: this.nowMs + delayMs, callback };
        return { cancel: () => (this.#timer = undefined) };
      },
    };
    this.wait = new CompactionWait(clock as Clock, {
      isBehind: () => this.isBehind,
      onBegin: () => undefined,
      onEnd: (waitedMs) => this.waitsMs.push(waitedMs),
    });
  }

  runTimer(): void {
    this.nowMs = this.#timer?.atMs ?? this.nowMs;
    this.#timer?.callback();
  }
}

it("wait until compaction has made up for them", () => {
  const writes = new Writes();
  expect(writes.wait.holds()).toBe(true);
  writes.nowMs += 5;
  writes.wait.check();
  expect(writes.wait.holds()).toBe(true);
  writes.isBehind = false;
  writes.wait.check();
  writes.runTimer();
  expect(writes.waitsMs).toEqual([5]);
  expect([writes.wait.holds(), writes.wait.holds()]).toEqual([false, false]);
});

it("keep a share of the time when it never does", () => {
  const writes = new Writes();
  for (const appliedMs of [0, 8, 1_000, 0]) {
    expect(writes.wait.holds()).toBe(true);
    writes.runTimer();
    expect(writes.wait.holds()).toBe(false);
    writes.nowMs += appliedMs;
    writes.wait.noteApplied();
  }
  expect(writes.waitsMs).toEqual([200, 16, 128, 200]);
});
