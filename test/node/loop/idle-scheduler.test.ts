// Compaction's share of a member's time, with a clock on which each event takes a set time.

import { expect, it } from "vitest";
import type { Clock } from "../../../src/base/index.ts";
import { SteadyWrites } from "../../../src/node/compaction/steady-writes.ts";
import { BackgroundTask } from "../../../src/node/loop/background-task.ts";

const stepMs = 0.3;

class Member {
  nowMs = 1_000;
  /** What requests take each time that they get their turn. */
  requestsMs = 0;
  writesPerSecond = 0;
  readonly store = { revision: 1_000_000, sizeInUseBytes: 1_000 };
  workedMs = 0;
  /** The next step takes this longer. */
  pauseMs = 0;
  #leftMs = 0;
  #next: (() => void) | undefined;
  readonly #work: BackgroundTask;

  constructor(quotaBytes = 0) {
    const writes = new SteadyWrites(quotaBytes);
    const clock: Clock = {
      monotonicMs: () => this.nowMs,
      wallMs: () => this.nowMs,
      soon: (callback) => this.#at(this.requestsMs, callback),
      after: (delayMs, callback) => {
        this.#at(delayMs, callback);
        return { cancel: () => undefined };
      },
    };
    this.#work = new BackgroundTask({
      step: () => this.#step(),
      load: () => Promise.resolve(),
      clock,
      pacing: { mustYield: () => writes.havePriority(this.store, this.nowMs) },
      onFatal: (error) => {
        throw error;
      },
    });
  }

  /** Has work for so long; returns the share of the time that it took in the first `forMs`. */
  work(leftMs: number, forMs: number): number {
    this.#leftMs = leftMs;
    this.#work.wake();
    return this.goOn(forMs);
  }

  hurry(isHurried: boolean): void {
    this.#work.hurry(isHurried);
  }

  awaitEnd(): void {
    void this.#work.whenIdle();
  }

  goOn(forMs: number): number {
    const beganMs = this.nowMs;
    const workedMs = this.workedMs;
    while (this.#next !== undefined && this.nowMs < beganMs + forMs) {
      const next = this.#next;
      this.#next = undefined;
      const beforeMs = this.nowMs;
      next();
      this.store.revision += ((this.nowMs - beforeMs) * this.writesPerSecond) / 1_000;
    }
    return (this.workedMs - workedMs) / (this.nowMs - beganMs);
  }

  get isDone(): boolean {
    return this.#leftMs <= 0;
  }

  #at(delayMs: number, callback: () => void): void {
    this.#next = () => {
      this.nowMs += delayMs;
      callback();
    };
  }

  #step(): boolean {
    this.nowMs += stepMs + this.pauseMs;
    this.pauseMs = 0;
    this.workedMs += stepMs;
    this.#leftMs -= stepMs;
    return !this.isDone;
  }
}

it("takes all the time of an idle member", () => {
  const member = new Member();
  member.requestsMs = 0.01;
  expect(member.work(100, 1_000)).toBeGreaterThan(0.9);
  expect(member.isDone).toBe(true);
});

it("leaves a busy member nearly all of its time", () => {
  const member = new Member();
  member.requestsMs = 1;
  expect(member.work(100, 1_000)).toBeLessThan(0.07);
  member.requestsMs = 0.01;
  expect(member.goOn(1_000)).toBeGreaterThan(0.7);
  expect(member.isDone).toBe(true);
});

/** Its requests take next to no time, as when they wait for the disk. */
function writtenTo(writesPerSecond: number, quotaBytes?: number): Member {
  const member = new Member(quotaBytes);
  member.requestsMs = 0.01;
  member.writesPerSecond = writesPerSecond;
  member.work(20_000, 200);
  return member;
}

it("yields to steady writes although the member looks idle, until they end", () => {
  const member = writtenTo(1_000);
  expect(member.goOn(1_000)).toBeLessThan(0.07);
  member.writesPerSecond = 50;
  member.goOn(250);
  expect(member.goOn(1_000)).toBeGreaterThan(0.9);
});

it("does not yield to them in a store that has half of its quota", () => {
  const member = writtenTo(1_000, 10_000);
  expect(member.goOn(1_000)).toBeLessThan(0.07);
  member.store.sizeInUseBytes = 5_001;
  expect(member.goOn(1_000)).toBeGreaterThan(0.9);
});

it.each([
  ["somebody waits for its end", (member: Member) => member.awaitEnd()],
  ["it is hurried", (member: Member) => member.hurry(true)],
])("does not yield to them while %s", (_, urge) => {
  const member = writtenTo(1_000);
  urge(member);
  expect(member.goOn(1_000)).toBeGreaterThan(0.9);
});

it("makes nobody wait for long who waits for the end of the work", () => {
  const member = new Member();
  member.requestsMs = 1;
  member.work(100, 20);
  member.awaitEnd();
  expect(member.goOn(10_000)).toBeGreaterThan(0.08);
  expect(member.isDone).toBe(true);
});

it("does not rest while it is hurried", () => {
  const member = new Member();
  member.requestsMs = 1;
  member.work(20_000, 100);
  member.hurry(true);
  expect(member.goOn(100)).toBeGreaterThan(0.22);
  member.hurry(false);
  expect(member.goOn(1_000)).toBeLessThan(0.07);
});

it("takes more when a busy member goes on and on, and little again after that", () => {
  const member = new Member();
  member.requestsMs = 0.25;
  const shares = Array.from({ length: 7 }, (_, at) =>
    at === 0 ? member.work(20_000, 10_000) : member.goOn(10_000),
  );
  expect(shares).toEqual(shares.toSorted((a, b) => a - b));
  expect(shares[0]).toBeLessThan(0.12);
  expect(shares[6]).toBeGreaterThan(0.45);
  expect(shares[6]).toBeLessThan(0.55);
  member.goOn(Number.POSITIVE_INFINITY);
  expect(member.isDone).toBe(true);
  member.nowMs += 10_000;
  expect(member.work(20_000, 1_000)).toBeLessThan(0.07);
});

it("does not rest for as long as the whole process has been paused", () => {
  const member = new Member();
  member.requestsMs = 1;
  member.work(20_000, 100);
  member.pauseMs = 3_600_000;
  member.goOn(1_000);
  const resumedMs = member.nowMs;
  member.goOn(1_000);
  expect(member.nowMs - resumedMs).toBeLessThan(2_000);
});
