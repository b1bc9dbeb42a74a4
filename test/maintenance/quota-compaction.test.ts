// Which revisions are compacted near the quota, with a fake store and clock.

import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { QuotaCompaction } from "../../src/node/compaction/quota-compaction.ts";
import { CompactionRequest } from "../../src/wire/index.ts";

const quota = 10_000;
const retentionMs = 60_000;
const tickMs = 250;

class World {
  nowMs = 0;
  isLeader = true;
  /** What no compaction frees. */
  current = 100;
  revision = 1;
  compactedRevision = -1;
  readonly compactions: number[] = [];
  /** When each revision became the newest. */
  readonly #sinceMs: number[] = [0, 0];
  #most = 0;
  readonly #compaction = new QuotaCompaction(
    {
      isLeader: () => this.isLeader,
      sizeInUseBytes: () => this.used,
      history: () => this,
      propose: (kind, encoded) => {
        expect(kind).toBe("compaction");
        const { revision } = CompactionRequest.decode(encoded);
        expect(revision).toBeGreaterThan(this.compactedRevision);
        // What was current less than the retention ago stays.
        expect(this.nowMs - (this.#sinceMs[revision] ?? 0)).toBeGreaterThanOrEqual(retentionMs);
        this.compactedRevision = revision;
        this.compactions.push(revision);
        return Promise.resolve({ kind: "compaction", revision: 1 as never });
      },
    },
    quota,
    retentionMs,
    silentLogger,
  );

  /** Each revision takes one byte. */
  get used(): number {
    return this.current + this.revision - Math.max(this.compactedRevision, 0);
  }

  /** Writes that often a second. */
  async run(forMs: number, rate: number): Promise<void> {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += tickMs) {
      for (let written = 0; written < (rate * tickMs) / 1_000; written++) {
        this.#sinceMs[++this.revision] = this.nowMs;
      }
      this.#compaction.tick(this.nowMs);
      // The proposal is done before the next look.
      await Promise.resolve();
      this.#most = Math.max(this.#most, this.used);
    }
    expect(this.#most).toBeLessThan(quota);
  }
}

test("overwriting never reaches the quota, and keeps as much history as fits", async () => {
  const world = new World();
  await world.run(100_000, 40);
  expect(world.compactions).toEqual([]);
  await world.run(1_800_000, 40);
  expect(world.compactions.length).toBeGreaterThan(10);
  expect(world.used).toBeGreaterThan(quota / 3);
  // Faster writers leave only the least history.
  await world.run(600_000, 100);
  expect(world.used).toBeGreaterThan((100 * retentionMs) / 1_000);
});

test("a follower compacts nothing, and knows what may go when it leads", async () => {
  const world = new World();
  world.isLeader = false;
  await world.run(200_000, 40);
  expect(world.compactions).toEqual([]);
  world.isLeader = true;
  await world.run(tickMs, 40);
  expect(world.compactions).toHaveLength(1);
});

test("data that fills the quota by itself is not compacted over and over", async () => {
  const world = new World();
  world.current = 9_000;
  await world.run(600_000, 4);
  const { length } = world.compactions;
  expect(length).toBeLessThanOrEqual(100);
  await world.run(2 * retentionMs, 0);
  await world.run(600_000, 0);
  expect(world.compactions.length - length).toBeLessThanOrEqual(20);
});
