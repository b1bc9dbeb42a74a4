// The limit on a member's Redis and Memcached writes in flight.

import { expect, test } from "vitest";
import { toLogIndex } from "../../../src/base/index.ts";
import {
  backlogMsMax,
  latencyMsMax,
  OperationWindow,
  slowWindowBytes,
  windowBytesMax,
  windowBytesMin,
} from "../../../src/node/proposals/operation-window.ts";
import { BacklogAge } from "../../../src/node/apply/backlog-age.ts";

const operationBytes = 16 * 1024;

class Clients {
  backlogMs = 0;
  latencyMs = 0;
  #nowMs = 0;
  readonly window = new OperationWindow(() => this.backlogMs, { monotonicMs: () => this.#nowMs });
  /** The numbers of the operations, as they were proposed. */
  readonly proposed: number[] = [];
  readonly failures: string[] = [];
  #inLog: PromiseWithEnd[] = [];
  #sent = 0;

  get bytesInLog(): number {
    return this.#inLog.length * operationBytes;
  }

  send(count: number, deadlineMs = 7_000): void {
    for (let i = 0; i < count; i++) {
      const number = this.#sent++;
      const propose = (): Promise<void> =>
        new Promise((resolve, reject) => {
          this.proposed.push(number);
          this.#inLog.push({ resolve, reject });
        });
      this.window
        .run(operationBytes, deadlineMs, propose)
        .catch((error: { readonly code: string }) => this.failures.push(error.code));
    }
  }

  /** Ends all that is in the log, so many times. */
  async answer(rounds: number, end = ({ resolve }: PromiseWithEnd) => resolve()): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      this.#nowMs += this.latencyMs;
      this.#inLog.splice(0).forEach(end);
      await new Promise(setImmediate);
    }
  }
}

interface PromiseWithEnd {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

test("it grows while entries are applied at once, and shrinks while they wait", async () => {
  const clients = new Clients();
  clients.send(9_000);
  expect(clients.bytesInLog).toBe(windowBytesMin);
  await clients.answer(12);
  expect(clients.bytesInLog).toBe(windowBytesMax);
  clients.backlogMs = backlogMsMax + 1;
  await clients.answer(1);
  expect(clients.bytesInLog).toBe(windowBytesMax / 2);
  await clients.answer(6);
  expect(clients.bytesInLog).toBe(windowBytesMin);
  expect(clients.proposed).toEqual(clients.proposed.map((_, at) => at));
});

test("it is large for distant members, but not when commits take very long", async () => {
  const clients = new Clients();
  clients.send(9_000);
  clients.latencyMs = latencyMsMax;
  await clients.answer(12);
  expect(clients.bytesInLog).toBe(windowBytesMax);
  clients.latencyMs++;
  await clients.answer(10);
  expect(Math.abs(clients.bytesInLog - slowWindowBytes)).toBeLessThanOrEqual(operationBytes);
});

test("what is not used is not kept for a later flood", async () => {
  const clients = new Clients();
  clients.send(2_000);
  await clients.answer(20);
  for (let i = 0; i < 1_100; i++) {
    clients.send(1);
    await clients.answer(1);
  }
  clients.send(1_000);
  expect(clients.bytesInLog).toBe(windowBytesMin);
});

test("an operation larger than the window is proposed", async () => {
  const window = new OperationWindow(() => 0, { monotonicMs: () => 0 });
  const run = (answer: number) => window.run(2 * windowBytesMax, 7_000, async () => answer);
  expect(await Promise.all([run(1), run(2)])).toEqual([1, 2]);
});

test("failed operations free their capacity, and timed-out ones are not proposed", async () => {
  const clients = new Clients();
  const fitting = windowBytesMin / operationBytes;
  clients.send(fitting + 2, 1_000);
  clients.send(1, 2_000);
  expect(clients.window.expire(1_000, "timeout")).toBe(2);
  await clients.answer(1, ({ reject }) => reject({ code: "stopped" }));
  expect(clients.proposed.slice(fitting)).toEqual([fitting + 2]);
  expect(clients.failures.toSorted()).toEqual([
    ...Array.from({ length: fitting }, () => "stopped"),
    "timeout",
    "timeout",
  ]);
});

test("more than 10,000 do not wait", async () => {
  const clients = new Clients();
  clients.send(windowBytesMin / operationBytes + 10_001);
  await new Promise(setImmediate);
  expect(clients.failures).toEqual(["tooManyRequests"]);
});

test("the age of a backlog is that of its oldest entry", () => {
  let nowMs = 0;
  const backlog = new BacklogAge({ monotonicMs: () => nowMs });
  const note = (last: number, applied: number) =>
    backlog.note(toLogIndex(last), toLogIndex(applied));
  note(5, 5);
  nowMs = 100;
  note(10, 6);
  nowMs = 130;
  note(20, 7);
  nowMs = 150;
  const agesMs = [9, 10, 19, 20].map((applied) => backlog.ageMs(toLogIndex(applied)));
  expect(agesMs).toEqual([50, 20, 20, 0]);
});

test("after a long command one operation goes at a time, and more as they turn out short", async () => {
  const clients = new Clients();
  const cooldown = Promise.withResolvers<void>();
  clients.window.restart(cooldown.promise);
  clients.send(20);
  expect(clients.proposed).toEqual([]);
  cooldown.resolve();
  await cooldown.promise;
  expect(clients.proposed).toEqual([0]);
  await clients.answer(1, ({ resolve }) => {
    clients.window.restart(new Promise((over) => setImmediate(over)));
    resolve();
  });
  await expect.poll(() => clients.proposed).toEqual([0, 1]);
  await clients.answer(2);
  expect(clients.bytesInLog).toBe(4 * operationBytes);
});
