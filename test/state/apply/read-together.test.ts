import { expect, it } from "vitest";
import { readTogether } from "../../../src/state/apply/index.ts";
import { successor, utf8 } from "../../../src/base/index.ts";
import type { ValueRow } from "../../../src/state/records/contract.ts";
import { ColdRecords } from "../records/cold-records.ts";

it("loads together what a read looks up one by one", () => {
  const cold = new ColdRecords({ pageBytesMax: 400 });
  const keys = Array.from({ length: 300 }, (_, at) => `key/${at}`);
  cold.store.transact((transaction) =>
    keys.forEach((key) => transaction.put(utf8(key), utf8(`value of ${key}`))),
  );
  cold.checkpoint();
  cold.reopen();
  const values: (Uint8Array | undefined)[] = [];
  const { rounds, blocks } = cold.loadsOf(() => {
    values.length = 0;
    readTogether(cold.store, (data) => {
      // Some depend on others: a trial sees nothing of what is missing.
      keys.forEach((key) => values.push(data.value(utf8(key))));
      values.push(data.value(data.keyAt(utf8("key/"), utf8("key0"), 150) as Uint8Array));
    });
  });
  expect(values.slice(0, 300)).toEqual(keys.map((key) => utf8(`value of ${key}`)));
  expect(blocks).toBeGreaterThan(20);
  expect(rounds).toBeLessThan(8);

  cold.reopen();
  const waits = cold.loadsOf(() => {
    readTogether(cold.store, (data) => {
      for (let value: unknown; value === undefined;) {
        value = data.value(utf8("key/7"));
      }
    });
  });
  expect(waits.rounds).toBeLessThan(8);
});

it("loads ahead for a walk through a long range, which begins anew in each round", () => {
  const cold = new ColdRecords({ pageBytesMax: 400 });
  const keysCount = 5_000;
  cold.store.transact((transaction) => {
    for (let at = 0; at < keysCount; at++) {
      transaction.put(utf8(`key/${at + keysCount}`), utf8("value"));
    }
  });
  cold.checkpoint();
  for (const isReverse of [false, true]) {
    cold.reopen();
    let listed = 0;
    let found = 0;
    cold.loadsOf(() => {
      found = 0;
      readTogether(cold.store, (data) => {
        let [start, end] = [utf8("key/"), utf8("key0")];
        for (let rows = data.rows(start, end, 50, isReverse); rows.length > 0;) {
          listed += rows.length;
          found += rows.length;
          const { key } = rows.at(-1) as ValueRow;
          [start, end] = isReverse ? [start, key] : [successor(key), end];
          rows = data.rows(start, end, 50, isReverse);
        }
      });
    });
    expect(found).toBe(keysCount);
    expect(listed).toBeLessThan(20 * keysCount);
  }
});

it("repeats no long read that names what it misses by itself", () => {
  const cold = new ColdRecords({ pageBytesMax: 2_048 });
  cold.store.transact((transaction) => {
    for (let at = 0; at < 5_000; at++) {
      transaction.put(utf8(`key/${at}`), new Uint8Array(150));
    }
  });
  cold.checkpoint();
  cold.reopen();
  let reads = 0;
  const { rounds } = cold.loadsOf(() => {
    readTogether(cold.store, (data) => {
      reads++;
      expect(data.rows(utf8("key/"), utf8("key0"), 10_000, false).length % 5_000).toBe(0);
    });
  });
  expect(rounds).toBeGreaterThan(2);
  // The first rounds name the few branches.
  expect(reads).toBeLessThanOrEqual(rounds + 3);
});
