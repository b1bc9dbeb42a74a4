// Queries over very many keys that need only a few of them.

import { expect, it } from "vitest";
import {
  finish,
  fromUtf8,
  SeededRng,
  toLeaseId,
  toRevision,
  utf8,
} from "../../../../src/base/index.ts";
import type { PairTest, RangeQuery } from "../../../../src/state/mvcc/contract.ts";
import { KeyValue } from "../../../../src/wire/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore, everything, plainQuery } from "../support/cold-store.ts";
import { everyListed } from "../support/every-listed.ts";

const count = 3_000;
const lease = toLeaseId(7n);
const keyOf = (number: number): string => `k${10_000 + number}`;

function filled(): ColdStore {
  const cold = new ColdStore({ pageSizeBytesMax: 1_024, redoSizeBytesMax: 0 });
  for (let at = 0; at < count; at++) {
    cold.put(keyOf((at * 7_919) % count), String(at), lease);
  }
  for (let at = 0; at < 40; at++) {
    cold.delete(keyOf(count - 1 - at));
    cold.put(keyOf(at * 70), "again");
  }
  cold.checkpoint();
  cold.reopen();
  return cold;
}

function keysOf(cold: ColdStore, query: Partial<RangeQuery>): [keys: string[], more: boolean] {
  const { kvs, more } = cold.attempt(() =>
    cold.store.range({ ...plainQuery, ...everything, ...query }),
  );
  return [kvs.map(({ message }) => fromUtf8(KeyValue.decode(message).key)), more];
}

it.each([
  [{}, count - 41],
  [{ revision: toRevision(count + 1) }, count - 1],
  [{ rangeEnd: utf8(keyOf(2_000)) }, 1_999],
])("loads a few pages for the last keys, case %#", (query, last) => {
  const cold = filled();
  const { page } = cold.loadsOf(() =>
    expect(keysOf(cold, { ...query, sortOrder: "descend", limit: 2 })).toEqual([
      [last, last - 1].map(keyOf),
      true,
    ]),
  );
  expect(page).toBeLessThan(12);
});

it.each(["key", "version", "create", "mod"] as const)(
  "gives with a limit what comes first without one, by %s",
  (sortTarget) => {
    const cold = filled();
    for (const sortOrder of ["none", "ascend", "descend"] as const) {
      const query = { sortTarget, sortOrder, minModRevision: 100 };
      expect(keysOf(cold, { ...query, limit: 50 })).toEqual([
        keysOf(cold, query)[0].slice(0, 50),
        true,
      ]);
    }
  },
);

it("tests the pairs that a range has", () => {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  const cold = filled();
  for (let round = 0; round < 200; round++) {
    cold.reopen();
    const [first, bound] = [count - rng.below(2 ** rng.below(12)), rng.below(100)];
    const range = { key: utf8(keyOf(first)), rangeEnd: utf8(keyOf(first + rng.below(100) - 5)) };
    const wantsValues = rng.below(2) === 0;
    const test: PairTest = (meta, value) =>
      wantsValues
        ? Number(fromUtf8(value)) > bound
        : meta.createRevision > bound && meta.lease === lease;
    expect(cold.attempt(() => cold.store.everyPair(range, wantsValues, test))).toBe(
      cold.attempt(() => everyListed(cold.store)(range, wantsValues, test)),
    );
  }
});

it("tests no pair behind one that fails", () => {
  const cold = filled();
  let tested = 0;
  expect(cold.attempt(() => cold.store.everyPair(everything, false, () => ++tested < 3))).toBe(
    false,
  );
  expect(tested).toBe(3);
});

it("loads a few pages for the first keys of a lease", () => {
  const cold = filled();
  const { page } = cold.loadsOf(() =>
    expect(cold.store.leaseKeys(lease, 2).map(fromUtf8)).toEqual([1, 2].map(keyOf)),
  );
  expect(page).toBeLessThan(3);
});

it("loads the pages of a lease's keys together", () => {
  const cold = filled();
  const { store } = cold;
  const { rounds } = cold.loadsOf(() => {
    finish(store.transactInSteps((transaction) => transaction.deleteLeaseKeys(lease)));
  });
  expect(store.keyCount).toBe(40);
  expect(rounds).toBeLessThan(6);
});

it("deletes the keys of a lease in their order and in steps, and none of the next lease", () => {
  const cold = new ColdStore({ pageSizeBytesMax: 256, stepKeysMax: 20 });
  const { store } = cold;
  const next = toLeaseId(8n);
  const names = Array.from({ length: 1_000 }, (_, at) => keyOf(at));
  names.forEach((name, at) => cold.put(name, "", at % 4 === 0 ? next : lease));
  const steps = store.transactInSteps((transaction) => transaction.deleteLeaseKeys(lease));
  let pauses = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) {
    pauses++;
  }
  expect(pauses).toBeGreaterThan(40);
  expect(step.value.commit?.events.map(({ key }) => fromUtf8(key))).toEqual(
    names.filter((_, at) => at % 4 !== 0),
  );
  expect([store.keyCount, store.leaseKeys(lease), store.leaseKeys(next).length]).toEqual([
    250,
    [],
    250,
  ]);
});

it("lists keys of any length without an array for each", () => {
  const cold = filled();
  for (let length = 16_360; length < 16_390; length += 3) {
    cold.put(keyOf(length % 100).padEnd(length, "x"), "long");
  }
  expect(keysOf(cold, { keysOnly: true })).toEqual(keysOf(cold, {}));
  const query = { ...plainQuery, ...everything, keysOnly: true };
  expect(cold.attempt(() => cold.store.range(query)).fields?.length).toBeLessThan(40);
});
