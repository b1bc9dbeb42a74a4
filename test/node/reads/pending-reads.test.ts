// Reads that wait for their leader: none is lost, however many there are.

import { expect, test } from "vitest";
import type { LogIndex } from "../../../src/base/index.ts";
import { PendingReads } from "../../../src/node/reads/pending-reads.ts";

const index = 7 as LogIndex;
/** More than a call takes arguments. */
const many = 200_000;

function waiting(rounds: PendingReads, deadlineMs: number): Promise<void>[] {
  return Array.from({ length: many }, () => rounds.wait(deadlineMs));
}

test("a round that is lost is asked again, before what came later", async () => {
  const rounds = new PendingReads(1);
  const first = waiting(rounds, 1_000);
  rounds.dropped(rounds.ask(0));
  const order: string[] = [];
  const later = rounds.wait(1_000).then(() => order.push("later"));
  const noted = first[many - 1]?.then(() => order.push("first"));
  rounds.confirmed(rounds.ask(10), index, index);
  await Promise.all([...first, later, noted]);
  expect(order).toEqual(["first", "later"]);
  expect(rounds.isQuestionDue).toBe(false);
});

test("a round is asked again when its answer does not come", async () => {
  const rounds = new PendingReads(1);
  const readers = waiting(rounds, 1_000);
  rounds.ask(0);
  expect([rounds.retryStale(5, 5), rounds.isQuestionDue]).toEqual([false, false]);
  expect([rounds.retryStale(6, 5), rounds.isQuestionDue]).toEqual([true, true]);
  rounds.confirmed(rounds.ask(2), index, index);
  await Promise.all(readers);
});

test("one question stands for all rounds that wait", () => {
  const rounds = new PendingReads(1);
  for (const nowMs of [0, 2, 4]) {
    void rounds.wait(1_000);
    rounds.ask(nowMs);
  }
  expect([6, 8, 10, 12].filter((nowMs) => rounds.retryStale(nowMs, 5))).toEqual([6, 12]);
});

test("an answer serves those who came before its question, and no others", async () => {
  const rounds = new PendingReads(100);
  const served: number[] = [];
  for (const reader of [100, 101, 102]) {
    void rounds.wait(1_000).then(() => served.push(reader));
    expect(rounds.ask(0)).toBe(reader);
  }
  for (const context of [99, 103, 101]) {
    rounds.confirmed(context, index, index);
  }
  await Promise.resolve();
  expect(served).toEqual([100, 101]);
});

test("of a round that was asked, those whose time is over fail and the others go on", async () => {
  const rounds = new PendingReads(1);
  const patient = waiting(rounds, 1_000);
  const overdue = rounds.wait(100);
  const context = rounds.ask(0);
  expect(rounds.expire(500, "timeout")).toBe(1);
  await expect(overdue).rejects.toThrow("request timed out");
  rounds.confirmed(context, index, index);
  await Promise.all(patient);
});
