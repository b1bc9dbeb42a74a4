// A requested checkpoint, as for a backup, completes however busy the member is.

import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { LogIndex, SnapshotMeta } from "../../../src/base/index.ts";
import { Checkpointer } from "../../../src/node/checkpoints/checkpointer.ts";
import type { Engine } from "../../../src/storage/engine/engine.ts";
import type { Wal } from "../../../src/storage/wal/wal-contract.ts";

const never = Number.POSITIVE_INFINITY;

class Member {
  applied = 0;
  /** Whether each batch was synced. */
  readonly batches: boolean[] = [];
  pause: PromiseWithResolvers<void> | undefined;
  readonly checkpointer: Checkpointer;
  #taken = 0;
  #write: PromiseWithResolvers<void> | undefined;

  constructor() {
    const engine: Pick<Engine, "write"> = {
      write: (_, { sync }) => {
        this.batches.push(sync);
        this.#write = Promise.withResolvers<void>();
        return this.#write.promise;
      },
    };
    const wal: Pick<Wal, "sizeBytes" | "markSnapshot"> = {
      sizeBytes: () => 0,
      markSnapshot: () => Promise.resolve(),
    };
    const clock = {
      monotonicMs: () => 0,
      wallMs: () => 0,
      after: () => ({ cancel: () => {} }),
      soon: () => {},
    };
    const source = {
      take: () => {
        this.#taken = this.applied;
        return { operations: [], meta: { index: this.applied } as SnapshotMeta };
      },
      done: () => {},
      paused: () => this.pause?.promise,
      pendingBytes: () => (this.applied - this.#taken) * 2 * 1024 * 1024,
      isGathering: () => false,
      applied: () => this.applied as LogIndex,
      logBytes: () => 0,
      keepFrom: (index: LogIndex) => index,
    };
    this.checkpointer = new Checkpointer(
      engine as Engine,
      wal as Wal,
      clock,
      source,
      0 as LogIndex,
      { snapshotCount: never, logGrowthBytesMax: never, walSizeBytesMax: never },
      { onCut: () => {}, onWrite: () => {}, onFatal: expect.unreachable },
    );
  }

  /** An entry that is large enough to begin a checkpoint. */
  apply(): void {
    this.applied++;
    this.checkpointer.nudge();
  }

  /** Ends the batch that is being written, after one more entry. */
  async endBatch(): Promise<void> {
    await setImmediate();
    this.apply();
    this.#write?.resolve();
    await setImmediate();
  }

  ask(sync = false): (index: number) => void {
    const onPoint = vi.fn<(index: number) => void>();
    void this.checkpointer.atPoint({ sync }, ({ index }) => index).then(onPoint);
    return onPoint;
  }
}

test("while checkpoints follow each other without a gap, the next one serves all who wait", async () => {
  const member = new Member();
  member.apply();
  const waiting = [member.ask(), member.ask(true), member.ask()];
  await member.endBatch();
  waiting.forEach((onPoint) => expect(onPoint).not.toHaveBeenCalled());
  await member.endBatch();
  waiting.forEach((onPoint) => expect(onPoint).toHaveBeenCalledExactlyOnceWith(2));
  expect(member.batches).toEqual([false, true, false]);
});

test("the point is taken between two commands that are applied in parts", async () => {
  const member = new Member();
  const first = Promise.withResolvers<void>();
  member.pause = first;
  const onPoint = member.ask();
  await setImmediate();
  member.pause = undefined;
  member.checkpointer.nudge();
  member.pause = Promise.withResolvers<void>();
  first.resolve();
  await setImmediate();
  expect(member.batches).toHaveLength(1);
  member.pause = undefined;
  await member.endBatch();
  expect(onPoint).toHaveBeenCalledExactlyOnceWith(0);
});

test.each(["another state", "a command"])(
  "a member that stops writes nothing for those who wait for %s, or come later",
  async (obstacle) => {
    const member = new Member();
    const { checkpointer, batches } = member;
    const pause = Promise.withResolvers<void>();
    if (obstacle === "a command") {
      member.pause = pause;
    } else {
      await checkpointer.suspend();
    }
    const flushed = checkpointer.flush({ sync: false });
    member.pause = undefined;
    pause.resolve();
    await checkpointer.stop();
    const late = checkpointer.flush({ sync: false });
    const outcomes = Promise.allSettled([flushed, late]);
    await setImmediate();
    expect(batches).toEqual([]);
    const refusal = { reason: { code: "stopped" } };
    expect(await outcomes).toMatchObject([refusal, refusal]);
  },
);
