// What a Lessor keeps between two calls: new leases until the time is told, and changes until they
// are collected. fast-check prints the seed of a failure.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { toLeaseId } from "../../../src/base/index.ts";
import type { LeaseId } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import type { BatchOperation } from "../../../src/storage/engine/engine.ts";
import { newBufferBytes } from "../../support/new-buffers.ts";

const idOf = (number: number): LeaseId => toLeaseId(BigInt(number));

function grant(lessor: Lessor, first: number, count: number): void {
  for (let number = first; number < first + count; number++) {
    lessor.grant(idOf(number), 60);
  }
}

function loaded(operations: readonly BatchOperation[]): Lessor {
  const lessor = new Lessor();
  lessor.load(operations.flatMap((each) => (each.kind === "put" ? [[each.key, each.value]] : [])));
  return lessor;
}

test("a new lease counts from the next time told, whichever others are revoked before", async () => {
  const toggles = fc.array(fc.integer({ min: 1, max: 8 }));
  await fc.assert(
    fc.property(fc.array(toggles), (rounds) => {
      const lessor = new Lessor();
      lessor.promote(0, 0);
      const dueMs = new Map<LeaseId, number>();
      for (const [round, numbers] of rounds.entries()) {
        const nowMs = 1_000 * (round + 1);
        for (const id of numbers.map(idOf)) {
          if (dueMs.delete(id)) {
            lessor.revoke(id);
          } else {
            lessor.grant(id, 60);
            dueMs.set(id, nowMs + 60_000);
          }
        }
        for (const [id, due] of dueMs) {
          expect(lessor.remainingMs(id, nowMs)).toBe(due - nowMs);
        }
      }
    }),
  );
});

test("each change is collected once, after many and after few", () => {
  const lessor = new Lessor();
  let first = 1;
  for (const count of [3, 30_000, 5, 0, 9_000, 20_000]) {
    grant(lessor, first, count);
    const ids = loaded(lessor.collectDirty()).ids();
    const last = first + count - 1;
    expect([ids.length, ids[0], ids.at(-1)]).toEqual(
      count === 0 ? [0, undefined, undefined] : [count, idOf(first), idOf(last)],
    );
    first += count;
  }
});

test("records are of the moment when they were collected", () => {
  const lessor = new Lessor();
  grant(lessor, 1, 2);
  const operations = lessor.collectDirty();
  lessor.checkpoint(idOf(1), 5);
  lessor.revoke(idOf(2));
  const written = loaded(operations);
  expect([1, 2].map((number) => written.get(idOf(number))?.remainingTtlSeconds)).toEqual([0, 0]);
});

test("noting and collecting changes needs no new buffer but that of their sorted ids", () => {
  const lessor = new Lessor();
  grant(lessor, 1, 4_000);
  lessor.collectDirty();
  const change = (): void => {
    for (let number = 1; number <= 4_000; number++) {
      lessor.checkpoint(idOf(number), 5);
    }
    lessor.collectDirty();
  };
  expect(newBufferBytes(change)).toBe(4_000 * 8);
});
